package io.tributary.common.program;

import io.tributary.common.algorithm.ServerStep;
import io.tributary.common.job.JobSpec;
import io.tributary.common.masks.MaskedSum;
import io.tributary.common.masks.Members;
import io.tributary.common.tensor.Layout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a job does in its rounds. A program keeps nothing but its job. Its progress is in the
 * checkpoint, so a restart and a replay come to the same.
 */
public sealed interface RoundProgram
    permits TrainingProgram,
        JointStepProgram,
        SolvingProgram,
        NoisyHeadProgram,
        PooledTableProgram,
        AnalysisProgram,
        ComparisonProgram,
        CountingProgram {
  static RoundProgram of(JobSpec job) {
    return CountingProgram.runs(job) ? new CountingProgram(ofMethod(job)) : ofMethod(job);
  }

  private static RoundProgram ofMethod(JobSpec job) {
    return switch (job.method()) {
      case ANALYSIS -> new AnalysisProgram(job, true);
      case LOCAL_STEPS, BALANCED_ROUNDS ->
          job.compare() == null ? new TrainingProgram(job) : new ComparisonProgram(job);
      case JOINT_STEPS -> new JointStepProgram(job);
      case SOLVED_HEAD -> new SolvingProgram(job);
      case NOISY_HEAD -> new NoisyHeadProgram(job);
      case POOLED_TABLE -> new PooledTableProgram(job);
    };
  }

  /** What a site answers to a task of evaluation. */
  enum Evaluation {
    /** The model's validation loss. The same task delivers the best model at a job's end. */
    VALIDATION,
    /** Counts and sums of its table. The offered model is a placeholder. */
    STATISTICS,
    /** The counts of several models. The offered model is a placeholder here too. */
    COMPARISON,
    /** Only that it takes part. It is asked once, in round 0. */
    ROLL_CALL
  }

  /** The files of a model, and of the coordinator's state if there is one yet. */
  record Checkpoint(Path model, Optional<Path> state) {}

  /**
   * The program has ended, whatever rounds the job has left. A failure says why it has no result.
   */
  record Ending(@Nullable String failure) {}

  /**
   * What follows a checkpoint, and what has ended with it.
   *
   * @param untrained the head's outputs of which the sums show no record, or too few; empty if they
   *     do not tell
   * @param scores of the model, if the sums hold its validation
   */
  record Position(
      RoundStep next,
      Optional<HeadState.Solve> solve,
      Optional<Ending> ending,
      Optional<BitSet> untrained,
      Optional<SummedScores> scores) {
    Position(
        RoundStep next,
        Optional<HeadState.Solve> solve,
        Optional<Ending> ending,
        Optional<BitSet> untrained) {
      this(next, solve, ending, untrained, Optional.empty());
    }

    Position(RoundStep next, Optional<HeadState.Solve> solve, Optional<Ending> ending) {
      this(next, solve, ending, Optional.empty());
    }
  }

  /** The checksums of a new model and state. */
  record Written(long model, long state) {}

  /** The accepted uploads of one step. */
  interface Uploads {
    /** Returns the names of their sites, sorted. */
    List<String> sites();

    /** Returns the total of exact sums. It is empty if the step lacks a site that it requires. */
    Optional<MaskedSum> total();

    /** Aggregates updates, and writes the model that the server's step makes of them. */
    Written aggregate(ServerStep server) throws IOException;
  }

  JobSpec job();

  /** Declares the program's traits. It builds no model, so it may be asked for every task. */
  boolean has(Trait trait);

  /** Whether the job's steps upload this. Unlike {@link #releases}, it computes no sizes. */
  boolean sends(Payload payload);

  /** Lists all that a site may upload in the whole job. */
  List<Release> releases();

  /** Returns the step that a task names. */
  RoundStep step(int sequence, Stage stage);

  /** Reads where the job stands after so many steps. */
  Position after(int sequence, Checkpoint checkpoint) throws IOException;

  /** Writes the model and the state that follow a step. */
  Written advance(RoundStep step, Checkpoint from, Uploads uploads, Path model, Path state)
      throws IOException;

  /** Whether sites tell their loss under the first model. */
  default boolean hasFirstLoss() {
    return true;
  }

  default Evaluation evaluation() {
    return Evaluation.VALIDATION;
  }

  /** Returns the length of the coordinator's state, in floats. */
  default long stateValues() {
    return job().sizes().serverStateValues();
  }

  /** Returns the highest sequence that a step can have. */
  default int maxSequence() {
    return job().rounds();
  }

  /** Returns the most sites in any sum. */
  default int maxSites() {
    return job().round().cohort();
  }

  /** Returns how many models the job may evaluate, including the first. */
  default int maxEvaluations() {
    return job().rounds() + (has(Trait.EXTRA_STEPS) && has(Trait.LOCAL_STEPS) ? 2 : 1);
  }

  /** Returns how many members a site must trust. Only members see whose noise is in a sum. */
  default int minTrusted(int members) {
    return has(Trait.SHARED_NOISE) ? members : Members.fewestTrusted(members, job());
  }

  /** Returns the word for what the signed log and the receipts number. */
  default String logUnit() {
    return has(Trait.EXTRA_STEPS) ? "log entry" : "round";
  }

  /** Returns the layout from which a new model's weights are drawn. */
  default Layout initialLayout() {
    return job().modelConfig().layout();
  }

  /**
   * Whether a site that comes before this step can still bring its classes into the first head.
   *
   * @param classesKnown whether the sums so far tell which classes have no record
   */
  default boolean isOpenToClasses(RoundStep next, boolean classesKnown) {
    return false;
  }

  /** Says why the job has no such step. A site asks this if there are {@link Trait#EXTRA_STEPS}. */
  default Optional<String> objection(int sequence, Stage offered) {
    return Optional.empty();
  }

  /** Returns the sums that solve a head, if the job has any. */
  default Optional<Release> headSums() {
    return releases().stream().filter(each -> each.payload().isExchange()).findFirst();
  }

  /** Returns the length for which chunks and disks are planned. */
  default long maxUploadBytes() {
    return releases().stream()
        .mapToLong(Release::maxBytes)
        .reduce(job().sizes().updateBytes(), Math::max);
  }
}
