/** The WAL archive: its commands, when recovery may ask it, and that it stays whole. */
package io.matriarch.postgres.archive;
