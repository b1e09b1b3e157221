package io.matriarch.server.cli;

import io.matriarch.agent.config.HostPort;
import io.matriarch.postgres.Credentials;
import io.matriarch.postgres.internal.parameters.ControlledParameters;
import io.matriarch.postgres.internal.sql.Dsn;
import io.matriarch.postgres.internal.sql.RunningServer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Builds the configuration of a member that takes over a running PostgreSQL server with its current
 * settings. Performs no IO.
 */
final class ServerDocument {
  static final String UNKNOWN = "#FIXME";
  private static final int REST_PORT = 8008;

  /**
   * Matches the parameters that belong in the node's own configuration file instead of the store:
   * local paths, and commands, which may contain secrets.
   */
  private static final String LOCAL = ".*_command|hba_file|ident_file|external_pid_file";

  /**
   * Matches the parameters that are not copied, because the agent sets them according to the
   * member's role.
   */
  private static final String OF_THE_ROLE =
      "recovery_target.*|primary_conninfo|primary_slot_name|promote_trigger_file|matriarch\\..*";

  private static final String LOOPBACK = "localhost|127\\..*|::1";

  private final RunningServer server;
  private final Dsn dsn;
  private final ThisHost host;
  private final Map<String, String> parameters;
  private final List<String> notes = new ArrayList<>();
  private final Map<String, Object> values = new LinkedHashMap<>();

  ServerDocument(RunningServer server, Dsn dsn, ThisHost host) {
    this.server = server;
    this.dsn = dsn;
    this.host = host;
    this.parameters = new TreeMap<>(server.parameters());
    String scope = parameters.remove("cluster_name");
    values.put("scope", scope.isEmpty() ? UNKNOWN : scope);
    values.put("name", host.name());
    Map<String, Object> restapi = new LinkedHashMap<>();
    restapi.put("listen", new HostPort(host.address(), REST_PORT).toString());
    restapi.put("connect_address", new HostPort(host.published(), REST_PORT).toString());
    values.put("restapi", restapi);
    // Each of the following calls removes the parameters that it handles. The remaining parameters
    // go into the cluster's dynamic configuration.
    Map<String, Object> postgresql = new LinkedHashMap<>();
    addresses(postgresql);
    files(postgresql);
    authentication(postgresql);
    values.put("bootstrap", Map.of("dcs", dynamic()));
    values.put("postgresql", postgresql);
  }

  Map<String, Object> values() {
    return values;
  }

  /** Returns one line for each setting that the operator should review. */
  List<String> notes() {
    return notes;
  }

  private void addresses(Map<String, Object> postgresql) {
    int port = Integer.parseInt(parameters.remove("port"));
    String given = parameters.remove("listen_addresses").replaceAll("[\\s\"]", "");
    String listen = given.isEmpty() ? "localhost" : given;
    List<String> outer =
        Stream.of(listen.split(",")).filter(one -> !one.matches(LOOPBACK)).toList();
    String published =
        outer.stream()
            .filter(one -> !new HostPort(one, port).everywhere())
            .findFirst()
            .orElse(host.published());
    postgresql.put(
        "listen", new HostPort(listen, port).toString().replaceFirst("^\\[(.*,.*)]", "$1"));
    postgresql.put("connect_address", new HostPort(published, port).toString());
    if (dsn.isSocket()) {
      postgresql.put("use_unix_socket", true);
    }
    if (outer.isEmpty()) {
      notes.add("postgresql.listen: replicas cannot reach this server; add " + host.address());
    }
  }

  private void files(Map<String, Object> postgresql) {
    Path dataDir = Path.of(parameters.remove("data_directory"));
    Path configFile = Path.of(parameters.remove("config_file"));
    Path configDir = configFile.getParent();
    postgresql.put("data_dir", dataDir.toString());
    postgresql.put("bin_dir", server.binDir().toString());
    if (!configDir.equals(dataDir)) {
      postgresql.put("config_dir", configDir.toString());
    }
    if (!configFile.endsWith("postgresql.conf")) {
      postgresql.put(
          "config_base_name", configFile.getFileName().toString().replaceFirst("\\.conf$", ""));
    }
    // The agent writes pg_hba.conf and pg_ident.conf only at their default paths, so their contents
    // are copied only if the server uses those paths.
    if (parameters.remove("hba_file", configDir.resolve("pg_hba.conf").toString())) {
      postgresql.put("pg_hba", server.pgHba());
    }
    if (parameters.remove("ident_file", configDir.resolve("pg_ident.conf").toString())
        && !server.pgIdent().isEmpty()) {
      postgresql.put("pg_ident", server.pgIdent());
    }
    Map<String, String> local = new TreeMap<>(parameters);
    local
        .keySet()
        .removeIf(name -> !name.matches(LOCAL) && !name.equals("recovery_min_apply_delay"));
    parameters.keySet().removeAll(local.keySet());
    if (!local.isEmpty()) {
      postgresql.put("parameters", local);
    }
  }

  private void authentication(Map<String, Object> postgresql) {
    if (!dsn.database().equals("postgres")) {
      postgresql.put("database", dsn.database());
    }
    Map<String, Object> roles = new LinkedHashMap<>();
    roles.put("superuser", role(dsn.role()));
    List<String> found = server.replicationRoles();
    roles.put(
        "replication", role(Credentials.of(found.size() == 1 ? found.get(0) : UNKNOWN, UNKNOWN)));
    postgresql.put("authentication", roles);
  }

  private static Map<String, Object> role(Credentials role) {
    Map<String, Object> section = new LinkedHashMap<>();
    section.put("username", role.user());
    role.password().ifPresent(password -> section.put("password", password));
    section.putAll(new TreeMap<>(role.connection()));
    return section;
  }

  private Map<String, Object> dynamic() {
    Map<String, Object> shared = new TreeMap<>();
    parameters.forEach(
        (name, value) -> {
          if (ControlledParameters.refuses(name, value)) {
            if (!name.equals("wal_keep_size")) {
              notes.add(
                  name + ": " + value + " is too low for a cluster; the next restart raises it");
            }
          } else if (!name.matches(OF_THE_ROLE)) {
            shared.put(name, value.matches("0|-?[1-9]\\d{0,8}") ? Integer.valueOf(value) : value);
          }
        });
    Map<String, Object> dcs = new LinkedHashMap<>();
    dcs.put("loop_wait", 10);
    dcs.put("retry_timeout", 10);
    dcs.put("ttl", 30);
    dcs.put("synchronous_mode", false);
    notes.add(
        "synchronous_mode: false keeps this server's replication as it is; remove that line for"
            + " synchronous replication with the majority rule");
    dcs.put("postgresql", Map.of("parameters", shared));
    return dcs;
  }
}
