package io.tributary.common.older;

import io.tributary.common.base.FineTuningDefaults.NewDefault;
import io.tributary.common.base.FineTuningDefaults.NewDefault.Release;
import io.tributary.common.base.StatedJob;
import io.tributary.common.base.Submission;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.exchange.Exchanges;
import io.tributary.common.head.NoisyVersion;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.internal.PrivateScore;
import io.tributary.common.job.internal.keys.JobKeys;
import io.tributary.common.model.BaseModel;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Resolves stated keys as earlier releases did: for their sites, and for the jobs that they began.
 */
public final class EarlierDefaults {
  private EarlierDefaults() {}

  /** Returns a job of these keys with its fallbacks. */
  public static Submission withFallbacks(StatedJob stated, JobSpec job) {
    if (job.data().features() != null) {
      return new Submission(job, ofTable(stated, job), stated.openKeys(), Optional.of(stated));
    }
    Stream<JobSpec> earlier =
        Stream.of(Release.values())
            .filter(any -> stated.pretrained() != null)
            .flatMap(release -> Stream.of(release.unknownToSites(), forPolicies(release)))
            .filter(leftOut -> !leftOut.isEmpty())
            .flatMap(leftOut -> without(leftOut, stated, job).stream())
            .flatMap(EarlierDefaults::thenWithOwnNoise);
    return new Submission(job, earlier.toList(), stated.openKeys(), Optional.of(stated));
  }

  /** Returns a fine-tuning job's choices that are newer than what a release made of its file. */
  public static List<JobSpec> newerThan(Release release, Submission job) {
    List<JobSpec> choices = job.choices();
    return job.stated()
        .filter(stated -> stated.pretrained() != null)
        .flatMap(stated -> without(forPolicies(release), stated, job.job()))
        .map(
            own ->
                choices.stream()
                    .map(StatedTimes::unmarked)
                    .toList()
                    .indexOf(StatedTimes.unmarked(own)))
        .map(index -> choices.subList(0, Math.max(0, index)))
        .orElse(List.of());
  }

  /** Returns what a job's file gives with these keys; empty if it cannot. */
  public static Optional<Submission> edited(Submission job, Map<String, String> set) {
    try {
      return job.stated()
          .map(
              keys -> {
                StatedJob named = keys.edited(List.of(), set, "the plan", keys.source());
                OlderClones.followSites(job.job(), named.keys(), set.keySet());
                return withFallbacks(named, named.resolve(job.job().round()::cohort).job());
              });
    } catch (UserErrorException ruledOutByOtherKeys) {
      return Optional.empty();
    }
  }

  /** Appends what the releases that merged a trained model into its base made of the same keys. */
  public static Submission withFallbacksOn(StatedJob merged, Submission job) {
    Stream<JobSpec> earlier =
        Stream.of(Release.values())
            .map(EarlierDefaults::forPolicies)
            .filter(leftOut -> leftOut.contains(NewDefault.CONTINUED_HEAD))
            .flatMap(leftOut -> without(leftOut, merged, job.job()).stream());
    return new Submission(
        job.job(),
        Stream.concat(job.fallbacks().stream(), earlier).toList(),
        job.openKeys(),
        job.stated());
  }

  /** Returns a job whose stated keys are not known, with the fallbacks that it shows by itself. */
  static Submission ofWhole(JobSpec job) {
    return new Submission(
        job,
        OlderTables.lack(job)
                || OlderTables.hasLink(job)
                || (job.analysis() == null && OlderTables.needVersion4(job))
            ? ofTable(StatedJob.copyOf(job), job)
            : thenWithOwnNoise(job).toList());
  }

  /**
   * A copy states its defaults too. Those of solving count as open if leaving them out changes
   * nothing.
   */
  private static StatedJob withOpenMethod(StatedJob copy, JobSpec job) {
    StatedJob open =
        copy.edited(
            List.of("rounds", "aggregation", "server", "update", "local"),
            Map.of(),
            "",
            copy.source());
    if (job.local().classWeights() != null) {
      JobKeys.fill(open.keys(), "local.class-weights", job.local().classWeights());
    }
    if (Exchanges.noisyVersion(job) == NoisyVersion.FIRST) {
      open = open.taking(each -> each != NewDefault.NOISY_HEAD_2);
    } else if (job.data().heldOutShare() == PrivateScore.HELD_OUT_SHARE) {
      JobKeys.unset(open.keys(), "data.held-out-share");
    }
    return without(Set.of(), open, job)
            .map(StatedTimes::unmarked)
            .filter(StatedTimes.unmarked(job)::equals)
            .isPresent()
        ? open
        : copy;
  }

  /** A policy may decline exact sums, and older sites also lack knots and unseen values. */
  private static List<JobSpec> ofTable(StatedJob stated, JobSpec job) {
    StatedJob open = Exchanges.areIn(job) && stated.isCopy() ? withOpenMethod(stated, job) : stated;
    Optional<JobSpec> noisy =
        Exchanges.areNoisy(job)
            ? without(Set.of(NewDefault.NOISY_HEAD_2), open, job)
            : Optional.empty();
    Optional<JobSpec> trained =
        Exchanges.areIn(job)
            ? without(Set.of(NewDefault.SOLVED_TABLE), open, job)
                .filter(each -> !Exchanges.areIn(each))
            : Optional.of(job);
    if (!OlderTables.needVersion4(job)) {
      return ofTable(job, noisy, trained);
    }
    // A site must know all choices that follow its first known one.
    Optional<JobSpec> older = OlderTables.inVersion3(job);
    return Stream.of(
            noisy.map(any -> Exchanges.withOwnNoise(job)).stream(),
            trained.stream(),
            older.stream(),
            older.stream()
                .flatMap(
                    plain ->
                        ofTable(
                            plain,
                            noisy.flatMap(OlderTables::inVersion3),
                            trained.flatMap(OlderTables::inVersion3))
                            .stream()))
        .flatMap(Function.identity())
        .toList();
  }

  private static List<JobSpec> ofTable(
      JobSpec job, Optional<JobSpec> noisy, Optional<JobSpec> trained) {
    Stream<Optional<JobSpec>> choices = Stream.of(noisy, trained);
    if (OlderTables.hasLink(job)) {
      // The first noisy version clips too tightly for a link. The jobs with a link come first,
      // because a site must know all that follow its first known one.
      choices =
          Stream.concat(
              Stream.of(noisy.map(any -> Exchanges.withOwnNoise(job)), trained),
              Stream.concat(Stream.of(Optional.of(job)), choices)
                  .map(each -> each.flatMap(OlderTables::withoutLink)));
      trained = trained.flatMap(OlderTables::withoutLink);
    }
    return Stream.concat(choices, Stream.of(trained.flatMap(OlderTables::of)))
        .flatMap(Optional::stream)
        .flatMap(EarlierDefaults::thenWithOwnNoise)
        .toList();
  }

  /**
   * A site of release 0.3.0 would share its noise in an unsafe form, so it gets a job without
   * sharing.
   */
  private static Stream<JobSpec> thenWithOwnNoise(JobSpec job) {
    return Stream.of(
        job, Exchanges.noisyVersion(job) == NoisyVersion.FIRST ? Exchanges.withOwnNoise(job) : job);
  }

  /**
   * Searches for the defaults of a job that was stored without its stated keys. If the file has
   * changed, the result differs from the stored job, which the caller refuses as usual.
   */
  public static JobSpec continued(StatedJob stated, JobSpec today, JobSpec begun) {
    JobSpec job = today;
    for (Set<NewDefault> leftOut : earlierDefaults()) {
      JobSpec earlier = without(leftOut, stated, today).orElse(job);
      job = differences(earlier, begun) < differences(job, begun) ? earlier : job;
    }
    BaseModel before = begun.model().base();
    if (stated.hasCheckpoint(before)
        && before.chatFormat() == null
        && !stated.states("model.chat-format")) {
      BaseModel refusedThen = Kinds.with(job.model().base(), "chat-format", null);
      job = Kinds.with(job, "model", Kinds.with(job.model(), "base", refusedThen));
    }
    return stated.withNewHeadIfItHadOne(job, before);
  }

  private static Optional<JobSpec> without(
      Set<NewDefault> leftOut, StatedJob stated, JobSpec today) {
    try {
      JobSpec job =
          stated.taking(each -> !leftOut.contains(each)).resolve(today.round()::cohort).job();
      return Optional.of(stated.withNewHeadIfItHadOne(job, today.model().base()));
    } catch (UserErrorException e) {
      return Optional.empty(); // the stated keys need one of these defaults
    }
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
   * A site's policy may have been written for the very job that a release made of the file. But
   * every fallback must still fit the job's initial weights.
   */
  private static Set<NewDefault> forPolicies(Release release) {
    Set<NewDefault> leftOut = new HashSet<>(release.laterDefaults());
    leftOut.remove(NewDefault.SETTINGS_OF_INITIAL_WEIGHTS);
    return leftOut;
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
