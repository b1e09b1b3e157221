/** A real PostgreSQL cluster for an application's tests. */
package io.matriarch.junit;
