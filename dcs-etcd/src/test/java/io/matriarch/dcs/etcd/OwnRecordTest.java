package io.matriarch.dcs.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class OwnRecordTest {
  private final OwnRecord record = new OwnRecord();

  @BeforeEach
  void stands() {
    record.watched(true);
    record.stands(7, record.asking("a"));
  }

  @Test
  void changes_of_other_keys_are_no_reason_to_ask() {
    record.changed("b");
    assertThat(record.isUntouched()).isTrue();
  }

  @Test
  void an_answer_does_not_settle_a_change_that_came_meanwhile() {
    long doubts = record.asking("a");
    record.changed("a");
    record.stands(7, doubts);
    assertThat(record.isUntouched()).isFalse();
  }

  @Test
  void a_gap_in_the_watch_is_a_reason_to_ask() {
    record.watched(false);
    record.stands(7, record.asking("a"));
    assertThat(record.isUntouched()).isFalse();
    record.watched(true);
    assertThat(record.isUntouched()).isFalse();
  }

  @Test
  void a_read_finds_what_the_watch_missed() {
    record.read(Map.of());
    assertThat(record.isUntouched()).isFalse();
  }
}
