package io.matriarch.postgres.datasource;

import java.sql.SQLException;
import java.util.HashSet;
import java.util.Set;

/**
 * How far a replica must have replayed to show one thread's writes. Thread safe, since another
 * thread may close a connection. The methods may ask the primary.
 */
final class OwnWrites {
  private final Set<Loan> open = new HashSet<>();
  private long lsn;

  /** The thread works on the primary through this session. */
  synchronized void begin(Loan loan) {
    open.add(loan);
  }

  /**
   * @param gone the pool has taken the session back already
   */
  synchronized void end(Loan loan, boolean gone) throws SQLException {
    open.remove(loan);
    if (gone) {
      lsn = Loan.UNKNOWN_LSN;
    } else {
      look(loan);
    }
  }

  /** 0 if the thread has written nothing. */
  synchronized long lsn() throws SQLException {
    for (Loan loan : open) {
      look(loan);
    }
    return lsn;
  }

  private void look(Loan loan) throws SQLException {
    long written = loan.writtenLsn(lsn == Loan.UNKNOWN_LSN);
    lsn = written == 0 ? lsn : written;
  }
}
