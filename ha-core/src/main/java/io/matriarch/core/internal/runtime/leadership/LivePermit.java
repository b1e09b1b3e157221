package io.matriarch.core.internal.runtime.leadership;

import io.matriarch.core.api.LeadershipPermit;
import io.matriarch.core.api.NotLeadingException;
import io.matriarch.core.internal.runtime.PermitBoard;
import io.matriarch.core.model.Call;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Term;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.store.StoreException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.function.Supplier;

/** Reads how far the lease reaches now, until it has been ended for ever. */
final class LivePermit implements LeadershipPermit {
  private static final int LONGEST_KEY = 200;
  private static final int LONGEST_VALUE = 1000;

  private final String election;
  private final Term term;
  private final PermitBoard lease;
  private final Ticker ticker;
  private final Notes notes;
  private final Supplier<Call> calls;
  private volatile boolean ended;

  LivePermit(
      String election,
      Term term,
      PermitBoard lease,
      Ticker ticker,
      Notes notes,
      Supplier<Call> calls) {
    this.notes = notes;
    this.calls = calls;
    this.election = election;
    this.term = term;
    this.lease = lease;
    this.ticker = ticker;
  }

  void end() {
    ended = true;
  }

  Term number() {
    return term;
  }

  /** End of validity as far as it is proved; the past if it is over. */
  MonoTime validUntil() {
    return ended ? MonoTime.MIN : lease.validUntil(term);
  }

  @Override
  public long term() {
    return term.value();
  }

  @Override
  public boolean isValid() {
    // What has expired once stays so: a lease that comes back is another leadership.
    boolean valid = ticker.now().isBefore(validUntil());
    if (!valid) {
      ended = true;
    }
    return valid;
  }

  @Override
  public Duration remaining() {
    MonoTime until = validUntil();
    return isValid() && until.isFinite() ? positive(until.since(ticker.now())) : Duration.ZERO;
  }

  private static Duration positive(Duration left) {
    return left.isNegative() ? Duration.ZERO : left;
  }

  @Override
  public Instant deadline() {
    return ticker.wallClock().plus(remaining());
  }

  @Override
  public LeadershipPermit orThrow() {
    if (!isValid()) {
      throw notLeading();
    }
    return this;
  }

  private NotLeadingException notLeading() {
    return new NotLeadingException(
        "the leadership of '" + election + "' with term " + term + " has ended");
  }

  @Override
  public void note(String key, String value) throws StoreException {
    checkNote(key, value);
    if (!isValid() || !notes.set(this, key, value, calls.get())) {
      throw notLeading();
    }
  }

  @Override
  public void note(Connection transaction, String key, String value) throws SQLException {
    checkNote(key, value);
    fence(transaction, Map.of(key, value));
  }

  private static void checkNote(String key, String value) {
    if (key.isEmpty()
        || key.length() > LONGEST_KEY
        || value.length() > LONGEST_VALUE
        || (key + value).indexOf(0) >= 0) {
      throw new IllegalArgumentException(
          ("LeadershipPermit.note: a key of %d and a value of %d characters cannot be used; give"
                  + " 1 to %d and up to %d, without the character 0")
              .formatted(key.length(), value.length(), LONGEST_KEY, LONGEST_VALUE));
    }
  }

  @Override
  public boolean canFence() {
    return notes.canFence();
  }

  @Override
  public void fence(Connection transaction) throws SQLException {
    fence(transaction, Map.of());
  }

  private void fence(Connection transaction, Map<String, String> written) throws SQLException {
    if (!canFence()) {
      throw new UnsupportedOperationException(
          "LeadershipPermit.fence: the election '"
              + election
              + "' is not held in a database; use dcs-jdbc, or send the term with each write");
    }
    if (transaction.getAutoCommit()) {
      throw new IllegalArgumentException(
          "LeadershipPermit.fence: the connection is in auto-commit mode; begin a transaction"
              + " with setAutoCommit(false)");
    }
    if (!notes.fence(this, transaction, written)) {
      throw new NotLeadingException(
          notLeading().getMessage() + ", or the transaction cannot see it in its database");
    }
  }

  @Override
  public String toString() {
    return "LeadershipPermit[" + election + ", term " + term + ", " + remaining() + " left]";
  }
}
