package io.tributary.common.store;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/** A temporary directory that goes when it is closed, and when the process is told to end. */
public final class ScratchDirectory implements AutoCloseable {
  private final Path path;
  private final Thread hook = new Thread(this::endAndDelete, "delete-scratch");
  private volatile Runnable endOfWriters = () -> {};

  private ScratchDirectory(Path path) {
    this.path = path;
    Runtime.getRuntime().addShutdownHook(hook);
  }

  /**
   * Makes one in the system's directory for temporary files.
   *
   * @param purpose a word of its name
   */
  public static ScratchDirectory create(String purpose) throws IOException {
    return new ScratchDirectory(
        Files.createTempDirectory("tributary-" + purpose + "-").toAbsolutePath());
  }

  /**
   * Makes one in a directory.
   *
   * @param parent null: the system's directory for temporary files
   */
  public static ScratchDirectory in(Path parent, String purpose) throws IOException {
    return parent == null
        ? create(purpose)
        : new ScratchDirectory(
            Files.createTempDirectory(parent, "tributary-" + purpose + "-").toAbsolutePath());
  }

  /** From now on this process forces nothing here to disk. Not for what measures a real home. */
  public ScratchDirectory unforced() {
    DurableFiles.UNFORCED.add(path.toAbsolutePath().normalize());
    return this;
  }

  /** Where it is. */
  public Path path() {
    return path;
  }

  /** Names what ends everything that writes here, for when the process is told to end. */
  public void endFirst(Runnable endOfWriters) {
    this.endOfWriters = endOfWriters;
  }

  private void endAndDelete() {
    endOfWriters.run();
    delete();
  }

  /** One at a time: a walk fails on what another deletes, and the process ends with the hook. */
  private synchronized void delete() {
    try {
      deleteTree(path);
    } catch (IOException | UncheckedIOException e) {
      // Asked for here: most commands never need the log, which costs them a tenth of a second.
      LoggerFactory.getLogger(ScratchDirectory.class)
          .warn("{} could not be deleted whole: {}", path, e.toString());
    }
  }

  /** Deletes a directory, if it is there, with everything in it. */
  public static void deleteTree(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return;
    }
    try (Stream<Path> files = Files.walk(directory)) {
      List<Path> deepestFirst = files.sorted(Comparator.reverseOrder()).toList();
      for (Path file : deepestFirst) {
        Files.deleteIfExists(file);
      }
    }
  }

  @Override
  public void close() {
    delete();
    DurableFiles.UNFORCED.remove(path.toAbsolutePath().normalize());
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException shuttingDown) {
      return; // the hook does the same again, on nothing
    }
  }
}
