package io.tributary.coordinator.store;

import io.tributary.common.algorithm.UpdateReader;
import io.tributary.common.algorithm.UpdateSource;
import io.tributary.common.store.AtomicRename;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.SpoolCipher;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.UploadRow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of a job's updates, {@code ROUND.ATTEMPT/SITE.part}, and their erasure.
 *
 * <p>The ledger decides what becomes of a file, so that doing it again after a crash does the same.
 * What still counts stays, what was aggregated is kept if replay is wanted, and the rest is
 * deleted.
 */
@NullMarked
final class SpoolDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(SpoolDirectory.class);

  private static final String SUFFIX = ".part";

  private static final Pattern ATTEMPT = Pattern.compile("([0-9]{1,9})\\.([0-9]{1,9})");

  private final JobRow job;
  private final Ledger ledger;
  private final RoundKeys keys;
  private final Path spoolDirectory;
  private final Optional<Path> keptDirectory;

  private @Nullable Path
      prepared; // durable, and there unless another program deleted it; guarded by this

  SpoolDirectory(
      JobRow job,
      Ledger ledger,
      RoundKeys keys,
      Path spoolDirectory,
      Optional<Path> keptDirectory) {
    this.job = job;
    this.ledger = ledger;
    this.keys = keys;
    this.spoolDirectory = spoolDirectory;
    this.keptDirectory = keptDirectory;
  }

  private Path attemptDirectory(int round, int attempt) {
    return spoolDirectory.resolve(round + "." + attempt);
  }

  Path file(int round, int attempt, SiteName site) {
    return attemptDirectory(round, attempt).resolve(site + SUFFIX);
  }

  /** Where a folded update stands for replay. */
  static Path keptFile(Path kept, int round, SiteName site) {
    return keptRound(kept, round).resolve(site + SUFFIX);
  }

  static Path keptRound(Path kept, int round) {
    return kept.resolve(Integer.toString(round));
  }

  /**
   * Makes room for an attempt's spools, durably also if whoever made it was killed then. The disk
   * is asked once an attempt, not by each of its sites.
   */
  synchronized void prepare(int round, int attempt) throws IOException {
    Path directory = attemptDirectory(round, attempt);
    if (!directory.equals(prepared) || !Files.isDirectory(directory)) {
      DurableFiles.createOwnerOnlyDirectories(directory);
      prepared = directory;
    }
  }

  /** Deletes or keeps one file, as its row says. Harmless when there is none. */
  void release(int round, int attempt, SiteName site) throws IOException {
    Path file = file(round, attempt, site);
    boolean unusedReleased = release(file, round, attempt, site);
    Path directory = attemptDirectory(round, attempt);
    if (Files.isDirectory(directory)) {
      DurableFiles.syncDirectory(directory);
    }
    deleteIfEmpty(directory);
  }

  /** Whoever calls it makes the directory durable afterwards: once for all files of it. */
  private boolean release(Path file, int round, int attempt, SiteName site) throws IOException {
    Optional<UploadRow> row =
        ledger.upload(job.runId(), round, site).filter(upload -> upload.attempt() == attempt);
    UploadRow.State state = row.map(UploadRow::state).orElse(UploadRow.State.LATE);
    if (state == UploadRow.State.COMMITTED) {
      LOG.warn("{} stays: the ledger still counts on it", file);
      return false;
    }
    if (state == UploadRow.State.FOLDED && keptDirectory.isPresent()) {
      keep(file, round, site);
    } else {
      boolean unusedExisted = Files.deleteIfExists(file);
    }
    return true;
  }

  private void keep(Path file, int round, SiteName site) throws IOException {
    Path target = keptFile(keptDirectory.get(), round, site);
    DurableFiles.createOwnerOnlyDirectories(target.getParent());
    DurableFiles.syncDirectory(keptDirectory.get());
    DurableFiles.syncDirectory(keptDirectory.get().toAbsolutePath().getParent());
    try {
      AtomicRename.move(file, target);
    } catch (NoSuchFileException e) {
      return; // kept before a crash
    }
    DurableFiles.syncDirectory(target.getParent());
    DurableFiles.syncDirectory(file.getParent());
  }

  /** Releases every file of a round, and destroys (or keeps) its key. */
  void endRound(int round) throws IOException {
    boolean allReleased = true;
    for (Path directory : attempts()) {
      Matcher name = ATTEMPT.matcher(directory.getFileName().toString());
      if (name.matches() && Integer.parseInt(name.group(1)) == round) {
        allReleased &= releaseAll(directory, round, Integer.parseInt(name.group(2)));
        DurableFiles.syncDirectory(directory);
        deleteIfEmpty(directory);
      }
    }
    if (!allReleased) {
      return;
    }
    if (keptDirectory.isPresent() && Files.isDirectory(keptRound(keptDirectory.get(), round))) {
      keys.keep(round, keptRound(keptDirectory.get(), round));
      // Whoever moved something there may have been killed before it was durable.
      DurableFiles.syncDirectory(keptRound(keptDirectory.get(), round));
    } else {
      keys.destroy(round);
    }
  }

  private boolean releaseAll(Path directory, int round, int attempt) throws IOException {
    boolean allReleased = true;
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        String name = file.getFileName().toString();
        if (name.endsWith(SUFFIX)) { // anything else is none of ours
          SiteName site = new SiteName(name.substring(0, name.length() - SUFFIX.length()));
          allReleased &= release(file, round, attempt, site);
        }
      }
    }
    return allReleased;
  }

  /** Rounds of which there is a spool or a key. */
  SortedSet<Integer> rounds() throws IOException {
    SortedSet<Integer> rounds = new TreeSet<>(keys.rounds());
    rounds.addAll(keys.unnamedRounds());
    for (Path directory : attempts()) {
      Matcher name = ATTEMPT.matcher(directory.getFileName().toString());
      if (name.matches()) {
        rounds.add(Integer.parseInt(name.group(1)));
      }
    }
    return rounds;
  }

  private List<Path> attempts() throws IOException {
    try (Stream<Path> directories = Files.list(spoolDirectory)) {
      return directories.filter(Files::isDirectory).toList();
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }

  private synchronized void deleteIfEmpty(Path directory) throws IOException {
    try {
      if (Files.deleteIfExists(directory)) {
        prepared = null; // whoever makes it again makes it durable again
        DurableFiles.syncDirectory(spoolDirectory);
      }
    } catch (DirectoryNotEmptyException e) {
      LOG.debug("{} has other updates", directory);
    }
  }

  /** Reads an update's content through its cipher. */
  static UpdateReader reader(Path file, SpoolCipher cipher) throws IOException {
    UpdateReader enciphered = UpdateSource.file(file).open();
    return new UpdateReader() {
      @Override
      public void read(long offsetBytes, ByteBuffer into) throws IOException {
        int start = into.position();
        enciphered.read(offsetBytes, into);
        cipher.apply(offsetBytes, into.duplicate().flip().position(start));
      }

      @Override
      public void close() throws IOException {
        enciphered.close();
      }
    };
  }
}
