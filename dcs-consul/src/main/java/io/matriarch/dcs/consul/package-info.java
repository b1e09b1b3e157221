/**
 * The cluster store on Consul, with Patroni's keys. Applications open it by the name {@code
 * consul}.
 */
package io.matriarch.dcs.consul;
