package io.matriarch.postgres.internal.control;

import io.matriarch.core.resource.ResourceReport.DataState;
import io.matriarch.postgres.internal.os.OsUser;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** The data directory as files. Thread safe; blocks on the disk only. */
public final class DataDirectory {
  private static final String CONTROL_FILE = "global/pg_control";
  private static final String BACKUP_LABEL = "backup_label";
  private static final String STANDBY_SIGNAL = "standby.signal";
  private static final String LOGICAL_SLOTS = "matriarch.logical_slots";
  private static final int PAGE_BYTES = 4096;

  /** What a failover may add to a file: an address, or the names of standbys. */
  private static final int GROWTH_BYTES = 512;

  private static final Set<String> COPY_ON_WRITE = Set.of("btrfs", "zfs", "bcachefs");
  private static final String PRIVATE = "rw-------";

  private final Path path;
  private final OsUser user;

  public DataDirectory(Path path, OsUser user) {
    this.path = path;
    this.user = user;
  }

  /**
   * What was found.
   *
   * @param problem why the data cannot be used, if so
   */
  public record Finding(DataState state, Optional<String> problem) {
    public static Finding of(DataState state) {
      return new Finding(state, Optional.empty());
    }

    public static Finding inaccessible(String problem) {
      return new Finding(DataState.INACCESSIBLE, Optional.of(problem));
    }
  }

  public Path path() {
    return path;
  }

  /** Looks whether there is data that servers of this major version can use; changes nothing. */
  public Finding inspect(int serverMajor) {
    try {
      if (!Files.exists(path) && parentIsReadable()) {
        return Finding.of(DataState.EMPTY);
      }
      if (!Files.isDirectory(path)) {
        return Finding.inaccessible("data directory " + path + " is not a readable directory");
      }
      if (isEmpty()) {
        return Finding.of(DataState.EMPTY);
      }
      if (isDamaged()) {
        return Finding.inaccessible(
            "data directory "
                + path
                + " is damaged: global/pg_control or PG_VERSION is missing or blank; run matriarchctl reinit if another member leads, or else matriarchctl restore --to latest");
      }
      if (!holdsData()) {
        return Finding.inaccessible(
            "data directory "
                + path
                + " is not empty and holds no PostgreSQL data: empty it or name another one");
      }
      return usable(serverMajor);
    } catch (AccessDeniedException e) {
      return Finding.inaccessible(
          "data directory " + path + " cannot be read by this user: check owner and mode");
    } catch (IOException e) {
      return Finding.inaccessible("data directory " + path + " cannot be read: " + Disk.reason(e));
    }
  }

  private Finding usable(int serverMajor) throws IOException {
    String version = Files.readString(path.resolve("PG_VERSION")).strip();
    if (!version.equals(Integer.toString(serverMajor))) {
      return Finding.inaccessible(
          "data directory "
              + path
              + " holds data of PostgreSQL "
              + version
              + " but the server is "
              + serverMajor
              + ": set bin_dir to the programs of version "
              + version);
    }
    if (!user.owns(path)) {
      String owner = Files.getOwner(path).getName();
      return Finding.inaccessible(
          "data directory " + path + " belongs to " + owner + ", not to " + user.name());
    }
    Set<PosixFilePermission> mode = Files.getPosixFilePermissions(path);
    mode.removeAll(PosixFilePermissions.fromString("rwxr-x---"));
    if (!mode.isEmpty()) {
      return Finding.inaccessible(
          "data directory " + path + " is open to others: chmod it to 0700 or 0750");
    }
    return Finding.of(DataState.PRESENT);
  }

  private boolean parentIsReadable() throws AccessDeniedException {
    Path parent = path.getParent();
    if (parent != null && Files.isDirectory(parent) && !Files.isExecutable(parent)) {
      throw new AccessDeniedException(parent.toString());
    }
    return true;
  }

  public boolean isEmpty() throws IOException {
    try (Stream<Path> entries = Files.list(path)) {
      return entries.noneMatch(DataPlace::isData);
    }
  }

  /** Creates the directory, or makes an empty one ready, for the user only. */
  public void create() throws IOException {
    create(path);
  }

  /** Creates another directory likewise. */
  public void create(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      Files.createDirectories(directory);
    }
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
    user.own(directory);
  }

  /**
   * Leaves it to a script of the operator's to create a directory that is not there, since some do
   * not take one that is; unless the script's user could not create it.
   */
  public void prepareForScript(Path directory) throws IOException {
    Path parent = directory.toAbsolutePath().getParent();
    Files.createDirectories(parent);
    if (Files.exists(directory) || user.isOther() && !user.owns(parent)) {
      create(directory);
    }
  }

  /** True if there are data of a server, usable or not. */
  public boolean holdsData() {
    return Files.exists(path.resolve(CONTROL_FILE));
  }

  /** True if a server had its data here, and they have lost a file that identifies them. */
  public boolean isDamaged() {
    if (!Files.isDirectory(path.resolve("base")) || !Files.isDirectory(path.resolve("pg_xact"))) {
      return false;
    }
    try (InputStream control = Files.newInputStream(path.resolve(CONTROL_FILE))) {
      byte[] systemId = control.readNBytes(Long.BYTES);
      return Arrays.equals(systemId, new byte[systemId.length])
          || Files.size(path.resolve("PG_VERSION")) == 0;
    } catch (NoSuchFileException lost) {
      return true;
    } catch (IOException unknown) {
      return false;
    }
  }

  /** True if the server would start as a replica. */
  public boolean hasStandbySignal() {
    return Files.exists(path.resolve(STANDBY_SIGNAL));
  }

  /** True if a backup tool made the data and no server has run with them yet. */
  public boolean isUnusedBackup() {
    try {
      // Older servers leave the label of an exclusive backup in their own directory.
      return Files.readAllLines(path.resolve(BACKUP_LABEL), StandardCharsets.ISO_8859_1).stream()
          .anyMatch(l -> l.startsWith("BACKUP METHOD:") && !l.endsWith("pg_start_backup"));
    } catch (IOException noLabel) {
      return false;
    }
  }

  /**
   * Returns the names of the cluster's logical slots: the originals or copies on this server, and
   * the declared slots that have ever existed.
   */
  public Set<String> logicalSlots() throws IOException {
    return new TreeSet<>(lines(LOGICAL_SLOTS));
  }

  public void setLogicalSlots(Set<String> names) throws IOException {
    write(path.resolve(LOGICAL_SLOTS), String.join("\n", names));
  }

  public void createStandbySignal() throws IOException {
    write(path.resolve(STANDBY_SIGNAL), "");
  }

  public void removeStandbySignal() throws IOException {
    Files.deleteIfExists(path.resolve(STANDBY_SIGNAL));
    Files.deleteIfExists(path.resolve("recovery.signal"));
  }

  /**
   * Replaces a file as a whole, and returns when it is on the disk. It belongs to the user and only
   * the user can read it. On a full disk, a small text file is overwritten in place.
   */
  public void write(Path file, String content) throws IOException {
    write(file, bytes(content));
  }

  /** Likewise. */
  public void write(Path file, byte[] content) throws IOException {
    replace(file, content, PRIVATE);
  }

  /** Likewise, but the group can read it if it can read the data directory. */
  public void writeForServer(Path file, byte[] content) throws IOException {
    replace(file, content, serverMode());
  }

  /** Likewise, for text. */
  public void writeSynced(Path file, String content) throws IOException {
    writeForServer(file, bytes(content));
  }

  /**
   * Writes a private file that need not survive a crash of the machine, so the call does not wait
   * for the disk. A concurrent reader may find the file missing or empty.
   */
  public void writeUnsynced(Path file, String content) throws IOException {
    Files.deleteIfExists(file);
    writeFresh(file, bytes(content), PRIVATE);
  }

  private String serverMode() throws IOException {
    boolean shared =
        Files.exists(path)
            && Files.getPosixFilePermissions(path).contains(PosixFilePermission.GROUP_READ);
    return shared ? "rw-r-----" : PRIVATE;
  }

  public static byte[] bytes(String content) {
    return content.getBytes(StandardCharsets.UTF_8);
  }

  private void replace(Path file, byte[] content, String mode) throws IOException {
    if (stands(file, content, mode)) {
      return;
    }
    Path fresh = file.resolveSibling(file.getFileName() + ".new");
    Files.createDirectories(file.toAbsolutePath().getParent());
    Files.deleteIfExists(fresh);
    try {
      writeFresh(fresh, content, mode);
      Disk.sync(fresh);
    } catch (AccessDeniedException | ClosedByInterruptException notTheDisk) {
      throw notTheDisk;
    } catch (IOException noRoom) {
      // Java tells a lack of blocks, inodes or quota only by a translated text.
      Files.deleteIfExists(fresh);
      if (!isOurs(file, mode) || Math.max(Files.size(file), content.length) > PAGE_BYTES) {
        throw noRoom;
      }
      overwrite(file, content);
      return;
    }
    Disk.move(fresh, file);
  }

  /**
   * Uses the block that the file has. One write within one page changes the text, and the size
   * changes only over empty lines, so a crash between the steps leaves the old text or the new one.
   */
  private static void overwrite(Path file, byte[] content) throws IOException {
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)) {
      int size = (int) channel.size();
      byte[] padded = bytes("\n".repeat(Math.max(size, content.length)));
      writeFrom(size, padded, channel);
      System.arraycopy(content, 0, padded, 0, content.length);
      writeFrom(0, padded, channel);
      channel.truncate(content.length).force(true);
    }
  }

  private static void writeFrom(int offset, byte[] content, FileChannel channel)
      throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(content).position(offset);
    while (bytes.hasRemaining()) {
      channel.write(bytes, bytes.position());
    }
    channel.force(true);
  }

  /** Whether a full disk would keep a failover from changing this file. Writes nothing. */
  public static boolean lacksRoom(Path file) throws IOException {
    long size = file.toFile().length();
    return Disk.freeBytes(file) < size + PAGE_BYTES
        && (size == 0
            || size > PAGE_BYTES - GROWTH_BYTES
            || COPY_ON_WRITE.contains(Files.getFileStore(file).type()));
  }

  private void writeFresh(Path fresh, byte[] content, String mode) throws IOException {
    // Written through the channel that created it: nobody can put a link in between.
    try (WritableByteChannel channel =
        Files.newByteChannel(
            fresh,
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(PRIVATE)))) {
      ByteBuffer bytes = ByteBuffer.wrap(content);
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
    }
    user.own(fresh);
    if (!mode.equals(PRIVATE)) {
      // Not at creation, where the umask may take it away.
      Files.setPosixFilePermissions(fresh, PosixFilePermissions.fromString(mode));
    }
  }

  /** A file that would stay the same costs no wait for the disk, and no room on it. */
  private boolean stands(Path file, byte[] content, String mode) throws IOException {
    return isOurs(file, mode) && Arrays.equals(Files.readAllBytes(file), content);
  }

  private boolean isOurs(Path file, String mode) throws IOException {
    return Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
        && user.owns(file)
        && PosixFilePermissions.toString(Files.getPosixFilePermissions(file)).equals(mode);
  }

  /** Lines of a file of the directory; empty if it is not there. */
  public List<String> lines(String file) throws IOException {
    return lines(path.resolve(file));
  }

  /**
   * Lines of any file, empty if it is not there. In whatever encoding it is, {@link #raw} gives the
   * same bytes back: what is not ASCII is not text here.
   */
  public static List<String> lines(Path file) throws IOException {
    return Files.exists(file) ? Files.readAllLines(file, StandardCharsets.ISO_8859_1) : List.of();
  }

  /** The content of a file with these lines. */
  public static byte[] raw(List<String> lines) {
    return (String.join("\n", lines) + "\n").getBytes(StandardCharsets.ISO_8859_1);
  }

  /** Text as a line among those that were read. */
  public static String line(String text) {
    return new String(bytes(text), StandardCharsets.ISO_8859_1);
  }
}
