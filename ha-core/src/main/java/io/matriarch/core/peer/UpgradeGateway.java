package io.matriarch.core.peer;

import io.matriarch.core.model.NodeName;
import java.io.IOException;
import java.io.InputStream;

/**
 * A gateway that can carry the files of a major upgrade. Without one, a replica is cloned
 * afterwards.
 */
public interface UpgradeGateway extends PeerGateway {

  /**
   * Asks the leader for what a replica needs. Blocks the task's thread until the answer begins. An
   * interrupt ends this call and every read.
   *
   * @param apiUrl as the leader publishes it
   * @param leader who is meant
   * @param run the number of the upgrade
   * @return what the leader's resource sends; the caller closes it
   * @throws IOException the leader cannot be reached, or refuses
   */
  InputStream upgradeFiles(String apiUrl, NodeName leader, long run) throws IOException;
}
