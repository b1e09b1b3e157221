package io.matriarch.dcs.zookeeper;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.data.Stat;

/**
 * Takes an ephemeral znode away from a session that goes on, however often that must be tried. It
 * looks whose the znode is before each attempt, since a version says nothing. Does not block.
 */
final class Withdrawal {
  private static final long AGAIN_MILLIS = 1000;

  private final ZooKeeperSession session;
  private final String path;
  private final Optional<String> peerLease;
  private final Object lock;
  private final BooleanSupplier wanted;
  private final ScheduledExecutorService timer;
  private final CompletableFuture<Void> done = new CompletableFuture<>();

  /**
   * @param peerLease its path, if the znode is a leader key that may have one
   * @param lock held while it is asked whether this is still wanted and the deletion is sent, so
   *     that no later request for the same znode can come before it
   * @param wanted false once the znode is gone with its session, or is somebody else's task
   */
  Withdrawal(
      ZooKeeperSession session,
      String path,
      Optional<String> peerLease,
      Object lock,
      BooleanSupplier wanted,
      ScheduledExecutorService timer) {
    this.session = session;
    this.path = path;
    this.peerLease = peerLease;
    this.lock = lock;
    this.wanted = wanted;
    this.timer = timer;
  }

  CompletableFuture<Void> begin() {
    look();
    return done;
  }

  private void look() {
    if (!wanted.getAsBoolean()) {
      done.complete(null);
      return;
    }
    if (peerLease.isEmpty()) {
      session.currentStat(path).thenAccept(seen -> looked(seen.code(), seen.body(), List.of()));
    } else {
      PeerLeaseLook.take(session, peerLease.get(), path)
          .thenAccept(
              seen -> looked(seen.code(), seen.body().leader().stat(), seen.body().checks()));
    }
  }

  private void looked(Code code, Stat znode, List<Op> checks) {
    if (code == Code.OK && znode.getEphemeralOwner() == session.id()) {
      delete(znode.getVersion(), checks);
    } else if (code == Code.OK || isGone(code)) {
      done.complete(null);
    } else {
      again();
    }
  }

  private void delete(int version, List<Op> checks) {
    synchronized (lock) {
      if (wanted.getAsBoolean()) {
        if (checks.isEmpty()) {
          session.delete(path, version).thenAccept(this::deleted);
        } else {
          List<Op> ops = new ArrayList<>(checks);
          ops.add(Op.delete(path, version));
          // A missing znode may be the peer lease; the next look tells.
          session
              .multi(ops)
              .thenAccept(
                  reply -> {
                    if (reply.ok()) {
                      done.complete(null);
                    } else {
                      again();
                    }
                  });
        }
        return;
      }
    }
    done.complete(null);
  }

  private void deleted(Reply<Void> reply) {
    if (reply.ok() || isGone(reply.code())) {
      done.complete(null);
    } else {
      again();
    }
  }

  private static boolean isGone(Code code) {
    return code == Code.NONODE || code == Code.SESSIONEXPIRED;
  }

  private void again() {
    timer.schedule(this::look, AGAIN_MILLIS, TimeUnit.MILLISECONDS);
  }
}
