package com.example;

import io.matriarch.spring.LeaderOnly;
import org.springframework.context.annotation.Profile;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/** Adds one row a night to {@code totals (day date, orders bigint)}, late if nobody led at three. */
@Component
@Profile("reports")
class Totals {
  private final JdbcClient database;

  Totals(JdbcClient database) {
    this.database = database;
  }

  @Scheduled(cron = "0 0 3 * * *")
  @LeaderOnly
  @Transactional
  void add() {
    database.sql("INSERT INTO totals SELECT current_date, count(*) FROM orders").update();
  }
}
