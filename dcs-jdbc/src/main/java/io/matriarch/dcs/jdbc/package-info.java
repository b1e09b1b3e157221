/** Elections in an application's own PostgreSQL; see {@link io.matriarch.dcs.jdbc.JdbcStore}. */
package io.matriarch.dcs.jdbc;
