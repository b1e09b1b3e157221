/** Reads the files in {@code pg_wal} to find where the valid WAL ends, and to compare it. */
package io.matriarch.postgres.wal;
