package io.tributary.client.home;

import io.tributary.common.audit.Audit;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/**
 * What a site asks a person about a near repeat: one sentence on what could show. An approval is of
 * that sentence in that job, so the same job is asked about again when something else could show.
 * The client and the steward's commands meet in {@code jobs/DIGEST.SUFFIX}.
 */
@NullMarked
public final class RepeatQuestions {
  /** The approved sentences, a line each. */
  private static final String APPROVED = ".approved";

  /** What an open question means for its job. */
  public enum Kind {
    /** The site does nothing for the job meanwhile. */
    REPEAT(".repeat"),
    /** A solve waits for a lost site, and goes on by itself if that is back. */
    LOST_SITE(".lost");

    private final String suffix;

    Kind(String suffix) {
      this.suffix = suffix;
    }
  }

  private final Path directory;
  private final Audit audit;

  public RepeatQuestions(Path home, Audit audit) {
    this.directory = home.resolve("jobs");
    this.audit = audit;
  }

  /** The same for a lost site and for the total without it, so that one approval covers both. */
  public static String aboutSites(Collection<String> sites) {
    return "two totals of the same records would differ only by %s, and so show the sums of %s"
        .formatted(
            String.join(" and ", new TreeSet<>(sites)),
            sites.size() == 1 ? "that site" : "those sites");
  }

  /** Asks, and calls a person, unless the sentence is approved. Returns whether it is. */
  public boolean ask(String digest, String job, Kind kind, String sentence) {
    if (read(digest + APPROVED).orElse("").lines().anyMatch(sentence::equals)) {
      return true;
    }
    if (!open(digest, kind).equals(Optional.of(sentence))) {
      // Whoever has read the job before has not seen this.
      delete(digest + ".read");
      write(digest + kind.suffix, sentence);
      String message =
          "Job %s waits for this site's approval, because %s. To go on: tributary client approve %1$s --config FILE"
              .formatted(job, sentence);
      LoggerFactory.getLogger(RepeatQuestions.class).warn("{}", message);
      audit.note("site", "near-repeat", "name", job, "job", digest, "reason", sentence);
      audit.event("waits", job, message);
    }
    return false;
  }

  public Optional<String> open(String digest, Kind kind) {
    return read(digest + kind.suffix);
  }

  /** Returns the question that an approval would answer now. */
  public Optional<String> open(String digest) {
    return open(digest, Kind.REPEAT).or(() -> open(digest, Kind.LOST_SITE));
  }

  public void withdraw(String digest, Kind kind) {
    delete(digest + kind.suffix);
  }

  /** Approves the sentence that a person was shown, and no later one. */
  public void approve(String digest, String sentence) {
    write(digest + APPROVED, read(digest + APPROVED).orElse("") + sentence + "\n");
    for (Kind kind : Kind.values()) {
      if (open(digest, kind).equals(Optional.of(sentence))) {
        withdraw(digest, kind);
      }
    }
  }

  private Optional<String> read(String name) {
    Path file = directory.resolve(name);
    try {
      return Optional.of(
          new String(
              BoundedFile.read(file, ConfigReader.MAX_CONFIG_BYTES), StandardCharsets.UTF_8));
    } catch (IOException e) {
      return Optional.empty(); // it approves nothing, and the gate asks again
    }
  }

  private void write(String name, String text) {
    try {
      DurableFiles.createOwnerOnlyDirectories(directory);
      DurableFiles.writeOwnerOnly(directory.resolve(name), text.getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw unusable(e);
    }
  }

  private void delete(String name) {
    try {
      if (Files.exists(directory.resolve(name))) {
        Files.deleteIfExists(directory.resolve(name));
      }
    } catch (IOException e) {
      throw unusable(e);
    }
  }

  private UserErrorException unusable(IOException cause) {
    LoggerFactory.getLogger(RepeatQuestions.class).error("{}: {}", directory, OneLine.of(cause));
    return UserErrorException.failed(
        "jobs/ in this site's state directory cannot be written", cause);
  }
}
