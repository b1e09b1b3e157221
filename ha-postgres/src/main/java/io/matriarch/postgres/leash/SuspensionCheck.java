package io.matriarch.postgres.leash;

import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.postgres.control.PostmasterFile;
import io.matriarch.postgres.os.ProcessFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/** Looks whether an order that the leash has confirmed has its effect. One call at a time. */
final class SuspensionCheck {
  /** How long the leash remembers that it was late. */
  private static final Duration REMEMBERED = Duration.ofMinutes(2);

  private static final String LATE =
      "the leash has woken too late to be relied on; give the machine more processor time, or raise fast_failover_scale";

  private final Path dataDir;
  private final Ticker ticker;
  private MonoTime last = MonoTime.MAX;
  private MonoTime confirmedAt = MonoTime.MAX;
  private MonoTime lateAt = MonoTime.MIN;

  SuspensionCheck(Path dataDir, Ticker ticker) {
    this.dataDir = dataDir;
    this.ticker = ticker;
  }

  /** The postmaster that works in the data directory now. */
  Optional<Long> postmaster() {
    return PostmasterFile.read(dataDir)
        .map(PostmasterFile::pid)
        .filter(pid -> pid > 0 && ProcessFiles.workplace(pid).equals(ProcessFiles.place(dataDir)))
        .filter(LeashProcess::isPostgres);
  }

  /** Throws if a new peer lease would rest on a leash that was late. */
  synchronized void beforeOrder(MonoTime instant) throws ResourceException {
    if (instant.isFinite() && last.equals(MonoTime.MAX) && wasLate()) {
      throw new ResourceException(LATE);
    }
  }

  private boolean wasLate() {
    return ticker.now().isBefore(lateAt.plus(REMEMBERED));
  }

  /**
   * Throws if the confirmed order is not to be relied on.
   *
   * @param before the postmaster before the order was sent
   * @param margin what the voters leave the leash; half of it is for stopping the processes
   */
  synchronized void confirmed(
      MonoTime instant, Optional<Long> before, Optional<Suspension.Shown> shown, Duration margin)
      throws ResourceException {
    MonoTime now = ticker.now();
    confirmedAt = instant.equals(last) ? confirmedAt : now;
    last = instant;

    if (instant.equals(MonoTime.MAX) || before.isEmpty() || !before.equals(postmaster())) {
      return;
    }
    if (shown.filter(told -> told.postmaster() != before.get()).isPresent()) {
      throw new ResourceException("the leash does not hold the PostgreSQL that runs in " + dataDir);
    }
    if (now.hasReached(MonoTime.later(instant, confirmedAt).plus(margin))
        && !Files.exists(dataDir.resolve("standby.signal"))
        && LeashProcess.runs(before.get())) {
      throw new ResourceException("the leash has not suspended PostgreSQL");
    }
    // Only once: repeated failures would have a suspended primary fenced.
    Duration late = shown.map(Suspension.Shown::late).orElse(Duration.ZERO);
    if (late.compareTo(margin.dividedBy(2)) > 0 && now.isBefore(instant) && !wasLate()) {
      lateAt = now;
      throw new ResourceException(LATE);
    }
  }
}
