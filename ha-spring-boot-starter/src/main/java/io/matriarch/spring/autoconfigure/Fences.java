package io.matriarch.spring.autoconfigure;

import io.matriarch.core.store.StoreException;
import io.matriarch.spring.autoconfigure.LeaderOnlyPostProcessor.Call;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.dao.RecoverableDataAccessException;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.function.SingletonSupplier;

/**
 * Fences each writing transaction of a leader-only method twice. The fence at its beginning lets
 * the next leader end it, with its locks, if this process freezes. The one before the commit also
 * notes the turn.
 */
final class Fences implements BeanPostProcessor {
  private static final Logger LOG = LoggerFactory.getLogger(Fences.class);

  private final LeaderOnlyPostProcessor leadership;
  private final Supplier<Optional<DataSource>> database;
  private final Set<List<String>> warned = ConcurrentHashMap.newKeySet();

  /** Marks a caller's transaction, which commits after the leader-only method has returned. */
  private record Joined(Call call) implements TransactionSynchronization {}

  Fences(LeaderOnlyPostProcessor leadership, Supplier<Optional<DataSource>> database) {
    this.leadership = leadership;
    this.database = SingletonSupplier.of(database);
    leadership.onCall(
        call -> {
          if (TransactionSynchronizationManager.isSynchronizationActive()) {
            TransactionSynchronizationManager.registerSynchronization(new Joined(call));
          }
        });
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, String beanName) {
    if (bean instanceof PlatformTransactionManager && leadership.hasElections()) {
      if (bean instanceof ConfigurableTransactionManager manager) {
        // The application may have set a list that cannot be changed.
        manager.setTransactionExecutionListeners(
            new ArrayList<>(manager.getTransactionExecutionListeners()));
        manager.addListener(new Listener(manager, beanName));
      } else {
        LOG.warn(
            "transactions of {} are NOT FENCED in @LeaderOnly methods, since it takes no listeners;"
                + " use a JDBC or JPA transaction manager there",
            beanName);
      }
    }
    return bean;
  }

  /** Spring names a transaction after the method that has begun it. */
  private static Optional<Job.Turn> turnOf(Call call, TransactionExecution transaction) {
    return call.turn().filter(turn -> call.name().equals(transaction.getTransactionName()));
  }

  private static DataSource innermost(DataSource source) {
    return source instanceof DelegatingDataSource outer && outer.getTargetDataSource() != null
        ? innermost(outer.getTargetDataSource())
        : source;
  }

  private final class Listener implements TransactionExecutionListener {
    private final Object manager;
    private final String managerName;

    Listener(Object manager, String managerName) {
      this.manager = manager;
      this.managerName = managerName;
    }

    /** Spring would not clean up after an exception from here. */
    @Override
    public void afterBegin(TransactionExecution transaction, Throwable failure) {
      for (Call call : calls(transaction)) {
        if (call.permit().canFence() && worksOnTheElectionsDatabase()) {
          turnOf(call, transaction).ifPresent(Job.Turn::inOwnTransaction);
        }
        try {
          Optional<Connection> connection = failure == null ? connection(call) : Optional.empty();
          if (connection.isPresent()) {
            call.permit().fence(connection.get());
          }
        } catch (SQLException | RuntimeException e) {
          LOG.warn("a transaction of {} cannot commit: {}", call.name(), e.getMessage());
        }
      }
    }

    @Override
    public void afterRollback(TransactionExecution transaction, Throwable failure) {
      if (failure != null) {
        calls(transaction)
            .forEach(call -> turnOf(call, transaction).ifPresent(Job.Turn::disconnected));
      }
    }

    /** After a {@code TransactionException} from here, Spring would not roll back. */
    @Override
    public void beforeCommit(TransactionExecution transaction) {
      for (Call call : calls(transaction)) {
        connection(call).ifPresent(connection -> fence(call, transaction, connection));
      }
    }

    private Set<Call> calls(TransactionExecution transaction) {
      if (!transaction.isNewTransaction() || transaction.isReadOnly()) {
        return Set.of();
      }
      Set<Call> calls = new LinkedHashSet<>(leadership.calls());
      if (TransactionSynchronizationManager.isSynchronizationActive()) {
        for (var each : TransactionSynchronizationManager.getSynchronizations()) {
          if (each instanceof Joined joined) {
            calls.add(joined.call);
          }
        }
      }
      return calls;
    }

    /** The managers for JDBC, JPA and Hibernate have this property, but no type in common. */
    private Optional<DataSource> source() {
      BeanWrapper properties = PropertyAccessorFactory.forBeanPropertyAccess(manager);
      return properties.isReadableProperty("dataSource")
              && properties.getPropertyValue("dataSource") instanceof DataSource source
          ? Optional.of(source)
          : Optional.empty();
    }

    private boolean worksOnTheElectionsDatabase() {
      Optional<DataSource> own = source().map(Fences::innermost);
      return own.isPresent() && own.equals(database.get().map(Fences::innermost));
    }

    private Optional<Connection> connection(Call call) {
      if (!call.permit().canFence()) {
        return unfenced(
            call, "the election is not held in the database; see matriarch.store.type=jdbc");
      }
      if (!worksOnTheElectionsDatabase()) {
        return unfenced(
            call,
            managerName
                + " does not work on the DataSource of the election;"
                + " see matriarch.store.settings.data-source");
      }
      return TransactionSynchronizationManager.getResource(source().orElseThrow())
              instanceof ConnectionHolder held
          ? Optional.of(held.getConnection())
          : unfenced(call, managerName + " does not expose its connection; set its JpaDialect");
    }

    private Optional<Connection> unfenced(Call call, String why) {
      if (warned.add(List.of(call.name(), managerName))) {
        LOG.warn(
            "a transaction of {} is NOT FENCED, so a former leader can commit it: {}",
            call.name(),
            why);
      }
      return Optional.empty();
    }

    private void fence(Call call, TransactionExecution transaction, Connection connection) {
      Optional<Job.Turn> turn = turnOf(call, transaction);
      try {
        if (turn.isEmpty()) {
          call.permit().fence(connection);
          return;
        }
        call.permit().note(connection, turn.get().key(), turn.get().note());
        if (turn.get().isDoneAfterAll()) {
          throw new ConcurrencyFailureException(
              call.name() + " was rolled back, because its first attempt has committed after all");
        }
        if (TransactionSynchronizationManager.isSynchronizationActive()) {
          TransactionSynchronizationManager.registerSynchronization(new Noted(turn.get()));
        }
      } catch (SQLException | StoreException e) {
        throw new RecoverableDataAccessException(
            call.name() + " was rolled back at the fence: " + e.getMessage(), e);
      }
    }
  }

  private record Noted(Job.Turn turn) implements TransactionSynchronization {
    @Override
    public void afterCompletion(int status) {
      if (status == STATUS_COMMITTED) {
        turn.committed();
      }
    }
  }
}
