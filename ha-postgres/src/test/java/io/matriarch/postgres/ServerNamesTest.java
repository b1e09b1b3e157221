package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.StopMode;
import io.matriarch.postgres.internal.control.ControlFile;
import io.matriarch.postgres.internal.instance.Instance;
import io.matriarch.postgres.internal.process.ProcessSigns;
import io.matriarch.postgres.internal.version.MajorVersions;
import io.matriarch.postgres.internal.version.ProcessKind;
import io.matriarch.postgres.internal.version.WaitEvent;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Asks a real server whether it has the names and layouts that the agent depends on. A name that is
 * compared as text causes no error when PostgreSQL changes it, so no other test need notice.
 */
@Tag("also-versions")
class ServerNamesTest {
  private static final Pattern QUERY = Pattern.compile("(?s)\\s*(SELECT|WITH)\\s.*");
  private static final Pattern LITERAL =
      Pattern.compile("(?s)\"\"\"(.*?)\"\"\"|(?<![+] )\"(SELECT (?:[^\"\\\\\n])*)\"(?!\\s*\\+)");
  private static final Pattern SETTING_NAMES =
      Pattern.compile("current_setting\\(('\\w+')\\)|\\bname (?:= ('\\w+')|IN \\(([^)]*)\\))");

  /** The first major version of each name that older servers lack. The code allows for these. */
  private static final Map<String, Integer> SINCE =
      Map.of(
          "ssl_crl_dir", 14,
          "archive_library", 15,
          "pg_database_collation_actual_version", 15,
          "failover", 17,
          "invalidation_reason", 17,
          "synced", 17,
          "extension_control_path", 18);

  /** Added in minor releases, or a name in another view than {@code pg_settings}. */
  private static final Set<String> OPTIONAL = Set.of("output_plugin_libraries", "BINDIR");

  @RegisterExtension final PostgresHarness harness = new PostgresHarness();
  private final SoftAssertions softly = new SoftAssertions();
  private TestNode server;
  private int major;

  @BeforeEach
  void start() throws Exception {
    Map<String, String> parameters =
        Map.of("logging_collector", "on", "archive_mode", "on", "archive_command", "true");
    server = harness.node("a").with(it -> it.parameters(TestNode.parameters(parameters))).primary();
    major = Integer.parseInt(server.ask("SHOW server_version_num")) / 10_000;
  }

  @Test
  void theServerHasEveryNameAndLayout() throws Exception {
    waitEvents();
    queries();
    defaults();
    processes();
    controlFileAndWal();
    softly.assertAll();
  }

  /**
   * Before 17 no view lists the wait events, so they are looked for in the program. That is weaker
   * evidence: 13 has {@code CheckpointWriteDelay} only as the name of a function.
   */
  private void waitEvents() throws SQLException, IOException {
    String known =
        major >= 17
            ? "\0" + String.join("\0", column(server, "SELECT name FROM pg_wait_events")) + "\0"
            : Files.readString(
                PostgresHarness.binDir().resolve("postgres"), StandardCharsets.ISO_8859_1);
    for (WaitEvent event : WaitEvent.values()) {
      softly
          .assertThat(event.names().stream().anyMatch(name -> known.contains(name + "\0")))
          .as("the wait event %s exists", event.names())
          .isTrue();
    }
  }

  /** The server resolves the tables, columns and functions of each query without running it. */
  private void queries() throws Exception {
    Map<String, String> queries = queriesOfTheModule();
    assertThat(queries).hasSizeGreaterThan(60);
    List<String> settings = column(server, "SELECT name FROM pg_settings");
    try (Connection connection = server.connect()) {
      for (Map.Entry<String, String> query : queries.entrySet()) {
        try (PreparedStatement statement = connection.prepareStatement(query.getKey())) {
          statement.getMetaData();
        } catch (SQLException e) {
          if (!isLater(e.getMessage())) {
            softly.fail("%s: %s in %s", query.getValue(), e.getMessage(), query.getKey());
          }
        }
        for (String name : settingsIn(query.getKey())) {
          softly
              .assertThat(settings.contains(name) || OPTIONAL.contains(name) || isLater(name))
              .as("%s: the setting %s exists", query.getValue(), name)
              .isTrue();
        }
      }
    }
  }

  private boolean isLater(String text) {
    return SINCE.entrySet().stream()
        .anyMatch(name -> major < name.getValue() && text.contains(name.getKey()));
  }

  private static List<String> settingsIn(String query) {
    if (query.contains("FROM pg_config ")) {
      return List.of(); // The names in that view are directories.
    }
    List<String> names = new ArrayList<>();
    for (Matcher found = SETTING_NAMES.matcher(query); found.find(); ) {
      Pattern.compile("'(\\w+)'")
          .matcher(found.group())
          .results()
          .forEach(name -> names.add(name.group(1)));
    }
    return names;
  }

  /** The complete queries in the module's sources and constants, each with its class. */
  private static Map<String, String> queriesOfTheModule() throws Exception {
    Path sources = Path.of("src/main/java");
    Map<String, String> queries = new TreeMap<>();
    try (Stream<Path> files = Files.walk(sources)) {
      for (Path file : files.filter(it -> it.toString().matches(".*/[A-Z]\\w*\\.java")).toList()) {
        String source = Files.readString(file);
        if (!source.contains("SELECT ")) {
          continue;
        }
        String name = sources.relativize(file).toString().replace(".java", "").replace('/', '.');
        List<String> texts = new ArrayList<>();
        for (Matcher literal = LITERAL.matcher(source); literal.find(); ) {
          texts.add(literal.group(literal.group(1) == null ? 2 : 1).translateEscapes());
        }
        for (Field field : Class.forName(name).getDeclaredFields()) {
          if (Modifier.isStatic(field.getModifiers()) && field.getType() == String.class) {
            field.setAccessible(true);
            texts.add(String.valueOf(field.get(null)));
          }
        }
        texts.stream()
            .map(text -> text.replace("SELECT %s FROM", "SELECT 1 FROM"))
            .filter(text -> QUERY.matcher(text).matches() && !isTemplate(text))
            .forEach(text -> queries.put(text, name));
      }
    }
    return queries;
  }

  /** Java fills it in. The placeholders of SQL's own {@code format} do not count. */
  private static boolean isTemplate(String text) {
    return Pattern.compile("%[sd]").matcher(text.replaceAll("format\\('([^']|'')*'", "")).find();
  }

  /** The agent passes these parameters on the command line, also if nobody has configured them. */
  private void defaults() throws SQLException {
    softly
        .assertThat(
            column(
                server,
                """
                SELECT name FROM pg_settings
                 WHERE source = 'command line' AND vartype = 'integer' AND setting <> boot_val
                """))
        .as("the numbers that are not PostgreSQL's defaults")
        .containsExactlyInAnyOrder("port", "max_connections", "max_worker_processes");
    softly
        .assertThat(server.ask("SHOW wal_level"))
        .as("wal_level without a configuration")
        .isEqualTo("replica");
    boolean created = true;
    try {
      server.sql("SELECT pg_create_logical_replication_slot('trial', 'pgoutput', true)");
    } catch (SQLException refused) {
      created = false;
    }
    softly
        .assertThat(MajorVersions.allowsLogicalSlots(major, "replica"))
        .as("logical slots with wal_level replica")
        .isEqualTo(created);
  }

  private void processes() throws Exception {
    TestNode replica = harness.node("b").cloneFrom(server);
    await().atMost(Duration.ofSeconds(60)).until(replica::streams);
    Set<ProcessKind> seen = EnumSet.noneOf(ProcessKind.class);
    List<String> types = new ArrayList<>();
    for (TestNode node : List.of(server, replica)) {
      types.addAll(column(node, "SELECT backend_type FROM pg_stat_activity"));
      List<String> sessions =
          column(
              node,
              """
              SELECT pid FROM pg_stat_activity
               WHERE backend_type ~ 'client backend|autovacuum|logical replication'
              """);
      for (ProcessSigns child : new ProcessSigns(node.pid()).children()) {
        String title = title(child.pid());
        Stream.of(ProcessKind.values()).filter(kind -> kind.hasTitle(title)).forEach(seen::add);
        // Sessions come and go, so only the processes without a client are judged.
        if (!title.isEmpty() && !title.matches(".*(127\\.0\\.0\\.1|autovacuum worker).*")) {
          softly
              .assertThat(child.isSession())
              .as("'%s' must end before the shutdown checkpoint", title)
              .isEqualTo(sessions.contains(Long.toString(child.pid())));
        }
      }
    }
    Set<ProcessKind> expected = EnumSet.allOf(ProcessKind.class);
    expected.removeIf(kind -> kind == ProcessKind.STATS_COLLECTOR && major > 14);
    expected.removeIf(kind -> kind == ProcessKind.IO_WORKER && major < 18);
    softly.assertThat(seen).as("the process titles").containsExactlyElementsOf(expected);
    softly
        .assertThat(types)
        .contains("startup", "checkpointer", "client backend", "walsender", "walreceiver");
    softly.assertThat(types.contains("io worker")).as("io worker").isEqualTo(major >= 18);
  }

  private static String title(long pid) {
    try {
      String line = Files.readString(Path.of("/proc/" + pid + "/cmdline")).replace('\0', ' ');
      return line.contains("test-cluster: ") ? line.split("test-cluster: ", 2)[1].strip() : "";
    } catch (IOException ended) {
      return "";
    }
  }

  private void controlFileAndWal() throws Exception {
    server.stop(StopMode.FAST);
    Instance instance = Instance.of(server.config, TestTicker.REAL, () -> {});
    ControlFile control = instance.control().read(new TestTask().deadline());
    softly.assertThat(control.isShutDownAsPrimary()).as("the state in pg_control").isTrue();
    softly.assertThat(instance.control().glance()).as("the layout of pg_control").contains(control);
    softly
        .assertThat(instance.control().fields(new TestTask().deadline()))
        .containsKeys(
            "Latest checkpoint's NextXID",
            "Data page checksum version",
            "Mock authentication nonce",
            "wal_log_hints setting");

    // Without a shutdown checkpoint, the end of the WAL is known only from its records.
    server.startAsPrimary();
    server.sql("CREATE TABLE much AS SELECT generate_series(1, 10000)");
    long flushed = Long.parseLong(server.ask("SELECT pg_current_wal_flush_lsn() - '0/0'"));
    server.stop(StopMode.IMMEDIATE);
    ResourceReport crashed = server.look();
    softly
        .assertThat(crashed.position().orElseThrow().offset())
        .as("the end of the WAL")
        .isGreaterThanOrEqualTo(flushed);
  }

  private static List<String> column(TestNode node, String query) throws SQLException {
    List<String> values = new ArrayList<>();
    try (Connection connection = node.connect();
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      while (rows.next()) {
        values.add(rows.getString(1));
      }
    }
    return values;
  }
}
