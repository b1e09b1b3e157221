package io.matriarch.server.cli;

import io.matriarch.agent.config.ConfigSource;
import io.matriarch.agent.config.ProgramVersion;
import io.matriarch.core.settings.ValueText;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The whole command line. */
@Command(
    name = "matriarch",
    description = "Runs a node of a cluster until it is told to end.",
    sortOptions = false,
    footer = {
      "",
      "CONFIG is a YAML file, or a directory of them; without it the configuration is read from",
      "the environment. matriarch --supervise CONFIG starts the node again when it has died.",
      "",
      "For a cluster on the built-in store, each with its own --help:",
      "  matriarch init            make this machine the first node",
      "  matriarch join            make it a further node",
      "  matriarch reset           undo either on a failed or removed node",
      "  matriarch token           print the command for a further node",
      "  matriarch store           who votes; also: remove, restart, replace-keys",
      "  matriarch recover-store   go on after the majority is lost for good",
      "  matriarch invite          print the command for an application's machine",
      "  matriarch connect         there: make localhost:6432 lead to the primary",
      "",
      "Exit codes: 0 ended as asked, 1 wrong configuration or failed, 2 misuse, 70 internal error."
    })
public final class Arguments {
  private static final int MISUSED = 2;

  @Spec private CommandSpec spec;

  @Parameters(
      arity = "0..1",
      paramLabel = "CONFIG",
      description = "the configuration; with --generate-... the file to write")
  private Path path;

  @ArgGroup(exclusive = true, multiplicity = "0..1")
  private Mode mode = new Mode();

  @Option(
      names = {"-i", "--ignore-listen-port"},
      description = "with --validate-config: what the node listens on may be in use")
  private boolean ignoreListenPort;

  @Option(
      names = {"-p", "--print"},
      description = "with --validate-config: print the configuration, environment included")
  private boolean print;

  @Option(names = "--show-secrets", description = "with --print: print passwords and the like, too")
  private boolean showSecrets;

  @Option(
      names = "--dsn",
      paramLabel = "DSN",
      description = "with --generate-config: the server and its superuser; else the PG variables")
  private String dsn = "";

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "print this")
  private boolean help;

  private static final class Mode {
    @Option(names = "--version", description = "print the version")
    private boolean version;

    @Option(
        names = "--validate-config",
        description = "name everything that is wrong with the configuration")
    private boolean validate;

    @Option(names = "--generate-sample-config", description = "write a configuration to begin with")
    private boolean sample;

    @Option(
        names = "--generate-config",
        description = "write a configuration for the running server")
    private boolean generate;

    @Option(
        names = "--pgbouncer",
        description = "only keep a PgBouncer pointed at the primary, without being a member")
    private boolean pgbouncer;
  }

  /**
   * Does what the arguments ask for.
   *
   * @param stores sections for which there is a store
   * @return the exit code; empty if a node is to be run
   */
  public static OptionalInt carryOut(
      String[] arguments, Map<String, String> environment, Set<String> stores) {
    Arguments parsed = new Arguments();
    CommandLine line = new CommandLine(parsed);
    try {
      line.parseArgs(arguments);
    } catch (CommandLine.ParameterException e) {
      line.getErr().println("matriarch: " + ValueText.withoutPasswords(e.getMessage()));
      line.usage(line.getErr());
      return OptionalInt.of(MISUSED);
    }
    return parsed.carryOut(environment, stores);
  }

  /** What names the configuration. */
  public static Optional<Path> config(String[] arguments) {
    Arguments parsed = new Arguments();
    new CommandLine(parsed).parseArgs(arguments);
    return Optional.ofNullable(parsed.path);
  }

  /** Whether only a PgBouncer is to be steered. */
  public static boolean followsOnly(String[] arguments) {
    Arguments parsed = new Arguments();
    new CommandLine(parsed).parseArgs(arguments);
    return parsed.mode.pgbouncer;
  }

  private OptionalInt carryOut(Map<String, String> environment, Set<String> stores) {
    PrintWriter out = spec.commandLine().getOut();
    PrintWriter err = spec.commandLine().getErr();
    Optional<Path> named = Optional.ofNullable(path);
    if (help) {
      spec.commandLine().usage(out);
      return OptionalInt.of(0);
    }
    if (!dsn.isEmpty() && !mode.generate) {
      err.println("matriarch: --dsn needs --generate-config");
      return OptionalInt.of(MISUSED);
    }
    if (mode.version) {
      out.println("matriarch " + ProgramVersion.text());
      return OptionalInt.of(0);
    }
    if (mode.validate) {
      ConfigSource source = new ConfigSource(named, environment);
      return OptionalInt.of(
          new ValidateConfig(source, stores, out, err).run(!ignoreListenPort, print, showSecrets));
    }
    if (mode.sample) {
      return OptionalInt.of(new GenerateConfig(environment, named, out, err).sample());
    }
    if (mode.generate) {
      return OptionalInt.of(new GenerateConfig(environment, named, out, err).fromServer(dsn));
    }
    return OptionalInt.empty();
  }
}
