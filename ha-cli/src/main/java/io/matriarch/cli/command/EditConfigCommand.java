package io.matriarch.cli.command;

import io.matriarch.agent.config.validate.Validation;
import io.matriarch.cli.CtlException;
import io.matriarch.cli.cluster.Cluster;
import io.matriarch.cli.config.ConfigEdit;
import io.matriarch.cli.format.DiffText;
import io.matriarch.cli.format.YamlText;
import io.matriarch.core.config.ConfigChange;
import io.matriarch.core.config.Json;
import io.matriarch.core.settings.InvisibleCharacters;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(name = "edit-config", description = "Changes the dynamic configuration.")
final class EditConfigCommand implements Runnable {
  private static final String INPUT = "-";

  private final Session session;

  @Mixin private ClusterOption clusterOption = new ClusterOption();

  @Option(
      names = {"-q", "--quiet"},
      description = "Do not show what changes.")
  private boolean quiet;

  @Option(
      names = {"-s", "--set"},
      paramLabel = "KEY=VALUE",
      description = "Set a value; null removes it.")
  private List<String> settings = List.of();

  @Option(
      names = {"-p", "--pg"},
      paramLabel = "PARAMETER=VALUE",
      description = "Set a parameter of PostgreSQL; null removes it.")
  private List<String> parameters = List.of();

  @Option(
      names = "--apply",
      paramLabel = "FILE",
      description = "Merge a YAML file into the configuration; - reads the input.")
  private Optional<String> apply = Optional.empty();

  @Option(
      names = "--replace",
      paramLabel = "FILE",
      description = "Replace the configuration by a YAML file; - reads the input.")
  private Optional<String> replace = Optional.empty();

  @Option(names = "--revert", description = "Undo the last change that config-history shows.")
  private boolean revert;

  @Option(
      names = "--steps",
      paramLabel = "N",
      description = "With --revert: undo the last N changes.")
  private Optional<Integer> steps = Optional.empty();

  @Option(names = "--force", description = "Do not ask.")
  private boolean force;

  @Option(names = "--no-check", description = "Store the change, also if it would be refused.")
  private boolean noCheck;

  @Option(
      names = "--dry-run",
      description = "Show what each member would reload or restart for, and store nothing.")
  private boolean dryRun;

  EditConfigCommand(Session session) {
    this.session = session;
  }

  @Override
  public void run() {
    Cluster cluster = clusterOption.read(session);
    if (cluster.view().config().isEmpty()) {
      throw new CtlException("The config key does not exist in the cluster " + cluster.name());
    }
    Map<String, Object> before = ConfigChange.settings(cluster.state().configDocument());
    ConfigChange change = changed(cluster);
    Map<String, Object> after = ConfigChange.settings(change.after());
    String diff = DiffText.unified(YamlText.block(before), YamlText.block(after));
    if (diff.isEmpty()) {
      session.terminal().line("Not changed");
      return;
    }
    // A change with secrets is refused below, and the output may go to a log.
    if (!quiet && change.secrets().isEmpty()) {
      session.terminal().line(session.terminal().isScreen() ? DiffText.coloured(diff) : diff);
    }
    new ChangeReport(session.terminal(), cluster, noCheck ? change.force() : change).check(dryRun);
    List<String> unknownBefore = Validation.unknownDynamicKeys(before);
    Validation.unknownDynamicKeys(after).stream()
        .filter(line -> !unknownBefore.contains(line))
        .forEach(line -> session.terminal().error("Warning: " + line));
    Map<String, String> invisible = InvisibleCharacters.in(after);
    invisible.keySet().removeAll(InvisibleCharacters.in(before).keySet());
    invisible.forEach(
        (path, message) -> session.terminal().error("Warning: " + path + ": " + message));
    if (dryRun || (!force && !session.questions().confirm("Apply these changes?"))) {
      return;
    }
    // The members have judged the change above, and are not asked again.
    Outcomes.require(cluster.client().apply(change.force()));
    session.terminal().line("Configuration changed");
  }

  private ConfigChange changed(Cluster cluster) {
    ConfigChange unchanged = ConfigChange.of(cluster.state().config());
    boolean given =
        replace.isPresent() || apply.isPresent() || !settings.isEmpty() || !parameters.isEmpty();
    if (revert && given) {
      throw new CtlException("--revert: takes no other change; run two commands");
    }
    if (revert) {
      try {
        return cluster.configHistory().revert(cluster.state().config(), steps.orElse(1));
      } catch (IllegalArgumentException impossible) {
        throw new CtlException(impossible.getMessage());
      }
    }
    if (steps.isPresent()) {
      throw new CtlException("--steps: counts the changes to undo; add --revert");
    }
    if (!given) {
      return unchanged.replace(
          mapping(
              "edited text",
              session.terminal().edit(YamlText.block(ConfigChange.settings(unchanged.before())))));
    }
    ConfigChange change = unchanged;
    if (replace.isPresent()) {
      change = change.replace(file(replace.get()));
    }
    if (apply.isPresent()) {
      change = change.patch(file(apply.get()));
    }
    for (String setting : settings) {
      change = change.replace(ConfigEdit.set(change.after(), setting));
    }
    for (String setting : parameters) {
      change = change.replace(ConfigEdit.setParameter(change.after(), setting));
    }
    return change;
  }

  private Map<String, Object> file(String name) {
    if (name.equals(INPUT)) {
      if (!force && !dryRun) {
        throw new CtlException("Use --force option if you want to apply changes from stdin");
      }
      return mapping("input", session.terminal().readAll());
    }
    try {
      return mapping(name, YamlText.text(name, Path.of(name)));
    } catch (IOException e) {
      throw new CtlException(name + ": does not exist or cannot be read; name a YAML file");
    }
  }

  private static Map<String, Object> mapping(String source, String text) {
    return Json.asObject(YamlText.read(source, text))
        .orElseThrow(
            () -> new CtlException(source + ": holds no 'key: value' pairs; correct the YAML"));
  }
}
