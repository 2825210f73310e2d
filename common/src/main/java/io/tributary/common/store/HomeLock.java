package io.tributary.common.store;

import static io.tributary.common.config.UserErrorException.refused;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps a state directory ({@code home} in the configuration) to one process, for as long as that
 * process lives.
 *
 * <p>Coordinator and site agent take it before they touch anything in their home. The operating
 * system drops the lock when the process ends, however it ends, so a lock file that stays behind
 * blocks no process; it is never deleted, because deleting it would let two processes lock two
 * files of the same name.
 */
public final class HomeLock implements AutoCloseable {
  /** Name of the lock file in the home; it holds the process id of the last holder. */
  public static final String FILE_NAME = "lock";

  private static final int MAX_HOLDER_BYTES = 32;

  /**
   * Homes this JVM holds. POSIX drops all of a process's locks on a file as soon as it closes any
   * channel to it, so a second attempt in the same JVM must be refused before it opens one.
   */
  private static final Set<Path> HELD = ConcurrentHashMap.newKeySet();

  /** Channels that must stay open, for the same reason, because other code here holds the lock. */
  private static final Set<FileChannel> NEVER_CLOSED = ConcurrentHashMap.newKeySet();

  private final Path home;
  private final FileChannel channel;

  private HomeLock(Path home, FileChannel channel) {
    this.home = home;
    this.channel = channel;
  }

  /**
   * Takes the home, creating it with mode 0700 if it is missing. Never waits.
   *
   * @throws UserErrorException of kind REFUSED when a living process holds it, FAILED when it
   *     cannot be created or written
   */
  public static HomeLock acquire(Path home) {
    requireOwner(home);
    Path real;
    try {
      DurableFiles.createOwnerOnlyDirectories(home);
      real = home.toRealPath();
    } catch (IOException e) {
      throw unusable(home, e);
    }
    if (!HELD.add(real)) {
      throw inUse(home, "by this process already");
    }
    try {
      return new HomeLock(real, lock(home, real.resolve(FILE_NAME)));
    } catch (IOException e) {
      HELD.remove(real);
      throw unusable(home, e);
    } catch (RuntimeException e) {
      HELD.remove(real);
      throw e;
    }
  }

  /**
   * Refuses root in a directory whose lock another user has made: that user could not read what
   * root writes.
   */
  public static void requireOwner(Path directory) {
    try {
      Path lock = directory.resolve(FILE_NAME);
      String owner =
          "root".equals(System.getProperty("user.name"))
                  && DurableFiles.hasPosixPermissions(lock)
                  && Files.exists(lock)
              ? Files.getOwner(lock).getName()
              : "root";
      if (!owner.equals("root")) {
        throw refused(
            "%s belongs to user %s, who could not read what root writes there: put `runuser -u %2$s --` before this command"
                .formatted(directory, owner));
      }
    } catch (UnsupportedOperationException e) {
      return; // a file system without owners
    } catch (IOException e) {
      throw unusable(directory, e);
    }
  }

  /** Returns the home's real path. */
  public Path home() {
    return home;
  }

  /** Lets the next process in. Closing twice is harmless. */
  @Override
  public void close() {
    if (!channel.isOpen()) {
      return;
    }
    try {
      channel.close(); // releases the lock
    } catch (IOException e) {
      throw unusable(home, e);
    } finally {
      HELD.remove(home);
    }
  }

  private static FileChannel lock(Path home, Path file) throws IOException {
    FileChannel channel =
        FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
    boolean keep = false;
    try {
      // Windows lets nobody else read locked bytes, so the lock begins after the process id.
      FileLock lock = channel.tryLock(MAX_HOLDER_BYTES, Long.MAX_VALUE - MAX_HOLDER_BYTES, false);
      if (lock == null) {
        throw inUse(home, "by process " + holder(channel));
      }
      channel.truncate(0);
      byte[] holder = (ProcessHandle.current().pid() + "\n").getBytes(StandardCharsets.US_ASCII);
      channel.write(ByteBuffer.wrap(holder), 0);
      keep = true;
      return channel;
    } catch (OverlappingFileLockException e) {
      keep = true;
      NEVER_CLOSED.add(channel);
      throw inUse(home, "by other code in this process");
    } finally {
      if (!keep) {
        channel.close();
      }
    }
  }

  private static String holder(FileChannel channel) {
    ByteBuffer buffer = ByteBuffer.allocate(MAX_HOLDER_BYTES);
    try {
      channel.read(buffer, 0);
    } catch (IOException e) {
      return "of unknown id"; // an older release has locked the whole file
    }
    String text = StandardCharsets.US_ASCII.decode(buffer.flip()).toString().strip();
    return text.matches("[0-9]+") ? text : "of unknown id";
  }

  private static UserErrorException inUse(Path home, String byWhom) {
    return new UserErrorException(
        Kind.REFUSED,
        "the state directory %s is in use %s: stop that process or choose another `home` in the configuration"
            .formatted(home, byWhom));
  }

  private static UserErrorException unusable(Path home, IOException cause) {
    return new UserErrorException(
        Kind.FAILED,
        "the state directory %s cannot be used (%s): choose a `home` in the configuration that you may write to"
            .formatted(home, cause),
        cause);
  }
}
