package io.matriarch.core.internal.state;

import io.matriarch.core.api.Command;
import io.matriarch.core.api.CommandResult;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import java.time.OffsetDateTime;
import java.util.Optional;

/** A command that waits for its answer. */
public sealed interface Pending {

  /** It is answered by then, whatever is known. */
  MonoTime deadline();

  /**
   * One write to the store decides.
   *
   * @param effectId of the write
   * @param done answer if it was applied
   * @param conflict answer if something else stands there
   * @param failed sentence if it definitely failed, or nobody knows
   */
  record Writing(
      long effectId, MonoTime deadline, CommandResult done, CommandResult conflict, String failed)
      implements Pending {}

  /** A scheduled move is to be forgotten, once a fresh view shows it. */
  record CancellingSwitchover(MonoTime askedAt, MonoTime deadline) implements Pending {}

  /**
   * Leadership is to move.
   *
   * @param at when, if it is scheduled
   * @param askedAt only what is read later counts
   * @param stage how far it has come
   * @param oldLeader who led when it was judged
   * @param mayLose the candidate of a failover may lack commits that synchronous replication
   *     acknowledged
   * @param survey the candidates' answers
   * @param effectId of the write of the request
   */
  record Moving(
      Command.Move move,
      Optional<OffsetDateTime> at,
      MonoTime askedAt,
      MonoTime deadline,
      Stage stage,
      Optional<NodeName> oldLeader,
      boolean mayLose,
      SurveyState survey,
      long effectId,
      Optional<String> obstacle)
      implements Pending {

    /** How far it has come. */
    public enum Stage {
      /** A view read after the question is awaited. */
      LOOKING,
      /** The candidates are asked. */
      ASKING,
      /** The request is being written. */
      WRITING,
      /** The answer was lost; the next view tells whether the request has arrived. */
      DOUBTING,
      /** It had not, and is being written once more. */
      REPEATING,
      /** It stands in the store; somebody is to lead. */
      WAITING
    }

    /** A failover with a leader is carried out as a switchover. */
    public boolean switchover() {
      return move.kind() == Command.Move.Kind.SWITCHOVER || move.leader().isPresent();
    }

    public Moving at(Stage next) {
      return new Moving(
          move, at, askedAt, deadline, next, oldLeader, mayLose, survey, effectId, obstacle);
    }

    public Moving judged(Optional<NodeName> leader, boolean unproven) {
      return new Moving(
          move, at, askedAt, deadline, stage, leader, unproven, survey, effectId, obstacle);
    }

    public Moving asking(SurveyState round) {
      return new Moving(
          move, at, askedAt, deadline, Stage.ASKING, oldLeader, mayLose, round, effectId, obstacle);
    }

    /** Remembers the reason to give if the request is withdrawn now. */
    public Moving heldUpBy(String reason) {
      return new Moving(
          move,
          at,
          askedAt,
          deadline,
          stage,
          oldLeader,
          mayLose,
          survey,
          effectId,
          Optional.of(reason));
    }

    public Moving writing(Stage next, long effect) {
      return new Moving(
          move, at, askedAt, deadline, next, oldLeader, mayLose, survey, effect, obstacle);
    }
  }

  /** Leadership is being given up. */
  record SteppingDown(MonoTime deadline) implements Pending {}

  /** The resource is being restarted. */
  record Restarting(MonoTime deadline) implements Pending {}
}
