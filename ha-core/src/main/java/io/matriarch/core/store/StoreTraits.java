package io.matriarch.core.store;

import java.time.Duration;

/**
 * What a store promises, as constants.
 *
 * @param name short name for logs, e.g. {@code zookeeper}
 * @param expiry who decides that a lease has expired
 * @param longestRenewInterval renewals must come at least this often for the guarantee to hold. The
 *     one exception is the store named {@code zookeeper}, whose guarantee also holds if a leader
 *     with a ttl of 10 s or more renews only twelve times per ttl.
 * @param clientPings a member's record stays while its client is connected, however seldom it is
 *     announced; elsewhere each announcement makes it last for another ttl
 */
public record StoreTraits(
    String name, ExpirySide expiry, Duration longestRenewInterval, boolean clientPings) {

  /**
   * Traits of a store in which members' records last from one announcement to the next.
   *
   * @param name short name for logs, e.g. {@code etcd}
   * @param expiry who decides that a lease has expired
   * @param longestRenewInterval renewals must come at least this often for the guarantee to hold
   */
  public StoreTraits(String name, ExpirySide expiry, Duration longestRenewInterval) {
    this(name, expiry, longestRenewInterval, false);
  }

  /** Who removes the leader key of a holder that went silent. */
  public enum ExpirySide {
    /** The server removes it. */
    SERVER,
    /** Nobody does: observers judge by how long the record stood still on their own clock. */
    OBSERVER
  }
}
