package io.matriarch.core.internal.runtime.leadership;

import io.matriarch.core.model.Call;
import io.matriarch.core.store.StoreException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;

/** Where an election keeps its notes. The application's threads call it, and block. */
interface Notes {
  Map<String, String> all(Call call) throws StoreException;

  /** False if the permit's leadership has ended. */
  boolean set(LivePermit permit, String key, String value, Call call) throws StoreException;

  default boolean canFence() {
    return false;
  }

  /** False if the permit's leadership has ended. Only if {@link #canFence}. */
  default boolean fence(LivePermit permit, Connection transaction, Map<String, String> notes)
      throws SQLException {
    throw new UnsupportedOperationException();
  }
}
