package io.matriarch.core.internal.peerlease;

import io.matriarch.core.model.Call;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.store.Expected;
import io.matriarch.core.store.LeaseToken;
import java.time.Duration;

/**
 * What fast failover wants done. Each call's result goes back to {@link PeerLeases}, exactly once.
 */
public sealed interface PeerLeaseEffect {
  /** Sends a message to a member. */
  record Send(MemberRecord member, PeerMessage message, MonoTime sentAt, Duration timeout)
      implements PeerLeaseEffect {}

  /** Writes the leader's document. */
  record Put(LeaseToken token, String text, Expected expected, Call call)
      implements PeerLeaseEffect {}

  /** Removes the leader key. */
  record TakeOver(String version, String text, Call call) implements PeerLeaseEffect {}

  /** Gives the suspender an order. */
  record SuspendAt(MonoTime instant, Call call) implements PeerLeaseEffect {}

  /** Looks at the resource of a silent member. */
  record Probe(MemberRecord member, MonoTime sentAt, Call call) implements PeerLeaseEffect {}

  /** Has the node read the store, and look at its resource if so wanted. No result. */
  record Refresh(boolean resourceToo) implements PeerLeaseEffect {}

  /** A line for the log. No result. */
  record Note(String text) implements PeerLeaseEffect {}
}
