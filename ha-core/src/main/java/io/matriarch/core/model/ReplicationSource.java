package io.matriarch.core.model;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Where a replica gets its history from.
 *
 * @param name of the member; for other kinds a word for messages
 * @param host name or address; empty for an archive. A remote primary may be one of several
 *     servers, with commas between them: see {@link #servers}
 * @param port TCP port
 * @param kind only a {@code StandbyClusterResource} is given anything but a member
 */
public record ReplicationSource(NodeName name, String host, int port, Kind kind) {

  /** The archive of the cluster that a standby cluster follows without streaming. */
  public static final ReplicationSource ARCHIVE =
      new ReplicationSource(NodeName.of("the archive"), "", 0, Kind.ARCHIVE);

  /** What a source is. */
  public enum Kind {
    /** A member of this cluster. */
    MEMBER,
    /** The primary of the cluster that a standby cluster follows. */
    REMOTE,
    /** That cluster's archive alone. */
    ARCHIVE
  }

  /**
   * A member.
   *
   * @param name of the member
   * @param host name or address
   * @param port TCP port
   */
  public ReplicationSource(NodeName name, String host, int port) {
    this(name, host, port, Kind.MEMBER);
  }

  /**
   * {@return the primary of another cluster}
   *
   * @param hosts one or several, with commas between them; each may be {@code host:port}
   * @param port of those that name none
   */
  public static ReplicationSource remote(String hosts, int port) {
    return new ReplicationSource(NodeName.of("the remote primary"), hosts, port, Kind.REMOTE);
  }

  /**
   * {@return each server that may be this source, with one host and its port; none for an archive}
   */
  public List<ReplicationSource> servers() {
    return switch (kind) {
      case MEMBER -> List.of(this);
      case REMOTE -> Stream.of(host.split(",")).map(String::strip).map(this::server).toList();
      case ARCHIVE -> List.of();
    };
  }

  private ReplicationSource server(String entry) {
    boolean hasPort = entry.matches("([^:]*|\\[.*]):\\d{1,5}");
    int end = hasPort ? entry.lastIndexOf(':') : entry.length();
    return remote(
        entry.substring(0, end).replaceAll("^\\[|]$", ""),
        hasPort ? Integer.parseInt(entry.substring(end + 1)) : port);
  }

  /**
   * {@return the place that a URL of any scheme names; empty if there is none, or no port, without
   * which only a {@code postgres} URL is complete}
   *
   * @param name the member
   * @param connUrl where it serves clients
   */
  public static Optional<ReplicationSource> fromConnUrl(NodeName name, String connUrl) {
    return Endpoint.of(connUrl)
        .map(
            place ->
                place.port() < 0 && connUrl.startsWith("postgres")
                    ? new Endpoint(place.host(), 5432)
                    : place)
        .filter(place -> place.port() > 0)
        .map(place -> new ReplicationSource(name, place.host(), place.port()));
  }

  /** {@return {@code host:port} of each server, with commas between them; or {@code archive}} */
  public String address() {
    return switch (kind) {
      case MEMBER -> host + ":" + port;
      case REMOTE ->
          servers().stream()
              .map(server -> server.host + ":" + server.port)
              .collect(Collectors.joining(","));
      case ARCHIVE -> "archive";
    };
  }
}
