package io.tributary.simulation.virtual;

import io.tributary.coordinator.job.JobNote;
import io.tributary.coordinator.job.RoundRecord;
import java.util.List;

/** Hears how a simulation goes on; on its thread where nothing else is said. */
public interface SimulationListener {
  /** Hears nothing. */
  SimulationListener SILENT = new SimulationListener() {};

  /** Hears how much of the data the job will read, before {@link #started}. */
  default void willRead(String sentence) {}

  /** Hears how long a long job will take; on a worker's thread. */
  default void willTake(String sentence) {}

  /** Hears that a private job has too few records, before it starts. */
  default void cannotLearn(String why) {}

  /**
   * Sites are made and the run begins, or goes on.
   *
   * @param smallestBytes of text at any site
   * @param largestBytes of text at any site
   * @param steps of a round in which every site trains
   */
  default void started(int sites, long smallestBytes, long largestBytes, long steps) {}

  /** A step of a training is done; on the worker's thread. */
  default void stepDone() {}

  /**
   * A site has read so many more records to solve the head; on the worker's thread.
   *
   * @param sequence of the exchange in the job's log
   * @param encodes whether this is a solve's first exchange, which runs the encoder
   * @param total of all sites' records
   */
  default void solving(int sequence, boolean encodes, long records, long total) {}

  /** A training or an evaluation came to its end at a site. */
  default void taskOver() {}

  /** A site has done this share of a comparison. Called on any thread. */
  default void comparing(String site, double share) {}

  /** An attempt at a round was recorded; also those of an earlier process, at the start. */
  default void round(RoundLine line) {}

  /** The same with the round's record. */
  default void round(RoundLine line, RoundRecord record) {
    round(line);
  }

  /** The run has ended, with the notes that its result's remark has as text. */
  default void ended(List<JobNote> notes) {}
}
