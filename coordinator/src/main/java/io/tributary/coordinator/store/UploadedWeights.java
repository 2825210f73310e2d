package io.tributary.coordinator.store;

import io.tributary.common.config.Checks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.NewTarget;
import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The initial weights that operators upload. Pieces gather in {@code imported/DIGEST.part}, and
 * become one of the {@link ImportedModels} once they have the size and the digest that a job
 * states.
 */
public final class UploadedWeights {
  private static final long MAX_BYTES = (long) Integer.MAX_VALUE * Float.BYTES;
  private static final int NAMED_DIGITS = 24;

  private final Path imported;

  /** Those of a home; it need not have any. */
  public UploadedWeights(Path home) {
    this.imported = home.resolve("imported");
  }

  /**
   * Takes the next piece, in Base64. One for another place changes nothing: the answer names the
   * right one.
   */
  public synchronized HomeBases.Upload append(String digest, long offset, byte[] base64) {
    byte[] piece;
    try {
      Checks.digest("the upload's name", digest, "the SHA-256 of the weights");
      piece = Base64.getDecoder().decode(base64);
    } catch (IllegalArgumentException e) {
      throw new UserErrorException(
          UserErrorException.Kind.USAGE,
          "this is no piece of initial weights: " + e.getMessage(),
          e);
    }
    try {
      Files.createDirectories(imported);
      return HomeBases.Upload.append(part(digest), offset, piece, MAX_BYTES);
    } catch (IOException e) {
      throw cannotKeep(e);
    }
  }

  /** Says where the upload for a job goes on, and completes one whose bytes are all here. */
  public synchronized HomeBases.Upload settle(JobSpec job) {
    String digest = job.model().initialWeights();
    ExternalConfig network = job.model().external();
    if (digest == null || network == null) {
      throw UserErrorException.usage(
          "initial weights are uploaded for a job with model.external and model.initial-weights: set both");
    }
    return settle(ModelDescription.of(job.name(), 0, digest, network), Optional.empty());
  }

  /** The same for a trained model that a job is to continue. */
  public synchronized HomeBases.Upload settle(
      ModelDescription description, Optional<ModelHistory> history) {
    String digest = description.digest();
    Path directory = directory(description.external(), digest);
    int values = description.config().layout().parameterCount();
    long bytes = (long) values * Float.BYTES;
    if (new ModelDirectory(directory).describes(digest)) {
      return new HomeBases.Upload(bytes, true);
    }
    try {
      long had = Files.exists(part(digest)) ? Files.size(part(digest)) : 0;
      if (had < bytes) {
        return new HomeBases.Upload(had, false);
      }
      DurableFiles.syncDirectory(imported.toAbsolutePath().getParent());
      NewTarget.directory(
          directory,
          unfinished -> {
            ModelDirectory model = new ModelDirectory(unfinished);
            Path unsealed = Files.move(part(digest), model.unsealedFile("new"));
            if (!model.seal(unsealed, values).equals(digest)) {
              throw new IOException("their SHA-256 is not " + digest);
            }
            if (history.isPresent()) {
              new HistoryFile(digest, history.get()).writeInto(unfinished);
            }
            model.describe(description);
          });
      return new HomeBases.Upload(bytes, true);
    } catch (IOException e) {
      throw cannotKeep(e);
    }
  }

  /**
   * Where a job's upload is, or would be. The digest alone will not do: many networks start from
   * zeros.
   */
  Path directory(JobSpec job) {
    return directory(job.model().external(), Objects.toString(job.model().initialWeights(), ""));
  }

  private Path directory(@Nullable ExternalConfig network, String digest) {
    List<Object> identity =
        network == null ? List.of(digest) : List.of(network.program(), network.tensors(), digest);
    return imported.resolve(
        "uploaded-"
            + Sha256.hex(ConfigReader.toCanonicalJson(identity)).substring(0, NAMED_DIGITS));
  }

  private Path part(String digest) {
    return imported.resolve(digest + ".part");
  }

  private UserErrorException cannotKeep(IOException cause) {
    return UserErrorException.failed(
        "the coordinator cannot keep the initial weights in %s (%s): mend that, and submit the job again"
            .formatted(imported, OneLine.of(cause)),
        cause);
  }
}
