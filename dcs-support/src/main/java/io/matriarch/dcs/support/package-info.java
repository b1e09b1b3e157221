/**
 * Building blocks for stores whose servers answer single requests, such as Consul and Kubernetes.
 * No decision and no client library belongs here.
 */
package io.matriarch.dcs.support;
