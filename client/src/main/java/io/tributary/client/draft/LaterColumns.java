package io.tributary.client.draft;

import io.tributary.common.config.OneLine;
import io.tributary.common.model.AnalysisRules.Method;
import java.util.Arrays;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.DoublePredicate;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the columns that may have been recorded after the baseline, such as the time and status of
 * a second endpoint. A model that adjusts for them gives false effects. It looks at evenly spaced
 * rows, and at names only where those show nothing.
 *
 * <p>The rules for times need survival data: a follow-up, or an event and a time until it. Areas,
 * doses and balances also equal one another, and grow together.
 */
@NullMarked
final class LaterColumns {
  private static final int SAMPLED_ROWS = 5_000;

  /** No analysis takes more covariates, and pairs of more columns would take long. */
  private static final int MAX_PAIRED = 200;

  /** With fewer different values, two columns are often equal by chance. */
  private static final int MIN_TIMES = 10;

  // Correlations that a baseline column seldom reaches. Performance status has 0.6 with survival.
  private static final double WITH_TIME = 0.7;
  private static final double WITH_STATUS = 0.5;
  private static final double MISSING_WITH_TIME = 0.2;

  /** A status lies at most so many columns from its time, where its place is taken as a sign. */
  private static final int MAX_APART = 3;

  /** A correlation counts from so many standard errors. */
  private static final double MIN_Z = 4;

  private static final Pattern LATER_NAME =
      Pattern.compile(
          "(vital |patient )?status|event|(fu|surv|s)?time|(.* )?(outcome|death|dead|died|deceased|mortality|surv|survived|survival|relapsed?|recur(red|rence)?|progress(ed|ion)|readmi\\w+|discharge|length of stay|los|follow ?up|fustat|cnsr|cens\\w*|os|pfs|dfs|rfs|efs|dss|(time|days|months|years) to)( .*)?");
  private static final Pattern EARLIER_NAME =
      Pattern.compile("(.* )?(prior|prev(ious)?|history|hx|family|baseline)( .*)?");

  /** A column's numbers, or the places of its values; NaN where it has none. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Sample(ColumnProfile column, double[] cells) {
    String name() {
      return OneLine.of(column.name());
    }

    boolean mayBeTime() {
      return column.holdsAmounts()
          && column.distinctNumbers() >= MIN_TIMES
          && column.amounts().getMin() >= 0;
    }

    /** An endpoint's status may have a third value, for a competing event. */
    boolean mayBeStatus() {
      return column.isCategory() && column.values().size() <= 3;
    }

    double[] where(DoublePredicate test) {
      return DoubleStream.of(cells).map(x -> Double.isNaN(x) ? x : test.test(x) ? 1 : 0).toArray();
    }

    double[] present() {
      return DoubleStream.of(cells).map(x -> Double.isNaN(x) ? 0 : 1).toArray();
    }

    /** For each value of a status, 1 in the rows that have it. */
    List<double[]> indicators() {
      return !mayBeStatus()
          ? List.of()
          : DoubleStream.of(cells)
              .filter(Double::isFinite)
              .distinct()
              .mapToObj(value -> where(x -> x == value))
              .toList();
    }
  }

  private final int[] rows;
  private final List<Sample> candidates;
  private final Sample outcome;
  private final Map<Integer, String> reasons = new HashMap<>();

  private LaterColumns(List<ColumnProfile> columns, ColumnProfile outcome, int tableRows) {
    int count = Math.min(SAMPLED_ROWS, tableRows);
    rows = IntStream.range(0, count).map(i -> (int) ((long) i * tableRows / count)).toArray();
    candidates =
        columns.stream()
            .filter(column -> UnfitColumns.reason(column).isEmpty())
            .map(this::sample)
            .toList();
    this.outcome = sample(outcome);
  }

  /**
   * Returns the reason for each doubtful column, by its index.
   *
   * @param time the follow-up or the exposure, if the analysis has one
   * @param event the value that is the event, if the outcome has two
   */
  static Map<Integer, String> among(
      List<ColumnProfile> columns,
      ColumnProfile outcome,
      Optional<ColumnProfile> time,
      Optional<String> event,
      Method method,
      int tableRows) {
    LaterColumns found = new LaterColumns(columns, outcome, tableRows);
    if (time.isPresent()) {
      found.compareWithFollowUp(found.sample(time.get()));
    } else if (method == Method.LOGISTIC) {
      found.findTimes(
          each -> isNamedAsTime(each) || found.isShorterWithEvent(each, event.orElseThrow()));
    } else if (event.isPresent()) {
      // A number that is smaller with the event is just what a predictor looks for.
      found.findTimes(LaterColumns::isNamedAsTime);
    }
    Optional<LabelLeakage> leakage =
        Optional.of(outcome)
            .filter(
                label -> label.isCategory() && (!label.isNumber() || label.values().size() == 2))
            .map(label -> new LabelLeakage(label, false, tableRows));
    for (Sample each : found.candidates) {
      if (leakage.filter(test -> test.isIn(each.column)).isPresent()) {
        found.note(each, "it gives " + found.outcome.name() + " away");
      } else if (method != Method.TREES && isNamedAsOutcome(each.column)) {
        found.note(each, "its name suggests an outcome");
      }
    }
    return found.reasons;
  }

  static boolean isNamedAsOutcome(ColumnProfile column) {
    String name = UnfitColumns.words(column.name());
    return LATER_NAME.matcher(name).matches() && !EARLIER_NAME.matcher(name).matches();
  }

  private static boolean isNamedAsTime(Sample sample) {
    return ColumnRoles.TIME.suits(sample.column) || isNamedAsOutcome(sample.column);
  }

  /**
   * Events come before censoring. Who has none may be followed only briefly, so the sign is weak.
   */
  private boolean isShorterWithEvent(Sample time, String event) {
    double[] shortness = DoubleStream.of(ranks(time.cells)).map(rank -> -rank).toArray();
    double[] values = outcome.column.sample(rows, false);
    int place = outcome.column.values().indexOf(event);
    return isStrong(
        DoubleStream.of(values).map(x -> Double.isNaN(x) ? x : x == place ? 1 : 0).toArray(),
        shortness,
        0);
  }

  /** Returns the time of another endpoint, if the event seems to belong to that one. */
  static Optional<ColumnProfile> rivalTime(
      List<ColumnProfile> columns, ColumnProfile event, ColumnProfile time, int tableRows) {
    LaterColumns found = new LaterColumns(columns, event, tableRows);
    Sample guess = found.sample(time);
    return found.candidates.stream()
        .filter(Sample::mayBeTime)
        .filter(other ->
            found.endsWith(other, guess)
                ? found.outcomeEnds(other, guess)
                : found.endsWith(guess, other) && !found.outcomeEnds(guess, other))
        .map(Sample::column)
        .findFirst();
  }

  /** Whether the earlier of two times ends early only with one outcome, as that outcome's does. */
  private boolean outcomeEnds(Sample first, Sample last) {
    int[] early =
        IntStream.range(0, rows.length).filter(i -> first.cells[i] < last.cells[i]).toArray();
    return outcome.indicators().stream()
        .anyMatch(
            has -> IntStream.of(early).filter(i -> has[i] == 1).count() > 0.95 * early.length);
  }

  private Sample sample(ColumnProfile column) {
    return new Sample(column, column.sample(rows, column.isNumber()));
  }

  private void note(Sample sample, String why) {
    reasons.putIfAbsent(sample.column.index(), why);
  }

  private void compareWithFollowUp(Sample time) {
    double[] timeRanks = ranks(time.cells);
    for (Sample each : candidates) {
      if (!each.mayBeTime() || each.column.index() == time.column.index()) {
        continue;
      }
      if (endsWith(each, time) || endsWith(time, each)) {
        note(each, "it often equals " + time.name() + ", as the time of another endpoint does");
        findStatus(each, time);
      } else if (grows(each, timeRanks)) {
        note(each, "it grows with " + time.name());
        findStatus(each, time);
      }
    }
    for (Sample each : candidates) {
      double[] present = each.present();
      if (tellsOutcome(present)
          || isStrong(present, timeRanks, MISSING_WITH_TIME)
          || needsTime(present, time)) {
        note(each, "whether it is missing depends on the follow-up");
        candidates.stream()
            .filter(other ->
                other.indicators().stream().anyMatch(value -> isStrong(value, present, WITH_TIME)))
            .forEach(other -> note(other, "it tells whether " + each.name() + " is missing"));
      } else if (each.column.values().size() == 2
          && each.indicators().stream().anyMatch(this::tellsOutcome)) {
        note(each, "it agrees with " + outcome.name() + ", as the status of another endpoint does");
      } else if (each.indicators().stream().anyMatch(value -> needsTime(value, time))) {
        note(each, "one of its values never occurs with a short " + time.name());
      }
    }
  }

  /** The times of endpoints show in a table even if the analysis uses none. */
  private void findTimes(Predicate<Sample> isTime) {
    List<Sample> times = candidates.stream().filter(Sample::mayBeTime).limit(MAX_PAIRED).toList();
    for (Sample last : times) {
      for (Sample first : times) {
        if (first.column.index() != last.column.index()
            && endsWith(first, last)
            && (isTime.test(first) || isTime.test(last))) {
          note(first, "it often equals " + last.name() + ", as the times of two endpoints do");
          note(last, "it often equals " + first.name() + ", as the times of two endpoints do");
          compareWithFollowUp(last);
          return;
        }
      }
    }
    times.stream()
        .filter(each -> endsAtOutcome(each) && isTime.test(each))
        .forEach(each -> note(each, "it seems to be the time until " + outcome.name()));
  }

  /** Whether the rarer outcome has far smaller values, as events come before censoring. */
  private boolean endsAtOutcome(Sample time) {
    for (double[] has : outcome.indicators()) {
      double[] with = sortedWhere(time, has, 1);
      double[] without = sortedWhere(time, has, 0);
      if (with.length >= MIN_TIMES
          && with.length < without.length
          && 3 * with[3 * with.length / 4] < without[without.length / 2]) {
        return true;
      }
    }
    return false;
  }

  private static double[] sortedWhere(Sample sample, double[] indicator, int side) {
    return IntStream.range(0, indicator.length)
        .filter(i -> indicator[i] == side && !Double.isNaN(sample.cells[i]))
        .mapToDouble(i -> sample.cells[i])
        .sorted()
        .toArray();
  }

  /**
   * Whether one time hardly ever exceeds another, and often equals it. So it is with two endpoints,
   * since a patient who leaves is censored for both on one day.
   */
  private boolean endsWith(Sample first, Sample last) {
    int both = 0;
    int equal = 0;
    int above = 0;
    int equalByChance = 0;
    for (int i = 0; i < rows.length; i++) {
      double x = first.cells[i];
      if (x > 0 && last.cells[i] > 0) {
        both++;
        equal += x == last.cells[i] ? 1 : 0;
        above += x > last.cells[i] ? 1 : 0;
        equalByChance += x == last.cells[(i + rows.length / 2) % rows.length] ? 1 : 0;
      }
    }
    return equal >= Math.max(0.1 * both, 5 + 2 * equalByChance) && above <= 0.02 * both;
  }

  /**
   * Whether a number grows with the follow-up, as a time in another unit or a cumulative dose does.
   * Among the rows with one outcome that shows even if the other rows hide it.
   */
  private boolean grows(Sample number, double[] timeRanks) {
    double[] ranks = ranks(number.cells);
    return isStrong(ranks, timeRanks, WITH_TIME)
        || outcome.indicators().stream()
            .map(has ->
                IntStream.range(0, rows.length)
                    .mapToDouble(i -> has[i] == 1 ? ranks[i] : Double.NaN))
            .anyMatch(some -> isStrong(some.toArray(), timeRanks, WITH_TIME));
  }

  /** Notes the columns that seem to say whether the endpoint with this time has occurred. */
  private void findStatus(Sample other, Sample time) {
    double[] differs =
        IntStream.range(0, rows.length)
            .mapToDouble(i -> other.cells[i] == time.cells[i] ? 0 : 1)
            .toArray();
    // Tables lay out their endpoints alike, such as each status after its time.
    int apart = outcome.column.index() - time.column.index();
    int place = Math.abs(apart) <= MAX_APART ? other.column.index() + apart : -1;
    for (Sample each : candidates) {
      if ((each.mayBeStatus() && each.column.index() == place)
          || each.indicators().stream().anyMatch(value -> isStrong(value, differs, WITH_STATUS))) {
        note(each, "it seems to be the status that belongs to " + other.name());
      }
    }
  }

  private boolean tellsOutcome(double[] indicator) {
    return outcome.indicators().stream().anyMatch(value -> isStrong(indicator, value, WITH_STATUS));
  }

  /**
   * Whether a patient must live for a while to be on one side of an indicator, as for a transplant
   * or a second measurement. The shortest follow-ups then all lie on the other side.
   */
  private static boolean needsTime(double[] indicator, Sample time) {
    int[] known =
        IntStream.range(0, indicator.length)
            .filter(i -> !Double.isNaN(indicator[i] + time.cells[i]))
            .toArray();
    for (int side : new int[] {0, 1}) {
      DoubleSummaryStatistics times =
          IntStream.of(known)
              .filter(i -> indicator[i] == side)
              .mapToDouble(i -> time.cells[i])
              .summaryStatistics();
      long shorter = IntStream.of(known).filter(i -> time.cells[i] < times.getMin()).count();
      double chance = Math.pow(1 - (double) times.getCount() / known.length, (double) shorter);
      if (shorter >= 0.05 * known.length && chance < 1e-5) {
        return true;
      }
    }
    return false;
  }

  /** Whether two columns correlate by more than so much, where both have a value. */
  private static boolean isStrong(double[] x, double[] y, double least) {
    int[] both = IntStream.range(0, x.length).filter(i -> !Double.isNaN(x[i] + y[i])).toArray();
    double meanX = IntStream.of(both).mapToDouble(i -> x[i]).average().orElse(0);
    double meanY = IntStream.of(both).mapToDouble(i -> y[i]).average().orElse(0);
    double xy = 0;
    double xx = 0;
    double yy = 0;
    for (int i : both) {
      xy += (x[i] - meanX) * (y[i] - meanY);
      xx += (x[i] - meanX) * (x[i] - meanX);
      yy += (y[i] - meanY) * (y[i] - meanY);
    }
    return xy > Math.max(least, MIN_Z / Math.sqrt(both.length)) * Math.sqrt(xx * yy);
  }

  /** Equal numbers get one rank, and a missing one gets none. */
  private static double[] ranks(double[] cells) {
    double[] sorted = DoubleStream.of(cells).sorted().toArray();
    return DoubleStream.of(cells)
        .map(x -> Double.isNaN(x) ? x : Arrays.binarySearch(sorted, x))
        .toArray();
  }
}
