package io.matriarch.dcs.etcd;

import io.etcd.jetcd.KeyValue;
import java.util.Map;

/**
 * What the watch and the reads tell of the node's own member record. While they show it untouched,
 * an announcement need not ask for it. Thread safe; does not block.
 */
final class OwnRecord {
  private String key = "";
  private long revision;
  private boolean watched;
  private long doubts;
  private long settled = -1;

  /** A watch has begun or ended; changes before it were not seen. */
  synchronized void watched(boolean live) {
    watched = live;
    doubts++;
  }

  synchronized void changed(String changedKey) {
    if (changedKey.equals(key)) {
      doubts++;
    }
  }

  /** Reads find what a watch misses that has gone silent. */
  synchronized void read(Map<String, KeyValue> byKey) {
    KeyValue found = byKey.get(key);
    if (found == null || found.getModRevision() != revision) {
      doubts++;
    }
  }

  /** Before the server is asked; returns the doubts that its answer will settle. */
  synchronized long asking(String ownKey) {
    key = ownKey;
    return ++doubts;
  }

  synchronized void stands(long inRevision, long settledDoubts) {
    revision = inRevision;
    settled = settledDoubts;
  }

  synchronized boolean isUntouched() {
    return watched && settled == doubts;
  }
}
