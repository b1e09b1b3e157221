package io.matriarch.operations.internal.check;

import static io.matriarch.agent.client.Assessment.Status.WARNING;

import io.matriarch.agent.client.Assessment.Loss;
import io.matriarch.core.config.Json;
import io.matriarch.core.config.SynchronousReplication.CrossSite;
import io.matriarch.core.model.Signal;
import io.matriarch.core.model.Tags;
import java.util.List;
import java.util.Optional;

/** The findings about the loss of a site, and about the settings of sites. */
final class SiteRisks extends Risks {
  private static final String CROSS_SITE = "synchronous_cross_site";

  SiteRisks(Basis basis) {
    super(basis);
  }

  @Override
  void find() {
    sites(basis.losses());
    siteSettings();
  }

  private void sites(List<Loss> losses) {
    CrossSite rule = seen.config().synchronous().crossSite();
    Optional<String> home = seen.leader().flatMap(m -> m.published().site());
    boolean mayStayLocal = seen.synchronous() && rule.prefers(home, home);
    boolean onlyHomeLeads =
        seen.replicas().stream().allMatch(m -> !m.mayLead() || m.published().site().equals(home));
    for (Loss loss : losses) {
      boolean storeLost = loss.storeKeepsMajority().equals(Optional.of(false));
      String site = loss.site().orElse("");
      cluster(
          "store-in-one-site",
          WARNING,
          storeLost,
          "If the site %s fails, the store becomes unavailable.".formatted(site),
          "Spread the store's servers over three sites, and list all of them in each member's configuration file.");
      cluster(
          "site-not-covered",
          WARNING,
          !storeLost && loss.survives().equals(Optional.of(false)),
          "If the site %s fails, the cluster stops accepting writes.".formatted(site),
          onlyHomeLeads && loss.site().equals(home)
              ? "Remove the tag nofailover from a member in another site, either now or after the site has failed."
              : tooFewLeft(site)
                  ? "Spread the databases so that no site has half of them. Otherwise, after the site has failed, run matriarchctl edit-config -s synchronous_mode_strict=false."
                  : mayStayLocal
                          || (rule == CrossSite.REMOTE_ONLY && seen.config().synchronous().strict())
                      ? "Keep replicas streaming in other sites, and set synchronous_cross_site to prefer_remote."
                      : "Keep enough replicas streaming in other sites.");
    }
  }

  /** Whether the databases outside the site are too few for the majority rule. */
  private boolean tooFewLeft(String site) {
    return seen.config().majority().isPresent()
        && seen.members().stream()
                .filter(m -> !m.published().site().equals(Optional.of(site)))
                .count()
            <= seen.config().fewestConfirmations();
  }

  private void siteSettings() {
    CrossSite rule = seen.config().synchronous().crossSite();
    for (List<String> names : seen.siteNames()) {
      cluster(
          "site-names-alike",
          WARNING,
          names.size() > 1,
          "The similar names %s are treated as different sites. If they mean the same site, commits may not reach a second site."
              .formatted(Words.list(names, "and")),
          "Use the same spelling for site in these members' configuration files, and restart their agents.");
    }
    Optional<String> unused = whyUnused(rule);
    cluster(
        "site-setting-unused",
        WARNING,
        unused.isPresent(),
        "synchronous_cross_site does not take effect: " + unused.orElse("") + ".",
        "Fix the cause, or remove the setting with matriarchctl edit-config.");
    boolean used = rule != CrossSite.ANY || !seen.siteNames().isEmpty();
    members(
        "site-missing",
        WARNING,
        m -> used && m.published().site().isEmpty(),
        "No site is known for %s, so the predictions for the failure of a site may be wrong.",
        "Set site in the member's configuration file, and restart its agent.");
  }

  /**
   * Returns why {@code synchronous_cross_site} has no effect, or empty if there is nothing to
   * report. A leader without a site is reported by another finding. A standby cluster is not
   * reported, because it needs the setting after its promotion.
   */
  private Optional<String> whyUnused(CrossSite rule) {
    MemberFacts leader = seen.leader().orElse(null);
    if (leader == null) {
      return Optional.empty();
    }
    Optional<String> home = leader.published().site();
    if (leader.signals().object(Signal.KEPT_SETTINGS).containsKey(CROSS_SITE)) {
      return Optional.of("its value is not valid, and " + rule.text() + " is used instead");
    } else if (!seen.synchronous()) {
      // Without synchronous mode, the parsed configuration omits the setting, so look in the raw
      // JSON.
      return Json.object(seen.config().text())
          .map(keys -> keys.get(CROSS_SITE))
          .filter(
              value ->
                  !seen.standbyCluster()
                      && !CrossSite.ANY.text().equalsIgnoreCase(value.toString()))
          .map(any -> "synchronous_mode is off");
    } else if (rule == CrossSite.ANY || home.isEmpty()) {
      return Optional.empty();
    } else if (seen.members().stream().allMatch(m -> m.published().site().equals(home))) {
      // Do not warn about prefer_remote in Kubernetes, because the Helm chart sets it without
      // knowing where the pods will be scheduled.
      boolean scheduled =
          rule == CrossSite.PREFER_REMOTE && seen.members().stream().anyMatch(MemberFacts::inPod);
      return Optional.of("all members are in the site " + home.get()).filter(any -> !scheduled);
    }
    List<MemberFacts> preferred =
        seen.replicas().stream().filter(m -> rule.prefers(home, m.published().site())).toList();
    if (preferred.isEmpty()) {
      return Optional.of("no replica is in a site that " + rule.text() + " asks for");
    }
    return Optional.of(
            "the tag nosync, nostream or replicatefrom rules out " + Words.names(preferred, "and"))
        .filter(any -> preferred.stream().noneMatch(this::mayConfirm));
  }

  private boolean mayConfirm(MemberFacts replica) {
    Tags tags = replica.published().tags();
    return isListed(replica)
        || (!tags.nosync()
            && !tags.nostream()
            && seen.replicas().stream()
                .noneMatch(source -> tags.replicatefrom().equals(Optional.of(source.name()))));
  }
}
