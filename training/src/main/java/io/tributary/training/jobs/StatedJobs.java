package io.tributary.training.jobs;

import io.tributary.common.config.ConfigReader;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.Pretrained;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.stated.UnresolvedJob;
import io.tributary.training.chat.ChatFormats;
import io.tributary.training.pretrained.BaseImport;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntSupplier;
import org.jspecify.annotations.NullMarked;

/** Reads a job's stated keys with their checkpoint, and resolves them. */
@NullMarked
public final class StatedJobs {
  private StatedJobs() {}

  public static StatedJob read(Path file) {
    return withCheckpoint(
        StatedJob.parse(ConfigReader.bytesOf(file), file.toString()),
        file.toAbsolutePath().resolveSibling(""));
  }

  static StatedJob withCheckpoint(StatedJob stated, Path directory) {
    return stated
        .unresolved()
        .filter(any -> stated.pretrained() == null)
        .flatMap(job -> JobFiles.local(job, directory))
        .flatMap(found -> new ContinuedModels(stated).ofOurs(found))
        .orElseGet(() -> withCheckpoint(stated, job -> JobFiles.imported(job, directory)));
  }

  /**
   * For somebody who may not read this machine's files: {@code model.from} is never a directory.
   */
  public static StatedJob fromUntrustedYaml(String yaml, String source) {
    return withCheckpoint(
        StatedJob.parse(yaml.getBytes(StandardCharsets.UTF_8), source), JobFiles::fromHub);
  }

  static StatedJob withCheckpoint(StatedJob stated, Function<UnresolvedJob, BaseImport> bases) {
    UnresolvedJob job = stated.unresolved().orElse(null);
    if (job == null || stated.pretrained() != null) {
      return stated;
    }
    BaseImport imported = bases.apply(job);
    Optional<StatedJob> continued = new ContinuedModels(stated).ofCheckpoint(imported);
    if (continued.isPresent()) {
      return continued.get();
    }
    Pretrained read = HeadPooling.of(imported);
    TransformerConfig model = ChatFormats.resolved(read.model(), job);
    return stated.on(
        new Pretrained(
            model,
            read.classes(),
            read.pooling(),
            read.embedsSentences(),
            TrainedTokens.of(model, job),
            null,
            model.head().languageModel() ? WeightSizes.of(model.base()) : null));
  }

  /**
   * Returns the job of these keys.
   *
   * @param weights finds the model of a job's {@code model.initial-weights}
   */
  public static Submission submission(
      StatedJob stated, IntSupplier sites, Function<JobSpec, Optional<ModelConfig>> weights) {
    JobSpec job = stated.resolve(sites).job();
    if (stated.pretrained() != null && stated.startsFromWeights() && stated.start() == null) {
      stated = weights.apply(job).map(stated::startingFrom).orElse(stated);
      job = stated.resolve(job.round()::cohort).job();
    }
    return Submission.of(stated, job);
  }
}
