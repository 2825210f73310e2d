package io.tributary.coordinator.job;

import io.tributary.common.job.JobSpec;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Tells from the validation losses whether training had come to rest.
 *
 * <p>A decaying learning rate flattens every curve. So the tail that is judged is the last quarter
 * of the summed learning rates, not of the rounds.
 */
final class Convergence {
  private static final double TAIL = 0.25;

  // Shares of the loss.
  private static final double CLEAR_FALL = 0.01;
  private static final double STEADY_FALL = 0.001;
  private static final double RISE = 0.1;

  /** Share of the whole fall that lies in the tail of a curve that has hardly bent. */
  private static final double UNBENT = 0.1;

  /** Below this loss, a further fall changes no answer. */
  private static final double NEGLIGIBLE_LOSS = 0.01;

  /** The loss of a round, less that of the first. */
  private record Level(int round, double loss) {}

  private final JobSpec job;
  private final List<Level> levels = new ArrayList<>();
  private double lastLoss;

  Convergence(JobSpec job) {
    this.job = job;
  }

  /**
   * Takes the next evaluation. It keeps those that a status has too, so that all commands agree.
   *
   * @param change since the evaluation before, at the sites that took part in both
   */
  void add(int round, double loss, double change) {
    levels.add(new Level(round, levels.isEmpty() ? 0 : last().loss() + change));
    levels.removeIf(level -> level.round() <= round - JobStatus.MAX_HISTORY);
    lastLoss = loss;
  }

  private Level last() {
    return levels.get(levels.size() - 1);
  }

  /** A sentence with the evidence and the remedy; empty if nothing speaks against convergence. */
  Optional<String> warning() {
    if (levels.size() < 2 || lastLoss < NEGLIGIBLE_LOSS) {
      return Optional.empty();
    }
    Level first = levels.get(0);
    Level lowest =
        levels.stream().skip(1).min(Comparator.comparingDouble(Level::loss)).orElseThrow();
    Level kept = job.keep() == JobSpec.Keep.BEST ? lowest : last();
    Level better = first.loss() < lowest.loss() ? first : lowest;
    if (kept.loss() - better.loss() > RISE * lastLoss) {
      return said("rose", better, kept, "It diverges or overfits: lower local.learning-rate");
    }
    List<Level> tail = tail();
    double fall = tail.get(0).loss() - last().loss();
    boolean steady =
        IntStream.range(1, tail.size()).allMatch(i -> tail.get(i).loss() < tail.get(i - 1).loss());
    boolean falling =
        steady
            ? fall
                > Math.min(STEADY_FALL * lastLoss, UNBENT * Math.abs(first.loss() - last().loss()))
            : fall > CLEAR_FALL * lastLoss && lowest.round() >= tail.get(tail.size() / 2).round();
    return falling
        ? said("still fell", tail.get(0), last(), "Raise rounds or local.learning-rate")
        : Optional.empty();
  }

  private List<Level> tail() {
    double wanted = TAIL * learningSince(levels.get(0));
    int from = levels.size() - 2;
    while (from > 0 && learningSince(levels.get(from - 1)) <= wanted) {
      from--;
    }
    return levels.subList(from, levels.size());
  }

  private double learningSince(Level level) {
    return IntStream.rangeClosed(level.round() + 1, last().round())
        .mapToDouble(round -> job.local().learningRate(round, job.rounds()))
        .sum();
  }

  private Optional<String> said(String verb, Level from, Level to, String remedy) {
    return Optional.of(
        String.format(
            Locale.ROOT,
            "training has not converged: the %s loss %s by %.2g from round %d to %d. %s",
            job.evaluatesOnTest() ? "test" : "validation",
            verb,
            Math.abs(to.loss() - from.loss()),
            from.round(),
            to.round(),
            remedy));
  }
}
