package io.matriarch.core.store;

import io.matriarch.core.model.Call;
import java.util.Optional;

/**
 * A store that keeps who may take over in synchronous replication, the {@code sync} document of
 * {@link io.matriarch.core.model.ClusterView#sync}. Without it that mode cannot be switched on.
 */
public interface SynchronousStore extends ClusterStore {

  /**
   * Writes or removes the document if it is as {@code expected}, as {@link #put} and {@link
   * #remove} do with others. The same text gets a new version, which ends the chance of an earlier
   * write that went unanswered.
   *
   * @param text the document, a JSON object; empty: none
   * @param expected what must be there before
   * @param call until when
   * @return whether it was so
   * @throws OutcomeUnknownException it may have been written; read before writing again
   */
  WriteResult putSync(Optional<String> text, Expected expected, Call call) throws StoreException;
}
