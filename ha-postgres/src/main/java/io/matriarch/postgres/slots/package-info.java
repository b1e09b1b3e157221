/**
 * Replication slots: those of members, and the cluster's permanent physical and logical ones. Their
 * settings are read in {@code parameters}.
 */
package io.matriarch.postgres.slots;
