package io.tributary.training.hub;

import io.tributary.common.config.OneLine;
import io.tributary.common.store.DurableFiles;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Locale;

/** Brings one file into the cache: resumed where it is cut, verified before it gets its name. */
final class Download {
  private static final int MOST_FRUITLESS_ATTEMPTS = 3;
  private static final int MOST_ATTEMPTS = 100;
  private static final long MOST_BYTES_OF_UNKNOWN_SIZE = 1L << 30;
  private static final int BUFFER_BYTES = 1 << 16;

  private final RemoteFile file;
  private final Repository repository;
  private final Backoff backoff;
  private final Hub.Progress progress;

  Download(RemoteFile file, Repository repository, Backoff backoff, Hub.Progress progress) {
    this.file = file;
    this.repository = repository;
    this.backoff = backoff;
    this.progress = progress;
  }

  /** Throws {@link IOException} only for the disk, and {@link HubException} for the network. */
  void into(ModelCache cache) throws IOException, HubException {
    Path blob = cache.blob(file);
    if (!Files.isRegularFile(blob) || !file.matches(blob)) {
      try (PartialFile partial = new PartialFile(blob, cache.lock(file))) {
        boolean inherited = Files.exists(partial.path());
        // What an earlier run has left may be the damaged part.
        boolean verified = complete(partial) || (inherited && complete(partial));
        if (!verified) {
          throw damaged("does not have the hash " + file.hash());
        }
        DurableFiles.publish(partial.path(), blob);
      }
    }
    cache.link(file);
  }

  /** Fetches what is missing, and returns whether the whole is right. If not, it is deleted. */
  private boolean complete(PartialFile partial) throws IOException, HubException {
    try (FileChannel out =
        FileChannel.open(partial.path(), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      requireRoom(partial.path(), file.size() - out.size());
      transfer(out);
    } catch (HubException e) {
      if (e.kind() == HubException.Kind.UNAVAILABLE) {
        partial.keep();
      }
      throw e;
    }
    boolean right = file.matches(partial.path());
    if (!right) {
      Files.delete(partial.path());
    }
    return right;
  }

  private void requireRoom(Path path, long bytes) throws IOException {
    long free = path.toFile().getUsableSpace();
    boolean known = path.toFile().getTotalSpace() > 0;
    if (known && bytes > free) {
      throw new IOException(
          String.format(
              Locale.ROOT,
              "the disk is full: %s needs %,d bytes but %,d are free",
              file.name(),
              bytes,
              free));
    }
  }

  private void transfer(FileChannel out) throws IOException, HubException {
    long furthest = out.size();
    for (int attempt = 1, fruitless = 0; out.size() != file.size(); attempt++) {
      try (Response response = repository.open(file, out.size())) {
        receive(response.body(), out, response.status() == 206 ? out.size() : 0);
        return;
      } catch (UncheckedIOException disk) {
        throw disk.getCause();
      } catch (IOException network) {
        fruitless = out.size() > furthest ? 0 : fruitless + 1;
        furthest = Math.max(furthest, out.size());
        if (attempt == MOST_ATTEMPTS || !worthRetrying(network, fruitless)) {
          throw HubException.unavailable(
              String.format(
                  Locale.ROOT,
                  "the download of %s was cut after %,d bytes (%s). Run the command again to resume it",
                  file.name(),
                  out.size(),
                  OneLine.of(network)));
        }
      }
    }
  }

  private boolean worthRetrying(IOException failure, int fruitless) {
    return fruitless == 0
        || (fruitless < MOST_FRUITLESS_ATTEMPTS
            && !(failure instanceof SocketTimeoutException)
            && backoff.await(Duration.ofSeconds(fruitless)));
  }

  private void receive(InputStream in, FileChannel out, long offset)
      throws IOException, HubException {
    long most = file.size() == RemoteFile.UNKNOWN_SIZE ? MOST_BYTES_OF_UNKNOWN_SIZE : file.size();
    out.truncate(offset).position(offset);
    byte[] buffer = new byte[BUFFER_BYTES];
    long done = offset;
    for (int count = 0; count >= 0; count = in.read(buffer)) {
      done += count;
      if (done > most) {
        throw damaged("has more than " + most + " bytes");
      }
      write(out, ByteBuffer.wrap(buffer, 0, count));
      progress.at(file.name(), done, Math.max(done, file.size()));
    }
    if (done < file.size()) {
      throw new EOFException("the connection was closed");
    }
  }

  /** Fails unchecked, so that a full disk is not retried like a lost connection. */
  private static void write(FileChannel out, ByteBuffer bytes) {
    try {
      while (bytes.hasRemaining()) {
        out.write(bytes);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private HubException damaged(String how) {
    return HubException.invalid(
        ("the download of %s %s and was discarded. Try again;"
                + " if it recurs, check the proxy or mirror")
            .formatted(file.name(), how));
  }
}
