package io.matriarch.spring.autoconfigure;

import com.zaxxer.hikari.HikariDataSource;
import io.matriarch.core.model.ClusterId;
import io.matriarch.core.store.StoreConnection;
import io.matriarch.postgres.datasource.LeaderDataSource;
import io.matriarch.postgres.datasource.LeaderDataSourceBuilder;
import io.matriarch.postgres.datasource.OnUnknown;
import javax.sql.DataSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.ClassUtils;

/** The application's data source: a HikariCP pool of connections to the current primary. */
@AutoConfiguration(
    after = MatriarchAutoConfiguration.class,
    beforeName = {
      "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration",
      "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration"
    })
@Conditional(LeaderDataSourceAutoConfiguration.Wanted.class)
public class LeaderDataSourceAutoConfiguration {
  @Bean
  @ConditionalOnMissingBean(DataSource.class)
  HikariDataSource dataSource(
      MatriarchProperties properties,
      ObjectProvider<StoreConnection> stores,
      Environment environment) {
    MatriarchProperties.Datasource settings = properties.datasource();
    if ((settings.cluster() == null) == settings.members().isEmpty()) {
      throw new IllegalArgumentException("matriarch.datasource: set either cluster or members");
    }
    if (settings.username() == null) {
      throw new IllegalArgumentException(
          "matriarch.datasource.username: is missing; name the role that connects");
    }
    LeaderDataSourceBuilder builder =
        LeaderDataSource.builder()
            .user(settings.username(), settings.password())
            .database(settings.database())
            .onUnknown(settings.keepOnUnknown() ? OnUnknown.KEEP : OnUnknown.RETIRE);
    settings.properties().forEach(builder::property);
    if (settings.cluster() == null) {
      builder.members(settings.members().toArray(String[]::new));
    } else {
      builder.store(
          MatriarchProperties.Store.required(stores),
          new ClusterId(properties.namespace(), settings.cluster()));
    }
    HikariDataSource pool = new Pool();
    pool.setInitializationFailTimeout(-1); // The application may start during a failover.
    Binder.get(environment).bind("spring.datasource.hikari", Bindable.ofInstance(pool));
    pool.setDataSource(builder.build());
    return pool;
  }

  /** Owns its source, which as a bean would be a second data source of the application. */
  static class Pool extends HikariDataSource {
    @Override
    public void close() {

      // First, or the pool waits for its attempts to connect while there is no leader.
      if (getDataSource() instanceof LeaderDataSource source) {
        source.close();
      }
      super.close();
    }
  }

  /** Fails where a library is missing: Spring Boot would go on with another data source. */
  static final class Wanted implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      if (MatriarchProperties.of(context.getEnvironment()).datasource() == null) {
        return false;
      }
      require(
          context,
          "io.matriarch.postgres.datasource.LeaderDataSource",
          "io.matriarch:ha-datasource");
      require(context, "com.zaxxer.hikari.HikariDataSource", "spring-boot-starter-jdbc");
      return true;
    }

    private static void require(ConditionContext context, String type, String artifact) {
      if (!ClassUtils.isPresent(type, context.getClassLoader())) {
        throw new IllegalArgumentException(
            "matriarch.datasource: a library is missing; add " + artifact);
      }
    }
  }
}
