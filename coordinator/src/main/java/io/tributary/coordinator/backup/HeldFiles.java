package io.tributary.coordinator.backup;

import io.tributary.coordinator.store.JobDirectory;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Keeps the short-lived files of running jobs readable. An open file outlives its deletion, and
 * unlike a hard link it leaves no erased update behind if this process is killed.
 */
final class HeldFiles implements Closeable {
  /** A job that prunes its checkpoints has fewer files. Those of any other job need no holding. */
  private static final int MAX_PRUNED_FILES = 32;

  /** As {@link DurableFiles} names them. A site's name may end in .tmp too. */
  private static final Pattern UNFINISHED = Pattern.compile("\\.([0-9a-f-]{36}|f32|state)\\.tmp$");

  private final Map<Path, FileChannel> channels = new HashMap<>();

  /** A round's key is overwritten before it is deleted, so it is read at once. */
  private final Map<Path, byte[]> keys = new HashMap<>();

  /** Adds the files that a job has now. */
  void hold(JobDirectory job) {
    try {
      for (Path attempt : list(job.spool())) {
        open(list(attempt));
      }
      for (Path key : list(job.keys())) {
        readKey(key);
      }
      List<Path> models = list(job.models());
      if (models.size() <= MAX_PRUNED_FILES) {
        open(models);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void open(List<Path> files) throws IOException {
    for (Path file : files) {
      try {
        if (!channels.containsKey(file) && Files.isRegularFile(file)) {
          channels.put(file, FileChannel.open(file));
        }
      } catch (NoSuchFileException e) {
        // It was just erased. If the backup needs it, the check of the copy says so.
      }
    }
  }

  private void readKey(Path file) throws IOException {
    try {
      byte[] key = Files.readAllBytes(file);
      if (!Arrays.equals(key, new byte[key.length])) {
        keys.putIfAbsent(file, key);
      }
    } catch (NoSuchFileException e) {
      // As for any other file.
    }
  }

  /** Reads a file once: as it is held, or else as it is now. Empty if it is gone. */
  Optional<InputStream> take(Path file) throws IOException {
    byte[] key = keys.remove(file);
    if (key != null) {
      return Optional.of(new ByteArrayInputStream(key));
    }
    FileChannel channel = channels.remove(file);
    try {
      return Optional.of(
          channel == null ? Files.newInputStream(file) : Channels.newInputStream(channel));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  /** The finished entries of a directory by name; none if it is gone. */
  static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> !UNFINISHED.matcher(file.toString()).find()).sorted().toList();
    } catch (NoSuchFileException | NotDirectoryException e) {
      return List.of();
    }
  }

  @Override
  public void close() throws IOException {
    for (FileChannel channel : channels.values()) {
      channel.close();
    }
  }
}
