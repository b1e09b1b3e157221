package io.matriarch.core.internal.runtime;

import io.matriarch.core.internal.event.Event;
import io.matriarch.core.internal.event.Failure;
import io.matriarch.core.internal.event.LeaseEvent;
import io.matriarch.core.internal.event.StoreEvent;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.model.MonoTime;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps the store's last refusals: it is full, rights are missing, the password is wrong. A refusal
 * stands until a request of its kind succeeds, or for two ttl. Called by the loop alone.
 */
final class Refusals {
  private enum Request {
    READ,
    LEASE,
    WRITE
  }

  private record Refusal(String message, MonoTime until) {}

  private final Map<Request, Refusal> standing = new EnumMap<>(Request.class);
  private final Map<String, MonoTime> toldUntil = new HashMap<>();

  /** Takes a step in; returns its refusal unless the cause has been told. */
  Optional<String> news(NodeState before, Event event, NodeState after) {
    if (!toldUntil.isEmpty()) {
      standing.values().removeIf(refusal -> after.now().hasReached(refusal.until()));
      toldUntil.values().removeIf(after.now()::hasReached);
    }
    if (event instanceof StoreEvent.Read) {
      standing.remove(Request.READ);
    } else if (event instanceof StoreEvent.Written) {
      standing.remove(Request.WRITE);
    } else if (event instanceof LeaseEvent.Answered) {
      standing.remove(Request.LEASE);
    } else if (event instanceof StoreEvent.ReadFailed failed) {
      // The first read that fails is told as the beginning of an outage, with its message.
      return failed(Request.READ, failed.failure(), after)
          .filter(text -> before.store().failure().isPresent());
    } else if (event instanceof StoreEvent.WriteFailed failed) {
      return failed(Request.WRITE, failed.failure(), after);
    } else if (event instanceof LeaseEvent.Failed failed) {
      return failed(Request.LEASE, failed.failure(), after);
    }
    return Optional.empty();
  }

  /** The refusal that hinders most. */
  Optional<String> standing() {
    return standing.isEmpty()
        ? Optional.empty()
        : Optional.of(standing.values().iterator().next().message());
  }

  static boolean isRefusal(Failure failure) {
    return failure.knowledge() == Failure.Knowledge.REJECTED;
  }

  private Optional<String> failed(Request request, Failure failure, NodeState state) {
    if (!isRefusal(failure)) {
      return Optional.empty();
    }
    String message = failure.message();
    MonoTime until = state.now().plus(state.config().timing().ttl().multipliedBy(2));
    standing.put(request, new Refusal(message, until));
    // Stores write "place: cause", and one cause hits many keys.
    String cause = message.substring(message.indexOf(": ") + 1);
    return toldUntil.put(cause, until) == null ? Optional.of(message) : Optional.empty();
  }
}
