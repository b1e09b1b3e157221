/** Reads the files in {@code pg_wal} to find where the valid WAL ends. */
package io.matriarch.postgres.wal;
