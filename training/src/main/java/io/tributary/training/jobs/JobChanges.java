package io.tributary.training.jobs;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.YamlTree;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.stated.EditedJobs;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.stated.UnresolvedJob;
import io.tributary.training.pretrained.BaseImport;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.stream.Stream;

/** Changes a job's stated keys, for a clone or a sweep. The defaults then follow anew. */
public final class JobChanges {

  private JobChanges() {}

  /**
   * Returns the job that the source's file would give with these edits.
   *
   * @param unset keys that are left out, so that they have their defaults; done first
   * @param set values by key, each as YAML
   * @param resolve resolves the edited keys as those of a file
   * @param warn hears when the clone has to keep its source's defaults instead, or to lower a
   *     stated cohort
   */
  public static Submission clone(
      Submission source,
      List<String> unset,
      Map<String, String> set,
      Function<StatedJob, Submission> resolve,
      Consumer<String> warn) {
    StatedJob stated = source.stated().orElseGet(() -> StatedJob.copyOf(source.job()));
    if (stated.isCopy() && source.job().model().base() != null) {
      warn.accept(
          "Job %s was submitted with all its defaults, so the clone keeps them. For defaults that suit the changes, submit them in a job's file."
              .formatted(source.job().name()));
    }
    for (String key : unset) {
      if (!JobKeys.unset(stated.keys().deepCopy(), key)
          && !JobKeys.unset(JobKeys.of(source.job()), key)) {
        throw UserErrorException.usage(
            "--unset "
                + key
                + ": the job does not set that key, and has no default for it; leave it out, or check its spelling");
      }
    }
    StatedJob edited = EditedJobs.of(source, unset, set, "the cloned job");
    Submission clone =
        resolve.apply(
            set.containsKey("model.from") || stated.continuedWeights() != null
                ? StatedJobs.withCheckpoint(edited, Path.of(""))
                : StatedJobs.withCheckpoint(edited, job -> imported(job, stated)));
    int statedCohort = stated.keys().at("/round/cohort").asInt();
    if (Stream.of("round", Submission.COHORT).noneMatch(set::containsKey)
        && edited.states(Submission.COHORT)
        && clone.job().round().cohort() < statedCohort) {
      warn.accept(
          "The clone lowers round.cohort from %s to its %s sites."
              .formatted(statedCohort, clone.job().round().cohort()));
    }
    return clone;
  }

  /**
   * Prefers the source's own base, since its directory may be gone and its branch may have moved.
   */
  private static BaseImport imported(UnresolvedJob job, StatedJob source) {
    BaseModel base =
        source
            .unresolved()
            .filter(job::hasCheckpointOf)
            .map(any -> source.pretrained().model().base())
            .orElse(null);
    if (base == null
        || base.architecture() != null
        || base.variant() != null
        || BaseFiles.find(base).isEmpty()) {
      return JobFiles.imported(job, Path.of(""));
    }
    try {
      return BaseImport.of(base.withoutChat(), job.classes(), job.head());
    } catch (IOException e) {
      throw UserErrorException.failed(
          "the base model %s cannot be read (%s): check its disk".formatted(base, OneLine.of(e)),
          e);
    }
  }

  /**
   * A job's file with other values, as YAML.
   *
   * @param option how the user has asked for the changes
   */
  public static String ofFile(Path file, String option, Map<String, String> set) {
    return ofFile(file, option, set, () -> JobFiles.DEFAULT_SITES);
  }

  /**
   * The same for so many sites. A directory in {@code model.from} becomes absolute, so that the
   * text can be saved anywhere.
   */
  public static String ofFile(
      Path file, String option, Map<String, String> set, IntSupplier sites) {
    Path directory = file.toAbsolutePath().getParent();
    JobSpec stated = JobFiles.read(file, sites);
    ObjectNode tree =
        (ObjectNode) YamlTree.read(ConfigReader.bytesOf(file), file.toString(), JobSpec.class);
    if (!JobFiles.fromYaml(ConfigReader.toYaml(tree), directory, file.toString(), sites)
        .equals(stated)) {
      throw UserErrorException.usage(
          file + " has a value that changes when it is written again: rename it");
    }
    JobKeys.set(tree, option, set);
    String source = file + " with " + set;
    if (tree.get("model") instanceof ObjectNode model && model.has("from")) {
      var unusedChecked = JobFiles.fromYaml(ConfigReader.toYaml(tree), directory, source, sites);
      String from = model.get("from").asText();
      Stream.of(directory.resolve(from), Path.of(from))
          .filter(Files::isDirectory)
          .findFirst()
          .ifPresent(found -> model.put("from", realPath(found)));
    } else {
      var unusedChecked = StatedJob.of(tree, source).resolve(sites);
    }
    return ConfigReader.toYaml(tree);
  }

  /** {@link JobOutline#beforeReading} of a job's file with other values. */
  public static Optional<JobOutline> outline(Path file, String option, Map<String, String> set) {
    if (!(YamlTree.read(ConfigReader.bytesOf(file), file.toString(), JobSpec.class)
        instanceof ObjectNode tree)) {
      return Optional.empty();
    }
    JobKeys.set(tree, option, set);
    return JobOutline.beforeReading(
        ConfigReader.toYaml(tree).getBytes(StandardCharsets.UTF_8),
        file.toAbsolutePath().getParent(),
        file.toString());
  }

  private static String realPath(Path directory) {
    try {
      return directory.toRealPath().toString();
    } catch (IOException e) {
      throw UserErrorException.failed(
          "model.from %s cannot be read (%s): check its permissions"
              .formatted(directory, OneLine.of(e)),
          e);
    }
  }
}
