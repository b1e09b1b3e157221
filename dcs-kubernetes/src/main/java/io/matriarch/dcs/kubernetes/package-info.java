/**
 * The cluster store on Kubernetes, with Patroni's annotations and labels, and elections on a Lease
 * object. Applications open it by the name {@code kubernetes}.
 */
package io.matriarch.dcs.kubernetes;
