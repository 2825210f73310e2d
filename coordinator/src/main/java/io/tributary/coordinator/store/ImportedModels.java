package io.tributary.coordinator.store;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.history.Histories;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.NewModelDirectory;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.stated.CachedStarts;
import io.tributary.common.stated.FirstWeights;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Models that jobs may start from: {@code HOME/imported/ANY-NAME/} is a model directory each, put
 * there by {@code tributary model import}, and so is the newest model of every job of the home. A
 * job names the weights by their digest, so that what it starts from is part of what all sites
 * agree on.
 *
 * <p>A job goes on and replaces its newest model: one that a job starts from is kept under {@code
 * imported/} when the job is submitted, so that it is there when the job begins and when its log is
 * replayed.
 */
public final class ImportedModels {
  /** More directories than this are not looked through. */
  private static final int MAX_MODELS = 1000;

  private static final int NAMED_DIGITS = 12;

  private final Path home;
  private final Path directory;

  private ImportedModels(Path home) {
    this.home = home;
    this.directory = home.resolve("imported");
  }

  /** The imported models of the home that a job belongs to. */
  static ImportedModels besideJob(ModelDirectory jobModels) {
    Path job = jobModels.path().toAbsolutePath().normalize().getParent();
    Path jobs = job == null ? null : job.getParent();
    Path home = jobs == null ? null : jobs.getParent();
    return of(home == null ? jobModels.path() : home);
  }

  /** The models of a home; it need not have any. */
  public static ImportedModels of(Path home) {
    return new ImportedModels(home);
  }

  /**
   * Checks that a job can start: it starts from its seed, or its model is here and fits.
   *
   * @throws UserErrorException saying what does not, and what to do
   */
  public void require(JobSpec job) {
    job.files().forEach(new HomeBases(home)::require);
    requireInitialWeights(job, job.data().classes());
  }

  private void requireInitialWeights(JobSpec job, List<String> classes) {
    if (job.model().initialWeights() != null) {
      ModelDirectory model = find(job);
      try {
        new FirstWeights(job, model).requireFit(classes);
      } catch (IllegalArgumentException e) {
        throw new UserErrorException(
            Kind.USAGE, "model.initial-weights do not fit: " + e.getMessage(), e);
      }
    }
  }

  /**
   * Writes a job's first weights to an unsealed file.
   *
   * @throws UserErrorException when the model that it names is missing, damaged or does not fit
   */
  void writeFirst(JobSpec job, Path unsealed) throws IOException {
    if (job.model().initialWeights() == null) {
      ModelDirectory.write(
          unsealed, new InitialWeights(RoundProgram.of(job).initialLayout(), job.seed()));
      return;
    }
    requireInitialWeights(job, null); // a job that was once accepted can be replayed
    new FirstWeights(job, find(job)).write(unsealed);
  }

  /**
   * Puts a job's base model, or the tokenizer of the model that it starts from, beside its own
   * models.
   */
  void equip(JobSpec job, ModelDirectory into) throws IOException {
    if (job.model().base() != null) {
      BaseFiles.place(new HomeBases(home).file(job.model().base()), into.path());
    } else if (job.model().initialWeights() != null) {
      find(job).copyTokenizerTo(into);
    }
  }

  /** The model of a job's {@code model.initial-weights}, if it is here. */
  public Optional<ModelConfig> startOf(JobSpec job) {
    return lookFor(job).map(model -> model.description().config());
  }

  private Optional<ModelDirectory> lookFor(JobSpec job) {
    return kept(job)
        .or(() -> keptFromJob(job.model().initialWeights()))
        .or(() -> CachedStarts.find(job).map(this::keep));
  }

  /** The model of a job's {@code model.initial-weights} under {@code imported/}. Writes nothing. */
  public Optional<ModelDirectory> kept(JobSpec job) {
    String digest = job.model().initialWeights();
    return among(List.of(new UploadedWeights(home).directory(job)), digest)
        .or(() -> among(directories(directory), digest));
  }

  private ModelDirectory find(JobSpec job) {
    String digest = job.model().initialWeights();
    return lookFor(job)
        .orElseThrow(() ->
            new UserErrorException(
                Kind.USAGE,
                "model.initial-weights is "
                    + digest
                    + " but no model in "
                    + directory
                    + " has that digest, nor is it the newest of a job of this state directory: put it"
                    + " there with tributary model import --out "
                    + directory.resolve("NAME")
                    + " --from SOURCE"));
  }

  private static Optional<ModelDirectory> among(List<Path> candidates, String digest) {
    return candidates.stream()
        .map(ModelDirectory::new)
        .filter(model -> model.describes(digest))
        .findFirst();
  }

  private Optional<ModelDirectory> keptFromJob(String digest) {
    List<Path> heads =
        directories(CoordinatorHome.jobs(home)).stream()
            .map(job -> new JobDirectory(job).modelDirectory().path())
            .toList();
    return among(heads, digest).map(this::keep);
  }

  private ModelDirectory keep(ModelDirectory head) {
    ModelDescription description = head.description();
    Path kept = keptAs(description);
    try {
      ModelHistory history = Histories.of(head);
      new HistoryFile(NewModelDirectory.keep(kept, head), history).writeInto(kept);
      return new ModelDirectory(kept);
    } catch (IOException e) {
      throw new UserErrorException(
          Kind.FAILED,
          "the model that the job starts from cannot be kept as "
              + kept
              + " ("
              + e
              + "): free some space, or put it there by hand",
          e);
    }
  }

  private static List<Path> directories(Path parent) {
    if (!Files.isDirectory(parent)) {
      return List.of();
    }
    try (Stream<Path> entries = Files.list(parent)) {
      return entries.filter(Files::isDirectory).sorted().limit(MAX_MODELS).toList();
    } catch (IOException e) {
      throw new UserErrorException(
          Kind.FAILED,
          parent + " cannot be listed (" + OneLine.of(e) + "): check its permissions",
          e);
    }
  }

  /** Copies a model into this home, unless it is there. */
  public void take(ModelDirectory model) {
    var unused =
        among(directories(directory), model.description().digest()).orElseGet(() -> keep(model));
  }

  private Path keptAs(ModelDescription description) {
    return directory.resolve(
        description.run().replaceAll("[/\\\\:]", "-")
            + "-"
            + description.digest().substring(0, NAMED_DIGITS));
  }

  /**
   * The directories that the coordinator has made for a job to start from, or of its checkpoints,
   * each with the digest of its weights. Those that an operator has imported are not among them.
   */
  public Map<Path, String> madeFor(JobSpec job) {
    Map<Path, String> made = new TreeMap<>();
    String initial = job.model().initialWeights();
    for (Path each : directories(directory)) {
      ModelDescription model;
      try {
        model = new ModelDirectory(each).description();
      } catch (UserErrorException e) {
        continue; // nothing says whose it is
      }
      boolean startsFromIt = model.digest().equals(initial);
      if (each.equals(keptAs(model))
          ? startsFromIt || model.run().equals(job.name())
          : startsFromIt && each.equals(new UploadedWeights(home).directory(job))) {
        made.put(each, model.digest());
      }
    }
    return made;
  }
}
