/**
 * A real PostgreSQL cluster for an application's tests: {@link io.matriarch.junit.PostgresCluster}.
 */
package io.matriarch.junit;
