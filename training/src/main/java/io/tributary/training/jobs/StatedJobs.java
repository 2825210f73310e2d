package io.tributary.training.jobs;

import io.tributary.common.base.FineTuningDefaults;
import io.tributary.common.base.Pretrained;
import io.tributary.common.base.StatedJob;
import io.tributary.common.base.Submission;
import io.tributary.common.base.UnresolvedJob;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.older.EarlierDefaults;
import io.tributary.training.chat.ChatFormats;
import io.tributary.training.pretrained.BaseImport;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/** Reads a job's stated keys with their checkpoint, and resolves them for a new or a begun run. */
@NullMarked
public final class StatedJobs {
  private StatedJobs() {}

  public static StatedJob read(Path file) {
    return withCheckpoint(
        StatedJob.parse(ConfigReader.bytesOf(file), file.toString()),
        file.toAbsolutePath().resolveSibling(""));
  }

  /**
   * Reads a file's job again as releases up to f0be87fc did, which merged a trained model into a
   * new base.
   */
  public static StatedJob withMergedBase(StatedJob read) {
    return withMergedBase(read, Path.of(read.source()).toAbsolutePath().resolveSibling(""));
  }

  static StatedJob withMergedBase(StatedJob read, Path directory) {
    return withCheckpoint(
        new StatedJob(read.keys(), read.source(), null, null, read.impliedHead(), read.defaults())
            .taking(each -> each != FineTuningDefaults.NewDefault.CONTINUED_HEAD),
        directory);
  }

  /**
   * Adds the jobs on a merged base to a file's fallbacks, since a site may have pinned their
   * digests.
   */
  public static Submission withMergedFallbacks(Submission job) {
    return withMergedFallbacks(job, StatedJobs::withMergedBase);
  }

  static Submission withMergedFallbacks(Submission job, UnaryOperator<StatedJob> merge) {
    StatedJob stated = job.stated().orElseThrow();
    if (stated.continuedWeights() == null || stated.pinned().isPresent()) {
      return job;
    }
    try {
      return EarlierDefaults.withFallbacksOn(merge.apply(stated), job);
    } catch (UserErrorException e) {
      LoggerFactory.getLogger(StatedJobs.class)
          .debug("the job has no fallback on a merged base", e);
      return job;
    }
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
            TrainedTokens.of(model, job)));
  }

  /**
   * Returns the job with its fallbacks. One that has begun keeps the defaults that it began with.
   *
   * @param weights finds the model of a job's {@code model.initial-weights}
   * @param stored the stored job of the same name
   */
  public static Submission submission(
      StatedJob written,
      IntSupplier sites,
      Function<JobSpec, Optional<ModelConfig>> weights,
      Optional<Submission> stored) {
    // A file that pins other defaults means them, and is refused if they change the stored job.
    Optional<Submission> begun =
        stored.filter(
            before ->
                written.pinned().isEmpty()
                    || written.pinned().equals(before.stated().flatMap(StatedJob::pinned)));
    StatedJob stated =
        begun
            .flatMap(Submission::stated)
            .map(before -> written.taking(before::takes))
            .orElse(written);
    if (stated.continuedWeights() != null
        && begun.filter(before -> before.job().model().initialWeights() == null).isPresent()) {
      stated = withMergedBase(stated);
    }
    JobSpec job = stated.resolve(sites).job();
    if (stated.pretrained() != null && stated.startsFromWeights() && stated.start() == null) {
      stated = weights.apply(job).map(stated::startingFrom).orElse(stated);
      job = stated.resolve(job.round()::cohort).job();
    }
    // Other keys may still mean the stored job, and an older release has stored no keys at all.
    if (stated.pretrained() != null
        && begun.isPresent()
        && begun.get().stated().filter(before -> before.keys().equals(written.keys())).isEmpty()) {
      job = EarlierDefaults.continued(stated, job, begun.get().job());
    }
    return EarlierDefaults.withFallbacks(stated, job);
  }
}
