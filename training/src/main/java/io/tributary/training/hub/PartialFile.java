package io.tributary.training.hub;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Where a blob grows until it is verified. Whoever gets the blob's lock continues what an earlier
 * run has left. Anyone else writes a file of their own, so nobody waits for a stuck process.
 */
final class PartialFile implements AutoCloseable {
  /** Closing a second channel to a locked file would release the lock of the whole process. */
  private static final Set<Path> LOCKED_HERE = ConcurrentHashMap.newKeySet();

  private final Path path;
  private final Path lockFile;
  private final FileChannel lock; // null if another has it
  private boolean kept;

  PartialFile(Path blob, Path lockFile) throws IOException {
    ModelCache.withParent(blob);
    this.lockFile = lockFile;
    this.lock = tryLock(lockFile);
    String owner = lock == null ? UUID.randomUUID().toString() : "tributary";
    this.path = blob.resolveSibling(blob.getFileName() + "." + owner + ".incomplete");
  }

  private static FileChannel tryLock(Path file) throws IOException {
    if (!LOCKED_HERE.add(file)) {
      return null;
    }
    FileChannel channel = null;
    try {
      channel =
          FileChannel.open(
              ModelCache.withParent(file), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      if (channel.tryLock() != null) {
        return channel;
      }
    } catch (IOException | OverlappingFileLockException ignored) {
      // A file system without locks only loses the resuming.
    }
    release(file, channel);
    return null;
  }

  private static void release(Path file, FileChannel channel) throws IOException {
    try {
      if (channel != null) {
        channel.close();
      }
    } finally {
      LOCKED_HERE.remove(file);
    }
  }

  Path path() {
    return path;
  }

  /** Leaves what has come for the next run, if that run can find it. */
  void keep() throws IOException {
    kept = lock != null && Files.size(path) > 0;
  }

  @Override
  public void close() throws IOException {
    try {
      if (!kept) {
        Files.deleteIfExists(path);
      }
    } finally {
      if (lock != null) {
        release(lockFile, lock);
      }
    }
  }
}
