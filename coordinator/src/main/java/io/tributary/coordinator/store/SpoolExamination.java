package io.tributary.coordinator.store;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.SpoolCipher;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.UploadRow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that every committed update is still what its receipt says, after a restart and before it
 * is aggregated.
 */
@NullMarked
final class SpoolExamination {
  private static final Logger LOG = LoggerFactory.getLogger(SpoolExamination.class);

  /** Damaged updates that one message names. */
  private static final int MOST_NAMED = 8;

  /** A file is read back in pieces that stay in the processor's cache. */
  private static final int PIECE_BYTES = 128 << 10;

  private static final ThreadLocal<ByteBuffer> PIECES =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(PIECE_BYTES));

  /**
   * A committed update that cannot be folded.
   *
   * @param row of it
   * @param what is wrong, for people
   */
  record Damage(UploadRow row, String what) {
    /** In one line, for the log and for {@link #refusal}. */
    @Override
    public String toString() {
      return "site %s, round %d: %s".formatted(row.site(), row.round(), what);
    }
  }

  private final JobRow job;
  private final Ledger ledger;
  private final UploadReceipts receipts;
  private final SpoolDirectory directory;
  private final RoundKeys keys;
  private final Executor pool;
  private final SerialExecutor housekeeping;

  private volatile Optional<List<Damage>> examined = Optional.empty();

  SpoolExamination(
      JobRow job,
      Ledger ledger,
      UploadReceipts receipts,
      SpoolDirectory directory,
      RoundKeys keys,
      Executor pool,
      SerialExecutor housekeeping) {
    this.job = job;
    this.ledger = ledger;
    this.receipts = receipts;
    this.directory = directory;
    this.keys = keys;
    this.pool = pool;
    this.housekeeping = housekeeping;
  }

  /** See {@link SpoolUploadStore#examine}. */
  CompletableFuture<Void> examine(boolean discarding) {
    return damages(receipts.committed(), !discarding)
        .thenAccept(damages -> {
          if (!discarding) {
            requireNone(damages);
          }
          examined = Optional.of(damages);
        });
  }

  /** See {@link SpoolUploadStore#discardDamaged}. */
  CompletableFuture<List<SiteName>> discardDamaged() {
    int round = receipts.openRound();
    return damages(receipts.committed(), false)
        .thenApply(damages -> {
          List<SiteName> sites = new ArrayList<>();
          for (Damage damage : damages) {
            SiteName site = damage.row().site();
            LOG.warn(
                "job={} an accepted update is discarded, its site is asked again: {}",
                job.name(),
                damage);
            ledger.discardUpload(
                job.runId(),
                round,
                site,
                "the accepted update was damaged on the coordinator's disk and its operator"
                    + " discarded it");
            sites.add(site);
          }
          return sites;
        });
  }

  /** Fails if one of these updates is damaged, or its key cannot be read. */
  CompletableFuture<Void> requireSound(List<UploadRow> committed) {
    return damages(committed, true).thenAccept(this::requireNone);
  }

  /**
   * Fails if an update of the open round is damaged. A file that has its known checksum is not
   * hashed.
   */
  CompletableFuture<Void> verify(Function<UploadRow, OptionalLong> checksums) {
    return check(receipts.committed(), row -> isAsItCame(row, checksums.apply(row)))
        .thenAccept(this::requireNone);
  }

  /**
   * Whether a file has the checksum that its chunks had when they matched their digests. That finds
   * a flipped bit at a small part of the price of SHA-256. False also where it is not known.
   */
  private boolean isAsItCame(UploadRow row, OptionalLong expected) {
    if (expected.isEmpty()) {
      return false;
    }
    Path file = directory.file(row.round(), row.attempt(), row.site());
    ByteBuffer piece = PIECES.get();
    try (FileChannel channel = FileChannel.open(file)) {
      SpoolCipher cipher =
          keys.forReading(row.round(), row.attempt(), row.site(), Digest.fromHex(row.digest()));
      long sum = 0;
      for (long chunk = 0; chunk < row.totalBytes(); chunk += row.chunkBytes()) {
        long end = Math.min(row.totalBytes(), chunk + row.chunkBytes());
        CRC32C crc = new CRC32C();
        for (long at = chunk; at < end; at += PIECE_BYTES) {
          piece.clear().limit((int) Math.min(PIECE_BYTES, end - at));
          DurableFiles.readFully(channel, at, piece, file);
          cipher.apply(at, piece.flip());
          crc.update(piece);
        }
        sum += SpoolUpload.checksum(chunk, crc);
      }
      return channel.size() == row.totalBytes() && sum == expected.getAsLong();
    } catch (IOException | UserErrorException e) {
      return false; // hashing it says what is wrong
    }
  }

  private void requireNone(List<Damage> damages) {
    if (!damages.isEmpty()) {
      throw refusal(damages);
    }
  }

  /** Of these updates, after the keys: without them every update would look damaged. */
  private CompletableFuture<List<Damage>> damages(List<UploadRow> committed, boolean keysNeeded) {
    if (examined.isPresent()) {
      return CompletableFuture.completedFuture(
          examined.get().stream().filter(damage -> committed.contains(damage.row())).toList());
    }
    return housekeeping
        .perform(() -> {
          SortedSet<Integer> rounds = new TreeSet<>(keys.rounds().tailSet(receipts.openRound()));
          if (keysNeeded) {
            committed.forEach(row -> rounds.add(row.round()));
          }
          for (int round : rounds) {
            keys.requireReadable(round);
          }
        })
        .thenCompose(nothing -> check(committed, row -> false));
  }

  /**
   * Hashes each row's file; completes with those that are damaged, in the order of the rows.
   *
   * @param sound tells which files need no hashing
   */
  private CompletableFuture<List<Damage>> check(List<UploadRow> rows, Predicate<UploadRow> sound) {
    List<CompletableFuture<Optional<Damage>>> checks = new ArrayList<>();
    for (UploadRow row : rows) {
      checks.add(
          CompletableFuture.supplyAsync(
              () -> sound.test(row) ? Optional.<Damage>empty() : checkOne(row), pool));
    }
    return CompletableFuture.allOf(checks.toArray(CompletableFuture[]::new))
        .thenApply(nothing -> checks.stream().flatMap(check -> check.join().stream()).toList());
  }

  private Optional<Damage> checkOne(UploadRow row) {
    Path file = directory.file(row.round(), row.attempt(), row.site());
    try {
      if (!Files.exists(file)) {
        return damage(row, file, "is missing");
      }
      if (Files.size(file) != row.totalBytes()) {
        return damage(row, file, "has " + Files.size(file) + " bytes but had " + row.totalBytes());
      }
      Digest expected = Digest.fromHex(row.digest());
      SpoolCipher cipher = keys.forReading(row.round(), row.attempt(), row.site(), expected);
      Digest actual = Manifest.of(file, row.chunkBytes(), cipher).digest();
      return actual.equals(expected)
          ? Optional.empty()
          : damage(row, file, "has digest " + actual + " but its receipt says " + expected);
    } catch (UserErrorException e) {
      return damage(row, file, "cannot be deciphered: " + e.getMessage());
    } catch (IOException e) {
      return damage(row, file, "cannot be read (" + OneLine.of(e) + ")");
    }
  }

  private static Optional<Damage> damage(UploadRow row, Path file, String what) {
    return Optional.of(new Damage(row, file + " " + what));
  }

  /** Says what is damaged and what is safe. */
  private UserErrorException refusal(List<Damage> damages) {
    String named =
        damages.stream().limit(MOST_NAMED).map(Damage::toString).collect(Collectors.joining("; "));
    int more = damages.size() - MOST_NAMED;
    return new UserErrorException(
        Kind.REFUSED,
        "job "
            + job.name()
            + " cannot go on: updates that were accepted are damaged ("
            + named
            + (more > 0 ? "; and " + more + " more" : "")
            + "). Nothing was deleted. Put the file back from a backup and start again, or start"
            + " with --discard-damaged-updates: then the site is asked to train again and the log"
            + " says why"
            + (job.spec().masksUpdates()
                ? ". BUT this job uses secure aggregation: if its round has closed, discarding fails the job"
                : ""));
  }
}
