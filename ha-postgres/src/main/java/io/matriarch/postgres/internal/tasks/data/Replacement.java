package io.matriarch.postgres.internal.tasks.data;

import io.matriarch.core.resource.ResourceException;
import io.matriarch.postgres.internal.control.DataPlace;
import io.matriarch.postgres.internal.control.Disk;
import io.matriarch.postgres.internal.control.WorkMark;
import io.matriarch.postgres.internal.instance.Instance;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data directory's place, where one copy takes over from another. A copy in the making has a
 * name that nobody takes for data, a complete one another, so that {@link InterruptedWork} can go
 * on wherever this ends. One thread.
 */
public final class Replacement {
  private static final Logger LOG = LoggerFactory.getLogger(Replacement.class);
  private static final String OLD = "old";
  private static final String LOST = "lost";
  private static final String FAILED = "failed";

  private final Instance instance;
  private final Path directory;
  private final DataPlace place;

  private Replacement(Instance instance, Path directory) throws IOException {
    this.instance = instance;
    this.directory = directory;
    this.place = DataPlace.of(directory);
  }

  /** A link stays where it is: what it leads to is replaced, on the same file system. */
  public static Replacement of(Instance instance) throws ResourceException {
    Path path = instance.data().path();
    try {
      // A link whose target is gone for a moment still names the place.
      Path place =
          Files.isSymbolicLink(path) ? path.resolveSibling(Files.readSymbolicLink(path)) : path;
      return new Replacement(instance, Files.exists(place) ? place.toRealPath() : place);
    } catch (IOException e) {
      throw new ResourceException("cannot replace " + path + ": " + Disk.reason(e), e);
    }
  }

  public Path directory() {
    return directory;
  }

  /** Where a fresh copy is made. */
  public Path copy() {
    return place.name("new");
  }

  /** Makes an empty directory there. */
  public void prepareCopy() throws IOException {
    if (place.isFixed() && !place.isTaken()) {
      instance.data().create(directory);
    }
    place.prepare();
    instance.data().create(copy());
  }

  /** Where a complete one waits for the moment in which it takes the place. */
  public Path complete() {
    return place.name("ready");
  }

  /** Whether what waits here is inside of the directory, where {@code pg_rewind} removes it. */
  public boolean isFixed() {
    return place.isFixed();
  }

  /** An empty directory for a new cluster; not the place itself if others' files may be there. */
  public Path prepareCreation() throws IOException {
    if (place.isFixed()) {
      remove(copy());
      prepareCopy();
      return copy();
    }
    instance.data().create(directory);
    return directory;
  }

  public ResourceException failed(IOException e) {
    return new ResourceException("cannot replace " + directory + ": " + Disk.reason(e), e);
  }

  /**
   * @throws ResourceException nothing can be made here, so that no copy could take over
   */
  public void refuseUnlessReplaceable() throws ResourceException {
    try {
      Disk.refuseUnlessWritable(place.isFixed() ? directory : directory.getParent());
    } catch (IOException e) {
      throw failed(e);
    }
  }

  /** Whether what was begun here was cut off. */
  boolean isUnfinished() {
    return place.isMoving() || Files.exists(copy()) || Files.exists(complete());
  }

  /** Ends a move that was cut off. */
  void recover() throws IOException {
    place.recover();
  }

  /** The name under which what is there would be put aside now. */
  public Path nameAside() {
    return Directories.aside(
        place, instance.state().holdsLostCommits() ? LOST : OLD, instance.ticker());
  }

  /** Gives what is there that name; empty if there is nothing. */
  public Optional<Path> putAside(Path old) throws IOException {
    if (!place.isTaken()) {
      return Optional.empty();
    }
    place.leaveTo(old);
    return Optional.of(old);
  }

  /** Likewise for good, if it is a creation that failed. */
  Optional<Path> putAsideFailed() throws IOException {
    return putAside(Directories.aside(place, FAILED, instance.ticker()));
  }

  /** Puts back what was put aside, in the place of whatever is there. */
  public void putBack(Optional<Path> old) throws IOException {
    remove(copy());
    exchange(old);
    remove(copy());
  }

  /** Likewise, by names only: what is there becomes a copy in the making, which nobody takes. */
  public void exchange(Optional<Path> old) throws IOException {
    putAside(copy());
    if (old.isPresent()) {
      place.takeFrom(old.get());
    }
  }

  /** From now on the fresh copy counts. */
  public void complete(Path copy) throws IOException {
    remove(complete());
    LinkedDirectories.forget(copy);
    DataPlace.removeFolder(copy);
    Disk.move(copy, complete());
  }

  /** The complete copy takes the place; the former one's new name, if there was one. */
  public Optional<Path> takePlace() throws IOException, ResourceException {
    Optional<WorkMark.Entry> mark = instance.workMark().read();
    Optional<Path> old = putAside(nameAside());
    try {
      // In between: what it says is not about the copy that comes.
      instance.workMark().remove();
      place.takeFrom(complete());
    } catch (IOException | ResourceException e) {
      putBack(old);
      if (mark.isPresent()) {
        instance.workMark().set(mark.get());
      }
      throw e;
    }
    return old;
  }

  /** What former replacements have put aside. */
  public List<Path> former() {
    return named(OLD);
  }

  /** Former data that may have commits that a manual failover lost. Only an operator deletes it. */
  public List<Path> withLostCommits() {
    return named(LOST);
  }

  /**
   * Of the creations that failed only the last one is kept.
   *
   * @param byProgram a program of the operator's is about to create another: it may want the
   *     directory empty
   */
  public void removeFailed(boolean byProgram) throws IOException {
    List<Path> failed = named(FAILED);
    int kept = byProgram && place.isFixed() ? 0 : 1;
    failed.stream().limit(Math.max(0, failed.size() - kept)).forEach(this::remove);
    if (byProgram) {
      tidy();
    }
  }

  /** Leaves nothing of ours in an empty directory, unless something waits there. */
  public void tidy() throws IOException {
    try {
      DataPlace.removeFolder(directory);
    } catch (DirectoryNotEmptyException needed) {
      LOG.debug("{}: {}", directory, Disk.reason(needed));
    }
  }

  private List<Path> named(String what) {
    try {
      return place.named(what + "-");
    } catch (IOException e) {
      LOG.debug("cannot look for former copies: {}", Disk.reason(e));
      return List.of();
    }
  }

  /** With what it links to, as far as what is in the place now does not. */
  public void remove(Path data) {
    try {
      LinkedDirectories.delete(data, directory);
    } catch (IOException e) {
      LOG.warn("cannot remove {}: {}; remove it by hand", data, Disk.reason(e));
    }
  }

  /** Former data and failed creations. */
  public List<Path> leftovers() {
    return Stream.concat(named(FAILED).stream(), former().stream()).toList();
  }

  /**
   * Deletes the data. A rename comes first, so an interruption leaves either all of them or an
   * unfinished copy, which {@link InterruptedWork} removes.
   */
  public void clear() throws ResourceException {
    try {
      putBack(Optional.empty());
    } catch (IOException e) {
      throw failed(e);
    }
  }

  /**
   * The room for a new copy: on a volume that has too little, or else on that of the data. The
   * present tablespaces stand in for the source's, whose sizes few roles may see.
   *
   * @param databases bytes outside of tablespaces at the source; if unknown, as many as here
   * @param cleared counts the room of the present data as free
   */
  public FreeSpace room(OptionalLong databases, boolean cleared) throws ResourceException {
    try {
      long bytes = databases.orElseGet(() -> Directories.bytes(directory.resolve("base")));
      if (bytes == 0 || !Files.exists(directory)) {
        return FreeSpace.at(
            directory,
            bytes == 0 ? OptionalLong.empty() : OptionalLong.of(bytes + FreeSpace.BESIDE));
      }
      Map<Object, FreeSpace> volumes = new LinkedHashMap<>();
      count(volumes, directory, bytes, cleared ? Directories.bytes(directory) : 0);
      for (Path target : LinkedDirectories.of(directory)) {
        for (Path entry : LinkedDirectories.content(target)) {
          long size = Directories.bytes(entry);
          count(
              volumes,
              target,
              LinkedDirectories.isTablespace(entry) ? size : 0,
              cleared ? size : 0);
        }
      }
      return volumes.values().stream()
          .filter(FreeSpace::isShort)
          .findFirst()
          .orElse(volumes.values().iterator().next());
    } catch (IOException e) {
      throw failed(e);
    }
  }

  private static void count(Map<Object, FreeSpace> volumes, Path folder, long needed, long freed)
      throws IOException {
    Object device = Files.getAttribute(folder, "unix:dev");
    FreeSpace sum =
        volumes.containsKey(device)
            ? volumes.get(device)
            : FreeSpace.at(folder, OptionalLong.of(FreeSpace.BESIDE));
    volumes.put(
        device,
        new FreeSpace(
            sum.place(), sum.free() + freed, OptionalLong.of(sum.needed().orElseThrow() + needed)));
  }
}
