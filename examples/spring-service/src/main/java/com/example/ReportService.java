package com.example;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.scheduling.annotation.EnableScheduling;

/** Any number of these run. With the profile {@code reports}, one of them writes the reports. */
@SpringBootApplication
@EnableScheduling
public class ReportService {
  public static void main(String[] arguments) {
    SpringApplication.run(ReportService.class, arguments);
  }
}
