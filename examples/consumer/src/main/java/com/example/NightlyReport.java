package com.example;

import io.matriarch.core.api.LeaderElection;
import io.matriarch.core.api.LeadershipPermit;
import io.matriarch.core.api.Stores;
import java.time.Duration;
import java.util.Map;

/** Makes the report once it is elected, and leaves the next one to others. */
public final class NightlyReport {
  public static void main(String[] arguments) throws Exception {
    LeadershipPermit permit;
    try (var store = Stores.connect("zookeeper", Map.of("hosts", arguments[0]));
        var election = LeaderElection.on(store).of("nightly-report").start()) {
      permit = election.awaitLeadership(Duration.ofMinutes(10)).orElseThrow();
      System.out.println("elected: term " + permit.term());
    }
    System.out.println("after closing: " + (permit.isValid() ? "valid" : "not valid"));
  }
}
