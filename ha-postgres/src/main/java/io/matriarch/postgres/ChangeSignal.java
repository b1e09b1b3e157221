package io.matriarch.postgres;

import io.matriarch.core.api.Durability;
import io.matriarch.core.api.JournalEntry;
import io.matriarch.core.api.NodeListener;
import io.matriarch.core.api.NodeStatus;
import io.matriarch.core.model.NodeName;
import java.util.Optional;

/** Rings, by its monitor, when anything has happened to the node; then the listener is told. */
final class ChangeSignal implements NodeListener {
  private final NodeListener listener;
  private volatile Runnable first = () -> {};

  ChangeSignal(NodeListener listener) {
    this.listener = listener;
  }

  /** What is done first each time; to be named before the node starts. */
  void first(Runnable work) {
    first = work;
  }

  @Override
  public void roleChanged(NodeStatus before, NodeStatus after) {
    ring();
    listener.roleChanged(before, after);
  }

  @Override
  public void leaderChanged(Optional<NodeName> leader) {
    listener.leaderChanged(leader);
  }

  @Override
  public void durabilityChanged(Durability durability) {
    listener.durabilityChanged(durability);
  }

  @Override
  public void recorded(JournalEntry entry) {
    ring();
    listener.recorded(entry);
  }

  private void ring() {
    first.run();
    synchronized (this) {
      notifyAll();
    }
  }
}
