package com.example;

import io.matriarch.spring.LeaderOnly;
import io.matriarch.spring.Leadership;
import io.matriarch.spring.RevokedEvent;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.annotation.Profile;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

@Component
@Profile("reports")
class Reports {
  private static final Logger LOG = LoggerFactory.getLogger(Reports.class);

  private final Leadership leadership;

  Reports(Leadership leadership) {
    this.leadership = leadership;
  }

  @Scheduled(fixedDelay = 1000)
  @LeaderOnly("report")
  void write() {
    LOG.info("report written in term {}", leadership.permit().term());
  }

  @EventListener
  void revoked(RevokedEvent event) {
    LOG.info("no more reports: {}", event.reason());
  }
}
