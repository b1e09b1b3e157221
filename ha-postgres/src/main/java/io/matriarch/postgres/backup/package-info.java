/**
 * Backups with pgBackRest, and the private servers on which they are restored. Only {@code
 * PgBackRest} knows that program.
 */
package io.matriarch.postgres.backup;
