package io.matriarch.spring;

import io.matriarch.core.api.RevocationReason;

/**
 * This process leads no more. Published from {@link
 * io.matriarch.core.api.LeadershipListener#revoked}: the lease is released only after the listeners
 * have returned.
 *
 * @param election a name below {@code matriarch.elections}
 * @param reason why the leadership ended
 */
public record RevokedEvent(String election, RevocationReason reason) {}
