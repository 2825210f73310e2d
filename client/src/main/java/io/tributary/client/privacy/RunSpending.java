package io.tributary.client.privacy;

import io.tributary.client.home.SpendFile;
import io.tributary.client.home.SpendFile.Draw;
import io.tributary.client.home.SpendFile.Line;
import io.tributary.client.home.SpendFile.Plan;
import io.tributary.common.config.Kinds;
import io.tributary.common.privacy.Accountant;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.wire.TaskId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The lines of one run, added up. */
final class RunSpending {
  private record Step(double rate, double sigma) {}

  final Map<Step, Double> steps = new HashMap<>();
  final Map<String, Line> judged = new HashMap<>(); // by model
  @Nullable Plan plan; // null for lines that were added by hand
  @Nullable Line lastUpdate;
  long updates;
  long missing;
  long sampled; // updates and missing rounds that have drawn samples
  double judging; // its cost at order 1
  int round; // the newest that is behind it

  int chargedThrough; // the newest round or exchange that has a line
  int savedHalves; // of evaluations, for a score

  void add(Line line) {
    switch (line.kind()) {
      case Line.TRAIN -> {
        updates++;
        lastUpdate = line;
        steps.merge(new Step(line.rate(), line.sigma()), (double) line.steps(), Double::sum);
      }
      case Line.JUDGE -> {
        judged.put(line.model(), line);
        savedHalves =
            line.score() != null && line.score().sigma() == 0
                ? savedHalves + (line.guesses() ? 2 : 1)
                : 0;
        judging += Accountant.cost(1, line.sigma(), 1);
      }
      case Line.MISSING -> {
        missing += line.rounds();
        if (line.judgeSigma() != null) {
          savedHalves = 0; // a lost evaluation may have used them
        }
        steps.merge(
            new Step(line.rate(), line.sigma()),
            (double) line.steps() * line.rounds(),
            Double::sum);
        judging +=
            line.judgeSigma() == null
                ? 0
                : line.rounds() * Accountant.cost(1, line.judgeSigma(), 1);
      }
      default -> throw new IllegalArgumentException("a line is of kind " + line.kind());
    }
    if (line.samples()) {
      sampled += Objects.requireNonNullElse(line.rounds(), 1);
    }
    if (line.round() != null && !line.kind().equals(Line.JUDGE)) {
      chargedThrough = Math.max(chargedThrough, line.round());
    }
    round = Math.max(round, line.round() == null ? 0 : line.round());
  }

  double training(int order) {
    return steps.entrySet().stream()
        .mapToDouble(each ->
            each.getValue() * Accountant.cost(each.getKey().rate(), each.getKey().sigma(), order))
        .sum();
  }

  /** Returns the draw that no line has paid for. */
  Optional<Draw> openDraw() {
    return Optional.ofNullable(plan).map(Plan::draw).filter(draw -> draw.after() == sampled);
  }

  /** What that costs. */
  double drawn(int order) {
    return openDraw()
        .map(draw -> draw.steps() * Accountant.cost(draw.rate(), draw.sigma(), order))
        .orElse(0.0);
  }

  /** What the training costs the budget. Noise that was shared in digits cannot be relied on. */
  double charged(int order) {
    return training(order) + (sharedInDigits() ? savedBySharing(order) : 0);
  }

  /** Whether release 0.3.0 has planned the run with shared noise. */
  boolean sharedInDigits() {
    return plan != null
        && plan.sums() != null
        && plan.sums().ownSigma() < plan.sums().sigma()
        && !reliesOnOthers();
  }

  /**
   * Returns the noise of the run's next exchange. If it was planned in digits, the site now adds
   * all of it. The next higher sigma tells those lines from the ones that cost more.
   */
  SpendFile.Sums nextSums() {
    SpendFile.Sums sums = Objects.requireNonNull(plan).sums();
    double whole = Math.nextUp(sums.sigma());
    return sharedInDigits() ? new SpendFile.Sums(sums.schedule(), whole, whole, null) : sums;
  }

  /** Whether an upload may have only a share of the noise, in digits. */
  boolean isUnsafe(Line update) {
    return sharedInDigits() && update.sigma() != nextSums().sigma();
  }

  boolean reliesOnOthers() {
    return plan != null
        && (plan.ownSigma() != null || (plan.sums() != null && plan.sums().totalsOnly() != null));
  }

  /** A record stands on one side in a run. */
  double spent(int order) {
    return Math.max(charged(order) + drawn(order), judging * order);
  }

  /** With so many more rounds of a plan, and the evaluations before and after them. */
  double with(Plan by, int rounds, int order) {
    long judgings = Math.max(0, Math.min(rounds + 1, by.evaluations() - evaluations()));
    return Math.max(
        charged(order) + Math.max(drawn(order), by.costOfLast(rounds, order)),
        judging * order + judgings * Accountant.cost(1, by.judgeSigma(), order));
  }

  boolean hasNoisyHead() {
    return plan != null && plan.sums() != null;
  }

  /** A missing round stands for an evaluation too, but a noisy head's have lines of their own. */
  long evaluations() {
    return judged.size() + (hasNoisyHead() ? 0 : missing);
  }

  /** What is spent if no other site's noise can be relied on. */
  double spentWithoutTrust(int order) {
    return Math.max(training(order) + savedBySharing(order) + drawnAlone(order), judging * order);
  }

  private double drawnAlone(int order) {
    return plan != null && plan.ownSigma() != null && openDraw().isPresent()
        ? Accountant.cost(plan.rate(), plan.ownSigma(), order)
        : drawn(order);
  }

  private double savedBySharing(int order) {
    if (plan != null && plan.ownSigma() != null) {
      return steps.getOrDefault(new Step(plan.rate(), plan.sigma()), 0.0)
          * (Accountant.cost(plan.rate(), plan.ownSigma(), order)
              - Accountant.cost(plan.rate(), plan.sigma(), order));
    } else if (!hasNoisyHead()) {
      return 0;
    }
    SpendFile.Sums sums = Objects.requireNonNull(plan).sums();
    return steps.getOrDefault(new Step(1, sums.sigma()), 0.0)
        * (Accountant.cost(1, sums.ownSigma(), order) - Accountant.cost(1, sums.sigma(), order));
  }

  /**
   * Returns the lines for a noisy head's lost releases. Its steps differ in cost, so all since the
   * newest line count.
   */
  List<Line> lostLines(String name, long lostUploads, int lastSequence, int allEvaluations) {
    Plan plan = Objects.requireNonNull(this.plan);
    List<Line> lines = new ArrayList<>();
    for (int i = judged.size(); i < allEvaluations; i++) {
      lines.add(
          Kinds.with(
              Line.judge(
                  new TaskId(name, 0, 1, TaskId.Kind.EVALUATE),
                  plan.judgeSigma(),
                  LogEntry.NOTHING,
                  0,
                  0),
              "model",
              "lost-" + i));
    }
    int first = lastSequence - chargedThrough >= lostUploads ? chargedThrough + 1 : 1;
    for (int sequence = first; lostUploads > 0 && sequence <= lastSequence; sequence++) {
      int units = plan.sums().schedule().unitsOf(sequence);
      lines.add(
          Kinds.with(
              units > 0
                  ? Line.missing(name, 1, plan.sums().sigma(), 1, units, null)
                  : Line.missing(name, 1, plan.sigma(), plan.rate(), plan.steps(), null),
              "round",
              sequence));
    }
    return lines;
  }
}
