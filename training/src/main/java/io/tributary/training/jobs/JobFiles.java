package io.tributary.training.jobs;

import io.tributary.common.config.ConfigReader;
import io.tributary.common.history.Histories;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.Origin;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.stated.FileDigests;
import io.tributary.common.stated.ReadJobs;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.UnresolvedJob;
import io.tributary.training.hub.Hub;
import io.tributary.training.hub.Snapshot;
import io.tributary.training.peft.AdapterConfig;
import io.tributary.training.pretrained.BaseImport;
import io.tributary.training.pretrained.formats.LetterCase;
import io.tributary.training.torch.TorchImport;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads jobs as people write them. {@code model.from} is resolved here, once, into sizes and the
 * digest of a base model; the resolved job is what is signed and offered, so no site ever contacts
 * a hub. Every other job is read as by {@link JobSpec#read}.
 */
public final class JobFiles {
  /** The cohort where neither job nor caller knows the sites. */
  public static final int DEFAULT_SITES = FileDigests.DEFAULT_SITES;

  /** A branch is looked up once in a process, so that all runs of a sweep have one model. */
  private static final Map<String, Snapshot> FETCHED = new ConcurrentHashMap<>();

  private static volatile Consumer<String> progress = line -> {};

  private JobFiles() {}

  /** Names who is told, many times a second, how far this process's downloads are. */
  public static void reportTo(Consumer<String> listener) {
    progress = listener;
  }

  /** Reads a job's file. */
  public static JobSpec read(Path file) {
    return read(file, () -> DEFAULT_SITES);
  }

  /**
   * The same; {@code sites} is asked for their number if a job with {@code model.from} states no
   * cohort.
   */
  public static JobSpec read(Path file, IntSupplier sites) {
    return read(
        ConfigReader.bytesOf(file), file.toAbsolutePath().getParent(), file.toString(), sites);
  }

  /**
   * Reads the text of a job's file.
   *
   * @param directory where a relative {@code model.from} is looked for before the working directory
   * @param source how messages call the text
   */
  public static JobSpec fromYaml(String yaml, Path directory, String source) {
    return fromYaml(yaml, directory, source, () -> DEFAULT_SITES);
  }

  /** The same for a caller that knows the number of sites. */
  public static JobSpec fromYaml(String yaml, Path directory, String source, IntSupplier sites) {
    return read(yaml.getBytes(StandardCharsets.UTF_8), directory, source, sites);
  }

  /**
   * Reads a job from somebody who may not read this machine's files: {@code model.from} is never a
   * directory.
   */
  public static JobSpec fromUntrustedYaml(String yaml, String source, IntSupplier sites) {
    return resolve(StatedJobs.fromUntrustedYaml(yaml, source), sites);
  }

  private static JobSpec read(byte[] yaml, Path directory, String source, IntSupplier sites) {
    return resolve(StatedJobs.withCheckpoint(StatedJob.parse(yaml, source), directory), sites);
  }

  static BaseImport imported(UnresolvedJob job, Path directory) {
    return local(job, directory)
        .map(found -> fromDirectory(job, found, directory))
        .orElseGet(() -> fromHub(job));
  }

  private static JobSpec resolve(StatedJob stated, IntSupplier sites) {
    JobSpec resolved = stated.resolve(sites).job();
    ReadJobs.keep(resolved, stated);
    return resolved;
  }

  static Optional<Path> local(UnresolvedJob job, Path directory) {
    try {
      return Stream.of(directory.resolve(job.from()), Path.of(job.from()))
          .filter(Files::isDirectory)
          .findFirst();
    } catch (InvalidPathException e) {
      return Optional.empty(); // and no name on the hub either, which is said then
    }
  }

  static BaseImport fromHub(UnresolvedJob job) {
    if (!Hub.isName(job.from())) {
      throw job.refused(
          "model.from is %s, which is no directory and no name on the Hugging Face hub: write OWNER/MODEL, or the path of a directory with config.json"
              .formatted(job.from()));
    }
    Snapshot snapshot = fetch(job.from(), job.revision());
    return AdapterConfig.isIn(snapshot.directory())
        ? fromAdapter(job, snapshot.directory(), snapshot.commit(), List.of())
        : fromWholeModel(job, snapshot.directory(), snapshot.commit());
  }

  private static BaseImport fromWholeModel(
      UnresolvedJob job, Path directory, @Nullable String commit) {
    BaseImport base = TorchImport.of(directory, job.from(), commit, job.classes(), job.head());
    LetterCase.warn(job.from(), directory);
    return withHistory(base, Histories.ofExport(directory));
  }

  private static BaseImport withHistory(BaseImport base, Optional<ModelHistory> history) {
    Histories.keepForBase(
        base.model().base(), history.orElseGet(() -> ModelHistory.of(Origin.SUPPLIED)));
    return base;
  }

  private static BaseImport fromAdapter(
      UnresolvedJob job, Path adapter, @Nullable String commit, List<Path> places) {
    AdapterBase base = new AdapterBase(adapter, places, JobFiles::fetch);
    progress.accept("merging " + job.from() + " into its base");
    return withHistory(base.merged(job, commit), base.history());
  }

  private static void requireSupported(Path snapshot) {
    if (AdapterConfig.isIn(snapshot)) {
      var unusedChecked = new AdapterConfig(snapshot);
    } else {
      TorchImport.requireSupported(snapshot);
    }
  }

  private static Snapshot fetch(String name, @Nullable String revision) {
    String key = name + "@" + revision;
    boolean fetches = !FETCHED.containsKey(key);
    Snapshot snapshot =
        FETCHED.computeIfAbsent(
            key,
            any ->
                Hub.fromEnvironment()
                    .fetch(
                        name,
                        revision,
                        (file, done, total) ->
                            progress.accept(
                                (total < 1_000_000
                                        ? "downloading %s"
                                        : "downloading %s: %d of %d MB")
                                    .formatted(file, done / 1_000_000, total / 1_000_000)),
                        JobFiles::requireSupported));
    if (fetches) {
      progress.accept("checking " + name);
    }
    return snapshot;
  }

  private static BaseImport fromDirectory(UnresolvedJob job, Path directory, Path ofJob) {
    if (job.revision() != null) {
      throw job.refused(
          "model.revision is set but model.from is the directory " + directory + ": leave it out");
    }
    ModelDirectory ours = ModelDirectory.at(directory);
    if (Files.exists(ours.path().resolve(ModelDirectory.DESCRIPTION_FILE))) {
      if (ours.description().table() != null) {
        throw job.refused(
            "model.from is %s, which holds no pretrained model: to continue it, add model.initial-weights: '%s' to the job that trained it"
                .formatted(directory, ours.description().digest()));
      }
      return withHistory(
          MergedBase.of(ours, job.from(), job.classes(), job.head()),
          Optional.of(Histories.of(ours)));
    } else if (AdapterConfig.isIn(directory)) {
      return fromAdapter(
          job, directory, null, List.of(directory.resolve(".."), ofJob, Path.of("")));
    } else if (Files.exists(directory.resolve("adapter_config.json"))) {
      throw job.refused(
          "model.from is the directory %s, which holds both an adapter and a whole model: move one of them elsewhere"
              .formatted(directory));
    } else if (!Files.exists(directory.resolve("config.json"))) {
      throw job.refused(
          "model.from is the directory %s, which holds no whole model: name one with config.json and weights, a PEFT adapter, or a model of Tributary's"
              .formatted(directory));
    }
    return fromWholeModel(job, directory, null);
  }
}
