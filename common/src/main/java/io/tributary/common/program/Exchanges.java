package io.tributary.common.program;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.config.Kinds;
import io.tributary.common.head.HeadShape;
import io.tributary.common.head.LastLayer;
import io.tributary.common.head.NoisyVersion;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.model.TuningRules;

/** Reads from a job's keys how it solves its head. Runners and views ask its program's traits. */
public final class Exchanges {
  /** The outcome in the record of the head that was solved before round 1. */
  public static final String SOLVED = "solved";

  private Exchanges() {}

  /** Whether a job solves a table's model from sums without noise. */
  public static boolean sumTableExactly(JobSpec job) {
    return job.method().solvesHead() && job.data().features() != null && !job.protectsRecords();
  }

  /**
   * Whether its solver's state needs the second format: for a continued head, a large one, or one
   * beside error feedback or a server optimizer's state.
   */
  public static boolean needSecondVersion(JobSpec job) {
    return job.method().solvesHead()
        && (job.local().head() == LocalTraining.Head.CONTINUED
            || layer(job).shape().isLarge()
            || job.update().encoding().feedsErrorBack()
            || job.server().optimizer().stateVectors() > 0);
  }

  /** Whether it solves for a change to the head of its initial weights. */
  public static boolean continueHead(JobSpec job) {
    return job.local().head() == LocalTraining.Head.CONTINUED
        || (job.method() == Method.NOISY_HEAD && job.model().initialWeights() != null);
  }

  public static NoisyVersion noisyVersion(JobSpec job) {
    return job.local().headVersion() == null ? NoisyVersion.FIRST : NoisyVersion.SECOND;
  }

  /** Whether the job's first head is all zeros, so that its loss is known without any record. */
  public static boolean beginWithAGuess(JobSpec job) {
    return noisyVersion(job) == NoisyVersion.SECOND
        && job.model().initialWeights() == null
        && layer(job).shape().loss() != HeadShape.Loss.SQUARED;
  }

  /** Whether sites may add only a part of the noise, because only each value's total opens. */
  public static boolean shareNoiseSafely(JobSpec job) {
    return shareNoise(job)
        && (job.method() == Method.JOINT_STEPS || noisyVersion(job) == NoisyVersion.SECOND);
  }

  /** Whether the job asks each site to add only a part of the noise. */
  public static boolean shareNoise(JobSpec job) {
    return job.privacy() != null && job.privacy().sharedNoise() != null;
  }

  /** Whether each of a job's rounds is a solve, so that nothing is trained. */
  public static boolean areAllOf(JobSpec job) {
    return job.method().solvesHead()
        && (job.model().base() == null
            || job.model().tuning().kind() == TuningRules.Kind.HEAD_ONLY);
  }

  /** Returns the job with a head that is trained. */
  public static JobSpec without(JobSpec job) {
    return job.method().solvesHead() ? job.withLocal(Kinds.with(job.local(), "head", null)) : job;
  }

  /** Returns the job in which each site adds all its noise itself. */
  public static JobSpec withOwnNoise(JobSpec job) {
    return shareNoise(job)
        ? Kinds.with(job, "privacy", Kinds.with(job.privacy(), "shared-noise", null))
        : job;
  }

  public static LastLayer layer(JobSpec job) {
    return LastLayer.of(job.modelConfig()).orElseThrow();
  }
}
