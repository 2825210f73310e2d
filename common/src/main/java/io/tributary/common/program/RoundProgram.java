package io.tributary.common.program;

import io.tributary.common.algorithm.ServerStep;
import io.tributary.common.exchange.Exchanges;
import io.tributary.common.exchange.HeadState;
import io.tributary.common.exchange.Stage;
import io.tributary.common.job.JobSpec;
import io.tributary.common.masks.MaskedSum;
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
    permits TrainingProgram, SolvingProgram, NoisyHeadProgram, AnalysisProgram {
  static RoundProgram of(JobSpec job) {
    if (job.analysis() != null) {
      return new AnalysisProgram(job);
    } else if (Exchanges.areNoisy(job)) {
      return new NoisyHeadProgram(job);
    }
    return Exchanges.areIn(job) ? new SolvingProgram(job) : new TrainingProgram(job);
  }

  /** What a site answers to a task of evaluation. */
  enum Evaluation {
    /** The model's validation loss. The same task delivers the best model at a job's end. */
    VALIDATION,
    /** Counts and sums of its table. The offered model is a placeholder. */
    STATISTICS,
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
   * @param untrained the head's outputs of which the sums show no record; empty if they do not tell
   */
  record Position(
      RoundStep next,
      Optional<HeadState.Solve> solve,
      Optional<Ending> ending,
      Optional<BitSet> untrained) {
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

  /** Lists all that a site may upload in the whole job. */
  List<Release> releases();

  /** Returns the step that a task names. */
  RoundStep step(int sequence, Stage stage);

  /** Reads where the job stands after so many steps. */
  Position after(int sequence, Checkpoint checkpoint) throws IOException;

  /** Writes the model and the state that follow a step. */
  Written advance(RoundStep step, Checkpoint from, Uploads uploads, Path model, Path state)
      throws IOException;

  default Evaluation evaluation() {
    return Evaluation.VALIDATION;
  }

  /** Returns the length of the coordinator's state, in floats. */
  default long stateValues() {
    return job().serverStateValues();
  }

  /** Returns the highest sequence that a step can have. */
  default int maxSequence() {
    return job().rounds();
  }

  /** Returns the most sites in any sum. */
  default int maxSites() {
    return job().round().cohort();
  }

  /** Returns the sums that solve a head, if the job has any. */
  default Optional<Release> headSums() {
    return releases().stream().filter(each -> each.payload().isExchange()).findFirst();
  }

  default Optional<Release> release(Payload payload) {
    return releases().stream().filter(each -> each.payload() == payload).findFirst();
  }

  /** Returns the length for which chunks and disks are planned. */
  default long maxUploadBytes() {
    return releases().stream().mapToLong(Release::maxBytes).reduce(job().updateBytes(), Math::max);
  }
}
