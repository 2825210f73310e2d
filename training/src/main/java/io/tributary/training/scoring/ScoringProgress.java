package io.tributary.training.scoring;

/** Hears how far the work is, on any thread. */
@FunctionalInterface
public interface ScoringProgress {
  ScoringProgress SILENT = (what, done, total) -> {};

  /** The total is 0 where nothing is counted. */
  void at(String what, long done, long total);

  /** The same with a model's name before each report. */
  default ScoringProgress of(String model) {
    return (what, done, total) -> at(model + ": " + what, done, total);
  }
}
