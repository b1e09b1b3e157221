package io.matriarch.testkit.scenario;

import io.matriarch.core.internal.event.StoreEvent;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.RunState;
import io.matriarch.core.model.Tags;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * What another member publishes: {@code member a primary 1:0/5000000 [starting|crashed]
 * [checkpoint-pending] [nofailover] [nosync] [sync_priority 2] [foreign] [signs] [at HOST] [site
 * north]}, {@code member a empty}, {@code member a replica|promoted|demoted …}, {@code member a
 * gone}. Only a member that {@code joins} gives a hint.
 */
final class MemberCommand implements Command {
  private static final Map<String, Role> ROLES =
      Map.of(
          "primary", Role.PRIMARY,
          "promoted", Role.PROMOTED,
          "demoted", Role.DEMOTED,
          "standby-leader", Role.STANDBY_LEADER,
          "empty", Role.UNINITIALIZED);

  @Override
  public void run(Stage stage, Words words) {
    NodeName name = words.name(1);
    String host = words.after("at").orElse(name.value());
    if (words.has("gone")) {
      stage.store.members.remove(name);
      return;
    }
    Optional<Position> position = words.position();
    OptionalLong offset = position.stream().mapToLong(Position::offset).findFirst();
    stage.store.members.put(
        name,
        new MemberRecord(
            name,
            ReportCommand.url(host),
            "http://" + host + ":8008/patroni",
            words.has("starting")
                ? RunState.STARTING
                : words.has("crashed") ? RunState.CRASHED : RunState.RUNNING,
            role(words),
            "4.1.0",
            tags(words),
            offset,
            offset,
            offset,
            Optional.empty(),
            position.stream().mapToLong(Position::epoch).findFirst(),
            words.has("checkpoint-pending"),
            false,
            new TreeMap<>(),
            Optional.empty(),
            "",
            words.has("paused"),
            !words.has("foreign"),
            EpochCommand.epochs(words),
            words.after("site"),
            Optional.empty(),
            words.has("signs"),
            Optional.empty()));
    if (words.has("joins")) {
      stage.happens(new StoreEvent.Hint());
    }
  }

  private static Role role(Words words) {
    return ROLES.entrySet().stream()
        .filter(role -> words.has(role.getKey()))
        .map(Map.Entry::getValue)
        .findFirst()
        .orElse(Role.REPLICA);
  }

  private static Tags tags(Words words) {
    Map<String, Object> tags = new LinkedHashMap<>();
    for (String flag :
        List.of("nofailover", "nosync", "clonefrom", "discarding", "temporary_nosync")) {
      if (words.has(flag)) {
        tags.put(flag, true);
      }
    }
    words
        .after("sync_priority")
        .ifPresent(priority -> tags.put("sync_priority", Integer.valueOf(priority)));
    words.after("replicatefrom").ifPresent(name -> tags.put("replicatefrom", name));
    return new Tags(tags);
  }
}
