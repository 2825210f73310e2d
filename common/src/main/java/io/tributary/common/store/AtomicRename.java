package io.tributary.common.store;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Renames a file in one step. Windows refuses that while a reader or a virus scanner has the file
 * open, so there it is tried again for five seconds.
 */
@NullMarked
public final class AtomicRename {
  private static final int RETRIES = 9;

  private AtomicRename() {}

  interface Attempt {
    void run() throws IOException;
  }

  /** Renames a file or directory, and replaces a file of that name. */
  public static void move(Path from, Path target) throws IOException {
    Attempt rename = () -> Files.move(from, target, StandardCopyOption.ATOMIC_MOVE);
    if (DurableFiles.hasPosixPermissions(target)) {
      rename.run();
    } else {
      retryWhileInUse(rename, pause -> LockSupport.parkNanos(pause.toNanos()));
    }
  }

  static void retryWhileInUse(Attempt attempt, Consumer<Duration> sleeper) throws IOException {
    for (int retry = 0; ; retry++) {
      try {
        attempt.run();
        return;
      } catch (FileSystemException e) {
        // A sharing violation has no exception class of its own.
        boolean inUse =
            e instanceof AccessDeniedException || e.getClass() == FileSystemException.class;
        if (!inUse || retry == RETRIES) {
          throw e;
        }
        sleeper.accept(Duration.ofMillis(10L << retry));
      }
    }
  }
}
