package io.tributary.coordinator.store;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.store.DurableFiles;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * The base models of a coordinator's home, {@code bases/DIGEST.base}, and those that an operator is
 * uploading.
 */
public final class HomeBases {
  private final Path directory;

  /** Those of a home; it need not have any. */
  public HomeBases(Path home) {
    this.directory = home.resolve("bases");
  }

  /**
   * How far an upload is.
   *
   * @param bytes that are here; the next piece begins there
   * @param whole whether the file is complete and has its digest
   */
  public record Upload(long bytes, boolean whole) {
    static Upload append(Path part, long offset, byte[] piece, long maxBytes) throws IOException {
      try (FileChannel out =
          FileChannel.open(part, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
        if (offset == out.size() && offset + piece.length <= maxBytes) {
          Channels.newOutputStream(out).write(piece);
        }
        return new Upload(out.size(), false);
      }
    }
  }

  /** Where a base model is, or would be. */
  public Path file(BaseModel base) {
    return base.in(directory);
  }

  /**
   * Checks that a job's base model is here; takes it if this process has resolved the job itself.
   */
  public void require(BaseModel base) {
    if (Files.exists(file(base))) {
      return;
    }
    Path found =
        BaseFiles.find(base)
            .orElseThrow(() ->
                UserErrorException.usage(
                    "this coordinator lacks the base model %s: submit the job by `tributary job submit`, which uploads it"
                        .formatted(base)));
    try {
      makeDirectory();
      BaseFiles.place(found, directory);
    } catch (IOException e) {
      throw cannotKeep(e);
    }
  }

  private void makeDirectory() throws IOException {
    Files.createDirectories(directory);
    DurableFiles.syncDirectory(directory.toAbsolutePath().getParent());
  }

  private Path part(String digest) {
    if (!digest.matches("[0-9a-f]{64}")) {
      throw UserErrorException.usage(
          "a base model is named by the 64 hexadecimal digits of its SHA-256");
    }
    return directory.resolve(digest + ".part");
  }

  /**
   * Says where an upload goes on, and completes one whose bytes are all here. A damaged file counts
   * as none.
   */
  public synchronized Upload settle(BaseModel base) {
    Path part = part(base.digest());
    try {
      if (BaseFiles.holds(file(base), base)) {
        return new Upload(base.bytes(), true);
      }
      makeDirectory();
      long had = Files.exists(part) ? Files.size(part) : 0;
      if (had < base.bytes()) {
        long free = Files.getFileStore(directory).getUsableSpace();
        if (free < base.bytes() - had) {
          throw new IOException(
              "%d more bytes are needed and %d are free".formatted(base.bytes() - had, free));
        }
        return new Upload(had, false);
      } else if (!BaseFiles.publish(part, base)) {
        Files.delete(part);
        return new Upload(0, false);
      }
      return new Upload(had, true);
    } catch (IOException e) {
      throw cannotKeep(e);
    }
  }

  /**
   * Takes the next piece of an upload. One for another place changes nothing: the answer names the
   * right one.
   */
  public synchronized Upload append(String digest, long offset, byte[] piece) {
    try {
      return Upload.append(part(digest), offset, piece, BaseModel.MAX_BYTES);
    } catch (IOException e) {
      throw cannotKeep(e);
    }
  }

  private UserErrorException cannotKeep(IOException cause) {
    return UserErrorException.failed(
        "the coordinator cannot keep the base model in %s (%s): make room there, and submit the job again"
            .formatted(directory, OneLine.of(cause)),
        cause);
  }
}
