package io.tributary.common.stated;

import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.NewModelDirectory;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.system.UserCache;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The models that {@code model.from} continues, as {@code starts/DIGEST} in the user's cache. A
 * resolved job names only the digest, and another process may submit it.
 */
@NullMarked
public final class CachedStarts {
  private CachedStarts() {}

  private static Path directory(String digest) {
    return UserCache.directory().resolve("starts").resolve(digest);
  }

  /** Keeps a model with its history, and returns its digest. */
  public static synchronized String keep(ModelDirectory model, ModelHistory history)
      throws IOException {
    String digest = model.description().digest();
    Path kept = directory(digest);
    DurableFiles.createOwnerOnlyDirectories(kept.getParent());
    try {
      if (Files.notExists(kept)) {
        var unused = NewModelDirectory.keep(kept, model);
      }
    } catch (FileAlreadyExistsException e) {
      // Another process has kept it meanwhile.
    }
    new ModelDirectory(kept).describe(model.description());
    new HistoryFile(digest, history).writeInto(kept);
    return digest;
  }

  public static Optional<ModelDirectory> find(JobSpec job) {
    return Optional.ofNullable(job.model().initialWeights())
        .filter(digest -> new ModelDirectory(directory(digest)).describes(digest))
        .map(digest -> new ModelDirectory(directory(digest)));
  }

  /** Looks for a job's initial weights among the models in a directory, and then in the cache. */
  public static Optional<Path> find(JobSpec job, Path models) throws IOException {
    String digest = job.model().initialWeights();
    try (Stream<Path> all =
        digest != null && Files.isDirectory(models) ? Files.list(models) : Stream.empty()) {
      return all.filter(path -> new ModelDirectory(path).describes(digest))
          .findAny()
          .or(() -> find(job).map(ModelDirectory::path));
    }
  }
}
