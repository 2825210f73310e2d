package io.tributary.common.history;

import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Sha256;
import io.tributary.common.system.UserCache;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** Finds the history of a model directory, of an export, and of a base model. */
public final class Histories {
  private static final String IMPORTED = "imported from ";

  /** By name, length and time of the files: a simulation resolves its job several times. */
  private static final Map<List<String>, String> EXPORT_DIGESTS = new ConcurrentHashMap<>();

  private Histories() {}

  /** Returns the history of one of our own models, which says so if it was not recorded. */
  public static ModelHistory of(ModelDirectory model) {
    return of(model.path(), model.description());
  }

  /** The same for a caller that has read the description, which a running job replaces. */
  public static ModelHistory of(Path directory, ModelDescription model) {
    HistoryFile file = HistoryFile.read(directory.resolve(HistoryFile.NAME)).orElse(null);
    if (file == null) {
      return unrecorded(model);
    }
    ModelHistory history = file.history();
    if (model.digest().equals(file.weights())) {
      return history;
    }
    // A running job publishes checkpoints without writing its history each time.
    return history
        .lastJob()
        .filter(last -> last.name().equals(model.run()))
        .map(last ->
            history.withEachJob(job ->
                job.equals(last)
                    ? Kinds.with(job.at(model.round(), null, null), "classes", null)
                        .withThreshold(null)
                    : job))
        .orElseGet(() -> file.weights() == null ? history : history.changedOutside());
  }

  private static ModelHistory unrecorded(ModelDescription model) {
    BaseModel base = model.config().base();
    if (model.round() == 0 && model.run().startsWith(IMPORTED)) {
      return ModelHistory.of(
          base == null
              ? new Origin(Origin.Kind.OUTSIDE, model.run().substring(IMPORTED.length()), null)
              : Origin.of(base));
    } else if (model.round() == 0 && model.external() != null) {
      return ModelHistory.of(Origin.SUPPLIED);
    }
    return ModelHistory.of(
            base == null ? Origin.UNKNOWN : Origin.of(base).atBest(Origin.Kind.UNKNOWN))
        .then(
            new TrainingJob(
                model.run(),
                null,
                false,
                model.round(),
                null,
                TrainingJob.Noise.UNKNOWN,
                null,
                false,
                null,
                null,
                null,
                null,
                null,
                null));
  }

  /** Returns the history of a Hugging Face directory or an adapter, if we have exported it. */
  public static Optional<ModelHistory> ofExport(Path directory) {
    return HistoryFile.read(directory.resolve(HistoryFile.NAME))
        .or(() -> EmbeddedHistory.read(directory.resolve("base_config.json")))
        .or(() -> EmbeddedHistory.read(directory.resolve("config.json")))
        .map(file ->
            digestOfExport(directory).equals(file.weights())
                ? file.history()
                : file.history().changedOutside());
  }

  /** Returns one digest of all weights, by which we notice that they were trained further. */
  public static String digestOfExport(Path directory) {
    try (Stream<Path> all = Files.walk(directory.toRealPath(), 2)) {
      Path root = directory.toRealPath();
      List<Path> files =
          all.filter(file -> file.toString().endsWith(".safetensors"))
              .filter(
                  file -> root.equals(file.getParent()) || file.startsWith(root.resolve("2_Dense")))
              .sorted()
              .toList();
      List<String> stamps = new ArrayList<>();
      for (Path file : files) {
        stamps.add(file + " " + Files.size(file) + " " + Files.getLastModifiedTime(file));
      }
      String digest = EXPORT_DIGESTS.get(stamps);
      if (digest == null) {
        digest = digestOf(files);
        EXPORT_DIGESTS.put(stamps, digest);
      }
      return digest;
    } catch (IOException | UncheckedIOException e) {
      throw UserErrorException.failed(
          "the weights in %s cannot be read (%s): check their permissions"
              .formatted(directory, OneLine.of(e)),
          e);
    }
  }

  private static String digestOf(List<Path> files) throws IOException {
    MessageDigest sha256 = Sha256.begin();
    for (Path file : files) {
      Files.copy(file, new DigestOutputStream(OutputStream.nullOutputStream(), sha256));
    }
    return Sha256.hex(sha256);
  }

  /** Returns the history of a base model that was made on this machine. */
  public static Optional<HistoryFile> ofBase(BaseModel base) {
    return HistoryFile.read(cache().resolve(base.digest() + ".json"));
  }

  /** Keeps a base model's history for the process that submits the job, which may be another. */
  public static void keepForBase(BaseModel base, ModelHistory history) {
    boolean named = !history.jobs().isEmpty() || history.origin().revision() != null;
    HistoryFile file =
        new HistoryFile(
            base.digest(), named ? history : ModelHistory.of(Origin.of(base)).over(history));
    if ((history.showsNoTraining() && base.revision() != null)
        || ofBase(base)
            .filter(known -> known.equals(file) || history.saysLessThan(known.history()))
            .isPresent()) {
      return;
    }
    try {
      DurableFiles.createOwnerOnlyDirectories(cache());
      DurableFiles.write(cache().resolve(base.digest() + ".json"), file.bytes());
    } catch (IOException e) {
      throw UserErrorException.failed(
          "the history of %s cannot be kept in %s (%s): make room, or name another directory by TRIBUTARY_CACHE"
              .formatted(base, cache(), OneLine.of(e)),
          e);
    }
  }

  private static Path cache() {
    return UserCache.directory().resolve("histories");
  }
}
