package io.matriarch.core.internal.maintenance;

import io.matriarch.core.config.Json;
import io.matriarch.core.config.Majority;
import io.matriarch.core.config.SynchronousReplication;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.election.SwitchoverPreflight;
import io.matriarch.core.internal.shared.config.MajorityKeys;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.Signal;
import io.matriarch.core.model.Versioned;
import io.matriarch.core.resource.Confirmations;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.store.Expected;
import io.matriarch.core.store.StoreDocument;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Counts the databases for the majority rule, and stores the settings that follow from their
 * number. The number rises when more databases can confirm commits at the same time, and falls only
 * when an operator removes or excludes a member. A new member takes the place of one that is down,
 * so replacing a dead machine under another name does not raise the number.
 */
public final class MajorityWriter implements WritePlanner {

  @Override
  public Optional<Write> plan(Situation s) {
    Majority before = s.state().config().majority().orElse(null);
    if (before == null || s.lease().isEmpty() || !s.running(Role.PRIMARY)) {
      return Optional.empty();
    }
    Confirmations seen = s.report().flatMap(ResourceReport::confirmations).orElse(null);
    Versioned stored = s.view().flatMap(ClusterView::config).orElse(null);
    if (seen == null || stored == null) {
      return Optional.empty();
    }
    Majority next = count(s, before, seen);
    SynchronousReplication current = s.state().config().synchronous();
    if (next.equals(before)
        && current.strict() == next.confirmations() > 0
        && current.standbys() == Math.max(1, next.confirmations())) {
      return Optional.empty();
    }
    Optional<Map<String, Object>> document = Json.object(stored.value());
    return document
        .map(it -> MajorityKeys.with(it, next))
        .filter(changed -> !changed.equals(document.get()))
        .map(
            changed ->
                new Write.Document(
                    new StoreDocument.Config(Json.compact(changed)),
                    new Expected.Version(stored.version())));
  }

  private static Majority count(Situation s, Majority before, Confirmations seen) {
    SortedSet<String> counted = new TreeSet<>(before.members());
    SortedSet<String> members = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    SortedSet<String> present = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    present.addAll(seen.confirmed().keySet());
    members.add(s.self().value());
    present.add(s.self().value());
    for (MemberRecord member : s.view().orElseThrow().members().values()) {
      String name = member.name().value();
      present.add(name);
      if (!member.name().equals(s.self()) && isExcluded(s, member)) {
        counted.remove(name);
      } else if (seen.confirmed().containsKey(name)
          && !s.state().sync().progress().isSilent(name)) {
        members.add(name);
      }
    }
    for (String name : before.removed()) {
      members.remove(name);
    }
    for (String name : counted) {
      if (members.size() < counted.size()) {
        members.add(name);
      }
    }
    SortedSet<String> removed = new TreeSet<>(before.removed());
    removed.retainAll(present);
    return new Majority(members.size() < 3 ? Majority.NONE.members() : members, removed);
  }

  /** Whether the operator's settings keep this replica from confirming this primary's commits. */
  private static boolean isExcluded(Situation s, MemberRecord member) {
    return !(SwitchoverPreflight.mayConfirm(member.tags())
            || member.signals().has(Signal.TEMPORARY_NOSYNC))
        || member.tags().replicatefrom().filter(source -> !source.equals(s.self())).isPresent()
        || !s.state().config().synchronous().crossSite().admits(s.site(), member.site());
  }
}
