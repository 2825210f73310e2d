package io.tributary.cli.demo;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.store.Sha256;
import io.tributary.common.time.Durations;
import io.tributary.training.hub.Web;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

/**
 * Files that a demo needs and does not bring: downloaded, or fetched by a command, checked by their
 * SHA-256, and kept for the next time.
 */
public final class FetchedFiles {
  private static final long LONGEST_FETCH_SECONDS = 600;
  private static final int MAX_QUOTED_CHARACTERS = 600;
  private static final int MOST_DOWNLOADED_BYTES = 64 << 20;
  private static final Duration LONGEST_SILENCE = Duration.ofSeconds(10);

  private final Path cache;

  /** Keeps files in the user's cache directory. */
  public static FetchedFiles ofUser() {
    String base = System.getenv("XDG_CACHE_HOME");
    Path directory =
        base == null || base.isBlank()
            ? Path.of(System.getProperty("user.home"), ".cache")
            : Path.of(base);
    return new FetchedFiles(directory.resolve("tributary"));
  }

  FetchedFiles(Path cache) {
    this.cache = cache;
  }

  /**
   * A file to fetch.
   *
   * @param what it is, for the user
   * @param name of the file that the command makes in the directory that it runs in
   * @param sha256 64 hexadecimal digits; if the name ends in .gz, of what is packed in it
   * @param command its words; empty for a download
   * @param address of a download; null for a command
   * @param instead what the user can do without it
   */
  public record Wanted(
      String what, String name, String sha256, List<String> command, URI address, String instead) {
    /** A file that a command makes. */
    public Wanted(String what, String name, String sha256, List<String> command, String instead) {
      this(what, name, sha256, command, null, instead);
    }

    /** A file to download. */
    public Wanted(String what, String name, String sha256, URI address, String instead) {
      this(what, name, sha256, List.of(), address, instead);
    }

    /** The file in a directory of the user's, if it is the right one. */
    public Path in(Path directory) throws IOException {
      Path file = directory.resolve(name);
      if (!Files.isRegularFile(file) || !FetchedFiles.sha256(file).equals(sha256)) {
        throw UserErrorException.usage(
            "%s is missing, or has not the SHA-256 %s. %s".formatted(file, sha256, instead));
      }
      return file;
    }
  }

  /**
   * The file, fetched if it is not here yet.
   *
   * @throws UserErrorException saying why it cannot be had and what to do
   */
  public Path get(Wanted wanted) throws IOException, InterruptedException {
    Path file = cache.resolve(wanted.name());
    if (Files.isRegularFile(file) && sha256(file).equals(wanted.sha256())) {
      return file;
    }
    Files.createDirectories(cache);
    try (ScratchDirectory fresh = ScratchDirectory.in(cache, "fetch")) {
      Path fetched = fresh.path().resolve(wanted.name());
      if (wanted.address() == null) {
        run(wanted, fresh.path());
      } else {
        Files.write(fetched, download(wanted));
      }
      if (!Files.isRegularFile(fetched)) {
        throw failed(wanted, "it made no file " + wanted.name());
      }
      String sha256 = sha256(fetched);
      if (!sha256.equals(wanted.sha256())) {
        throw failed(
            wanted, "what came has the SHA-256 " + sha256 + " but must have " + wanted.sha256());
      }
      Files.move(
          fetched, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
      return file;
    }
  }

  private static byte[] download(Wanted wanted) {
    try {
      return new Web(System.getenv())
          .read(wanted.address(), MOST_DOWNLOADED_BYTES, LONGEST_SILENCE);
    } catch (IOException e) {
      throw failed(wanted, OneLine.of(e));
    }
  }

  private static void run(Wanted wanted, Path directory) throws IOException, InterruptedException {
    Path log = directory.resolve(".log");
    Process process;
    try {
      process =
          new ProcessBuilder(wanted.command())
              .directory(directory.toFile())
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start();
    } catch (IOException e) {
      throw failed(wanted, wanted.command().get(0) + " is not installed");
    }
    try {
      process.getOutputStream().close();
      if (!process.waitFor(LONGEST_FETCH_SECONDS, TimeUnit.SECONDS)) {
        throw failed(wanted, "it took more than " + Durations.ofSeconds(LONGEST_FETCH_SECONDS));
      }
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
    if (process.exitValue() != 0) {
      String said = new String(Files.readAllBytes(log), StandardCharsets.UTF_8).strip();
      throw failed(wanted, said.substring(Math.max(0, said.length() - MAX_QUOTED_CHARACTERS)));
    }
  }

  private static UserErrorException failed(Wanted wanted, String why) {
    String how =
        wanted.address() == null
            ? "by '" + String.join(" ", wanted.command()) + "'"
            : "from " + wanted.address();
    return new UserErrorException(
        UserErrorException.Kind.FAILED,
        "%s cannot be fetched %s: %s\n%s".formatted(wanted.what(), how, why, wanted.instead()));
  }

  private static String sha256(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return Sha256.hex(file.toString().endsWith(".gz") ? new GZIPInputStream(in) : in);
    } catch (ZipException | EOFException e) {
      return "of a damaged archive";
    }
  }
}
