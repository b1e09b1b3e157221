package io.matriarch.spring;

import io.matriarch.core.api.LeadershipPermit;

/**
 * This process leads now. Published from {@link io.matriarch.core.api.LeadershipListener#elected}:
 * a listener that throws gives the leadership up, and one that blocks is interrupted at its end.
 *
 * @param election a name below {@code matriarch.elections}
 * @param permit proof of the leadership, with its fencing term
 */
public record ElectedEvent(String election, LeadershipPermit permit) {}
