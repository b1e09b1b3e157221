/** Real Consul and Kubernetes servers for this project's own tests and demonstrations. Internal. */
package io.matriarch.testkit.server;
