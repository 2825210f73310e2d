package io.tributary.coordinator.store;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.SpoolCipher;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.UploadRow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The accepted updates in a job's directory, for whoever copies them. */
@NullMarked
public final class StoredUpdates {
  private final RoundKeys keys;
  private final SpoolDirectory spool;

  public StoredUpdates(
      JobDirectory directory, JobRow job, Ledger ledger, SpoolEncryption encryption) {
    this.keys = new RoundKeys(directory.keys(), job.runId(), encryption);
    this.spool = new SpoolDirectory(job, ledger, keys, directory.spool(), Optional.empty());
  }

  public Path file(UploadRow update) {
    return spool.file(update.round(), update.attempt(), update.site());
  }

  public Path key(int round) {
    return keys.file(round);
  }

  /** Whether the update is there, can be decrypted, and has the digest of its receipt. */
  public boolean isSound(UploadRow update) {
    Digest expected = Digest.fromHex(update.digest());
    try {
      SpoolCipher cipher =
          keys.forReading(update.round(), update.attempt(), update.site(), expected);
      return Files.size(file(update)) == update.totalBytes()
          && Manifest.of(file(update), update.chunkBytes(), cipher).digest().equals(expected);
    } catch (IOException | UserErrorException e) {
      return false;
    }
  }
}
