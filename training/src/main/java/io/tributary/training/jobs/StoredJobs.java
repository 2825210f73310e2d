package io.tributary.training.jobs;

import io.tributary.common.base.NewDefault;
import io.tributary.common.base.NewDefault.Release;
import io.tributary.common.base.Submission;
import io.tributary.common.base.UnresolvedJob;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.pretrained.BaseImport;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Defaults change between releases. A job's file still goes on with the run that it has begun,
 * still fits the weights that it starts from, and still runs at older sites.
 */
@NullMarked
public final class StoredJobs {
  private StoredJobs() {}

  /**
   * The file's job with the defaults that the stored one was resolved with. If the file has
   * changed, the result differs from the stored job, which the caller refuses as usual.
   *
   * @param today the same file as {@link JobFiles} reads it
   * @param stored finds the job of a name, or throws a {@link UserErrorException}
   */
  public static JobSpec continued(Path file, JobSpec today, Function<String, JobSpec> stored) {
    UnresolvedJob stated = stated(file, today).orElse(null);
    if (stated == null) {
      return today;
    }
    JobSpec begun;
    try {
      begun = stored.apply(today.name());
    } catch (UserErrorException e) {
      return today; // a new job; its start reports anything else
    }
    JobSpec job = today;
    if (differences(today, begun) > 0) {
      BaseImport base = imported(stated, file);
      for (Set<NewDefault> leftOut : earlierDefaults()) {
        JobSpec earlier = without(leftOut, stated, base, today).orElse(job);
        job = differences(earlier, begun) < differences(job, begun) ? earlier : job;
      }
    }
    BaseModel before = begun.model().base();
    if (isSameCheckpoint(job, before)
        && before.chatFormat() == null
        && stated.chatFormat() == null) {
      job =
          withBase(job, Kinds.with(job.model().base(), "chat-format", null)); // it was refused then
    }
    return withNewHeadIfItHadOne(job, stated, before);
  }

  /** What each release lacked, and what a build from between two releases may have lacked. */
  private static List<Set<NewDefault>> earlierDefaults() {
    return Stream.concat(
            Stream.of(Release.values())
                .flatMap(release -> Stream.of(release.unknownToSites(), release.laterDefaults())),
            Stream.of(Set.of(NewDefault.WHOLE_IMAGE, NewDefault.PATIENT_IDS)))
        .toList();
  }

  /**
   * The file's job with the pooling, the trained tokens, the frozen A and the preprocessing of its
   * {@code model.initial-weights}, where it states none.
   *
   * @param weights finds their model; it is asked only for a job that has such weights
   */
  public static JobSpec startingFrom(
      Path file, JobSpec today, Supplier<Optional<ModelConfig>> weights) {
    UnresolvedJob stated =
        stated(file, today).filter(UnresolvedJob::startsFromWeights).orElse(null);
    if (stated == null
        || !(weights.get().orElse(null) instanceof TransformerConfig source)
        || !isSameCheckpoint(today, source.base())) {
      return today;
    }
    return withNewHeadIfItHadOne(
        JobFiles.resolve(
            stated.withDefaultsOf(source, (TransformerConfig) today.modelConfig()),
            imported(stated, file),
            today.round()::cohort),
        stated,
        source.base());
  }

  /** The file's job with its fallbacks for the sites of earlier releases. */
  public static Submission withFallbacks(Path file, JobSpec today) {
    return withFallbacks(stated(file, today), job -> imported(job, file), today);
  }

  /** The same for a job that {@link JobFiles#fromUntrustedYaml} has read. */
  public static Submission withFallbacks(String yaml, String source, JobSpec today) {
    return withFallbacks(
        UnresolvedJob.of(yaml.getBytes(StandardCharsets.UTF_8), source), JobFiles::fromHub, today);
  }

  static Submission withFallbacks(
      Optional<UnresolvedJob> stated, Function<UnresolvedJob, BaseImport> bases, JobSpec today) {
    if (stated.isEmpty()) {
      return new Submission(today, List.of());
    }
    BaseImport base = bases.apply(stated.get());
    return new Submission(
        today,
        Stream.of(Release.values())
            .flatMap(release -> Stream.of(release.unknownToSites(), forPolicies(release)))
            .flatMap(leftOut -> without(leftOut, stated.get(), base, today).stream())
            .toList(),
        stated.get().openKeys());
  }

  /**
   * A site's policy may have been written for the very job that a release made of the file. But
   * every fallback must still fit the job's initial weights.
   */
  private static Set<NewDefault> forPolicies(Release release) {
    Set<NewDefault> leftOut = EnumSet.copyOf(release.laterDefaults());
    leftOut.remove(NewDefault.SETTINGS_OF_INITIAL_WEIGHTS);
    return leftOut;
  }

  private static Optional<UnresolvedJob> stated(Path file, JobSpec today) {
    return today.model().base() == null
        ? Optional.empty()
        : UnresolvedJob.of(ConfigReader.bytesOf(file), file.toString());
  }

  private static BaseImport imported(UnresolvedJob stated, Path file) {
    return JobFiles.imported(stated, file.toAbsolutePath().resolveSibling(""));
  }

  /** Today's job without some defaults. It keeps what it has taken from its initial weights. */
  private static Optional<JobSpec> without(
      Set<NewDefault> leftOut, UnresolvedJob stated, BaseImport base, JobSpec today) {
    UnresolvedJob job = stated.without(leftOut);
    if (job.startsFromWeights() && job.takes(NewDefault.SETTINGS_OF_INITIAL_WEIGHTS)) {
      TransformerConfig model = (TransformerConfig) today.modelConfig();
      job = job.withDefaultsOf(model, model);
    }
    try {
      return Optional.of(
          withNewHeadIfItHadOne(
              JobFiles.resolve(job, base, today.round()::cohort), stated, today.model().base()));
    } catch (UserErrorException e) {
      return Optional.empty(); // the stated keys need one of these defaults
    }
  }

  private static boolean isSameCheckpoint(JobSpec job, @Nullable BaseModel other) {
    return other != null && other.digest().equals(job.model().base().digest());
  }

  /** Release e71cf6d4 replaced a trained head whose classes had another letter case. */
  private static JobSpec withNewHeadIfItHadOne(
      JobSpec job, UnresolvedJob stated, BaseModel before) {
    if (!isSameCheckpoint(job, before)
        || before.classifier()
        || !job.model().base().classifier()
        || stated.classes() == null) {
      return job;
    }
    JobSpec replaced = withBase(job, before);
    return job.data().classes() == null
        ? replaced
        : Kinds.with(replaced, "data", Kinds.with(job.data(), "classes", stated.classes()));
  }

  private static JobSpec withBase(JobSpec job, BaseModel base) {
    return Kinds.with(job, "model", Kinds.with(job.model(), "base", base));
  }

  /** Counts the parts with defaults that differ. A simulation's options may have changed some. */
  private static long differences(JobSpec one, JobSpec other) {
    return Stream.<Function<JobSpec, @Nullable Object>>of(
            JobSpec::local,
            JobSpec::data,
            JobSpec::update,
            JobSpec::aggregation,
            JobSpec::server,
            JobSpec::keep,
            job -> job.model().base(),
            job -> job.model().head(),
            job -> job.model().tuning())
        .filter(part -> !Objects.equals(part.apply(one), part.apply(other)))
        .count();
  }
}
