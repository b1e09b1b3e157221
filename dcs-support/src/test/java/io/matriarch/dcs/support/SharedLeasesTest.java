package io.matriarch.dcs.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.api.SystemTicker;
import io.matriarch.core.model.Call;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.store.StoreException;
import io.matriarch.core.store.StoreRejectedException;
import io.matriarch.core.store.StoreUnavailableException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SharedLeasesTest {
  private static final Duration TTL = Duration.ofSeconds(2);

  private final Ticker ticker = new SystemTicker();
  private final Map<String, Long> versions = new ConcurrentHashMap<>();
  private final List<String> ended = new CopyOnWriteArrayList<>();
  private final SharedLeases<String> leases = new SharedLeases<>("test", ticker, new Server());
  private volatile boolean down;
  private volatile Runnable afterLook = () -> {};

  @AfterEach
  void close() {
    leases.close();
  }

  @Test
  void keysOfOneTtlShareALeaseButTwoClaimantsOfOneKeyDoNot() {
    lasting("a");

    assertThat(leases.add("b", TTL, "second").lease()).isEqualTo("lease");
    assertThat(leases.add("a", TTL, "second").lease()).isEqualTo("second");
    assertThat(leases.join("c", TTL.multipliedBy(2))).isEmpty();
  }

  @Test
  void leavingRemovesOneKeyAndOnlyTheLastShareEndsTheLease() throws Exception {
    SharedLeases<String>.Share a = lasting("a");
    SharedLeases<String>.Share b = lasting("b");

    a.leave(call());
    assertThat(versions).containsOnlyKeys("b");
    assertThat(ended).isEmpty();

    b.leave(call());
    assertThat(ended).containsExactly("lease");
    assertThat(leases.join("a", TTL)).isEmpty();
  }

  @Test
  void aKeyThatIsNotRenewedGoesAfterItsGuaranteeAndCannotBeRenewedAgain() {
    lasting("a");
    MonoTime begun = ticker.now();
    SharedLeases<String>.Share silent = leases.add("b", TTL, "unused");
    versions.put("b", 1L);

    await().until(() -> !versions.containsKey("b"));

    assertThat(ticker.now().since(begun)).isGreaterThanOrEqualTo(TTL);
    assertThat(silent.extend(MonoTime.MAX)).isFalse();
    assertThat(versions).containsOnlyKeys("a");
  }

  @Test
  void aRemovalThatFailsIsRepeatedAndAKeyThatIsWrittenLateIsRemovedToo() {
    lasting("a");
    SharedLeases<String>.Share b = lasting("b");
    down = true;
    assertThatThrownBy(() -> b.leave(call())).isInstanceOf(StoreException.class);
    down = false;
    await().until(() -> !versions.containsKey("b"));

    versions.put("b", 2L);

    await().until(() -> !versions.containsKey("b"));
  }

  @Test
  void aKeyThatIsClaimedDuringItsRemovalStays() throws Exception {
    lasting("a");
    SharedLeases<String>.Share b = lasting("b");
    afterLook = () -> lasting("b");

    b.leave(call());

    assertThat(versions).containsKey("b");
  }

  @Test
  void aLeaseThatIsGoneEndsAllItsShares() {
    SharedLeases<String>.Share a = lasting("a");

    lasting("b").leaseIsGone();

    assertThat(a.extend(MonoTime.MAX)).isFalse();
    assertThat(leases.join("c", TTL)).isEmpty();
  }

  @Test
  void aKeyThatCannotBeRemovedKeepsNoOther() {
    lasting("a");
    lasting("forbidden").drop();
    lasting("z").drop();

    await().until(() -> !versions.containsKey("z"));
  }

  private SharedLeases<String>.Share lasting(String key) {
    SharedLeases<String>.Share share = leases.add(key, TTL, "lease");
    assertThat(share.extend(ticker.now().plus(Duration.ofHours(1)))).isTrue();
    versions.put(key, 1L);
    return share;
  }

  private Call call() {
    return new Call(ticker.now().plus(TTL), TTL);
  }

  private final class Server implements SharedLeases.Server<String> {
    @Override
    public Collection<String> keys(String lease, Set<String> left, Call call) {
      return versions.keySet().stream().sorted().toList();
    }

    @Override
    public OptionalLong version(String lease, String key, Call call) throws StoreException {
      if (key.equals("forbidden")) {
        throw new StoreRejectedException("no permission", null);
      }
      if (down) {
        throw new StoreUnavailableException("down", null);
      }
      Long version = versions.get(key);
      afterLook.run();
      return version == null ? OptionalLong.empty() : OptionalLong.of(version);
    }

    @Override
    public void remove(String key, long version, Call call) {
      versions.remove(key, version);
    }

    @Override
    public void end(String lease, Call call) {
      ended.add(lease);
    }
  }
}
