package io.tributary.coordinator.store;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.model.BaseModel;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.wire.TaskId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a home knows of its models' histories beyond the ledger. Deleting a job deletes none of it.
 *
 * <pre>
 * histories/RUN.json      of the model that a job started from
 *          /DIGEST.json   of a base model as its submitter knew it
 *          /RUN.released  how many rounds of a private job count as spent after a restore
 * </pre>
 */
@NullMarked
public final class StoredHistories {
  public static final String DIRECTORY = "histories";
  public static final String DIGEST = "[0-9a-f]{64}";

  private final Path directory;

  public StoredHistories(Path home) {
    this.directory = home.resolve(DIRECTORY);
  }

  public Optional<ModelHistory> startOf(String runId) {
    return HistoryFile.read(directory.resolve(runId + ".json")).map(HistoryFile::history);
  }

  public void keepStart(String runId, ModelHistory start) {
    write(runId + ".json", new HistoryFile(null, start).bytes());
  }

  public Optional<ModelHistory> ofBase(BaseModel base) {
    return ofBase(base.digest());
  }

  /** The same by a digest of the form {@link #DIGEST}. */
  public Optional<ModelHistory> ofBase(String digest) {
    return HistoryFile.read(directory.resolve(digest + ".json")).map(HistoryFile::history);
  }

  public void keepOfBase(HistoryFile file) {
    if (file.weights() == null || !file.weights().matches(DIGEST)) {
      throw UserErrorException.usage(
          "weights must be the 64 hexadecimal digits of the base model's SHA-256");
    }
    String name = file.weights() + ".json";
    if (HistoryFile.read(directory.resolve(name))
        .map(HistoryFile::history)
        .filter(file.history()::saysLessThan)
        .isEmpty()) {
      write(name, file.bytes());
    }
  }

  /** Empty unless a restore of this home has stopped that private run. */
  public Optional<Integer> releasedRounds(@Nullable String runId) {
    if (runId == null || !TaskId.isRunId(runId)) { // an imported history may name anything
      return Optional.empty();
    }
    Path file = directory.resolve(runId + ".released");
    try {
      return Files.exists(file)
          ? Optional.of(Integer.parseInt(Files.readString(file).strip()))
          : Optional.empty();
    } catch (IOException | NumberFormatException e) {
      throw failed(file, e);
    }
  }

  public void keepReleasedRounds(String runId, int rounds) {
    write(runId + ".released", Integer.toString(rounds).getBytes(StandardCharsets.US_ASCII));
  }

  private void write(String name, byte[] content) {
    try {
      DurableFiles.createOwnerOnlyDirectories(directory);
      DurableFiles.writeOwnerOnly(directory.resolve(name), content);
    } catch (IOException e) {
      throw failed(directory.resolve(name), e);
    }
  }

  static UserErrorException failed(Path file, Exception cause) {
    return UserErrorException.failed(
        "%s cannot be used (%s): check its permissions and its disk"
            .formatted(file, OneLine.of(cause)),
        cause);
  }
}
