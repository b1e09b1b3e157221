package com.example;

import java.util.List;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RestController;

/** Keeps orders on the primary. A client may repeat a request whose outcome is unknown. */
@RestController
class Orders {
  private final JdbcClient database;

  Orders(JdbcClient database) {
    this.database = database;
  }

  @PutMapping("/orders/{id}")
  @Transactional
  void place(@PathVariable long id) {
    database.sql("INSERT INTO orders VALUES (?) ON CONFLICT DO NOTHING").param(id).update();
  }

  @GetMapping("/orders")
  List<Long> all() {
    return database.sql("SELECT id FROM orders").query(Long.class).list();
  }
}
