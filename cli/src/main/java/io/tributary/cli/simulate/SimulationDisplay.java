package io.tributary.cli.simulate;

import io.tributary.cli.job.RunEnding;
import io.tributary.cli.progress.Activity;
import io.tributary.cli.progress.TimeLeft;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.measures.Measure;
import io.tributary.common.time.Durations;
import io.tributary.coordinator.job.BestRound;
import io.tributary.coordinator.job.JobNote;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.results.Round;
import io.tributary.coordinator.results.RoundsTable;
import io.tributary.coordinator.results.RunResult;
import io.tributary.simulation.virtual.Deal;
import io.tributary.simulation.virtual.RoundLine;
import io.tributary.simulation.virtual.SimulationListener;
import io.tributary.simulation.virtual.SimulationResult;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Shows a simulation to people: a line for each round as it comes, and how far the rest is. */
final class SimulationDisplay implements SimulationListener, Supplier<Activity> {
  /** The width of all columns with five scores. */
  static final int WIDEST_ROW = 114;

  private static final int SHOWN_SITES = 20;
  private static final int SHOWN_CLASSES = 10;

  private final PrintWriter out;
  private final double rounds;
  private final String unit;
  private final Objective objective;
  private final TimeLeft timeLeft = new TimeLeft(System::nanoTime);
  private final LongAdder steps = new LongAdder();
  private final LongAdder tasks = new LongAdder();
  private final SolveProgress solve = new SolveProgress();
  private final Map<String, Double> compared = new ConcurrentHashMap<>();
  private final JobSpec job;
  private final RoundsTable table;
  private final List<RoundRecord> records = new ArrayList<>();
  private List<JobNote> notes = List.of();
  private boolean resumed;
  private volatile boolean encodesOnce;
  private volatile int sites;
  private volatile int lastRound;
  private volatile long allSteps;
  private final LongAdder earlierSteps = new LongAdder(); // of the rounds before a resume
  private double stepsOfSite;
  private Optional<String> reading = Optional.empty();

  /**
   * A display.
   *
   * @param rounds how many, times the share of the sites that each asks
   * @param narrow whether it leaves the outcome and the missing sites to the report, so that five
   *     scores fit into 80 columns
   */
  SimulationDisplay(PrintWriter out, double rounds, String unit, JobSpec job, boolean narrow) {
    this.unit = unit;
    this.job = job;
    this.objective = job.objective();
    this.out = out;
    this.rounds = rounds;
    table = new RoundsTable(job);
    if (narrow) {
      table
          .updates("updates", " %7s")
          .add(
              "loss",
              " %8s",
              round -> round.isAborted() ? "aborted" : RoundsTable.number(round.all().loss(), 4))
          .seconds(" %7s", 2);
    } else {
      table
          .outcome("  %-9s")
          .updates("used/selected", " %13s")
          .sitesThatAre("dropped", " %8s")
          .sitesThatAre("late", " %5s")
          .loss(" %9s", 4)
          .seconds(" %8s", 2);
    }
    table.scores().counts();
  }

  /** Says that only a head is trained. Then the first round's pace tells nothing of the others. */
  void encodesOnce() {
    encodesOnce = true;
  }

  @Override
  public void cannotLearn(String why) {
    say("%s", BestRound.WARNING + why);
  }

  @Override
  public void willTake(String sentence) {
    say("%s", sentence);
  }

  @Override
  public void willRead(String sentence) {
    reading = Optional.of(sentence);
  }

  @Override
  public void started(int sites, long smallestBytes, long largestBytes, long stepsOfRound) {
    this.sites = sites;
    allSteps = Math.round(rounds * stepsOfRound);
    stepsOfSite = (double) stepsOfRound / sites;
    say(
        "%s with %s%,d %s%s.",
        count(sites, "virtual site"),
        smallestBytes == largestBytes ? "" : String.format(Locale.ROOT, "%,d to ", smallestBytes),
        largestBytes,
        largestBytes == 1 ? unit.replaceFirst("s$", "") : unit,
        sites == 1 ? "" : " each");
    if (objective == Objective.ANALYSIS || objective == Objective.COMPARISON) {
      return;
    }
    reading.ifPresent(out::println);
    say(
        "Rounds are scored on %s. A lower loss is better.",
        job.evaluatesOnTest() ? "the test data" : "the sites' validation data");
    if (objective == Objective.CLASSIFICATION && !Measure.isNoisy(job)) {
      say(
          "\"majority\" is the accuracy of always answering the commonest class, and \"balanced\" the mean recall of the classes.");
    }
    out.println(table.head());
  }

  @Override
  public void stepDone() {
    steps.increment();
  }

  @Override
  public void solving(int sequence, boolean encodes, long records, long total) {
    solve.advanced(sequence, encodes, records, total);
  }

  @Override
  public void comparing(String site, double share) {
    compared.put(site, share);
  }

  @Override
  public void taskOver() {
    tasks.increment();
  }

  @Override
  public void round(RoundLine line, RoundRecord record) {
    records.add(record);
    lastRound = line.round();
    solve.ended();
    if (steps.sum() == 0 && line.outcome().equals("committed")) {
      earlierSteps.add(Math.round(stepsOfSite * line.selected()));
    }
    if (objective != Objective.ANALYSIS && objective != Objective.COMPARISON) {
      if (!resumed && earlierSteps.sum() > 0 && steps.sum() > 0) {
        resumed = true;
        say("The rounds above are from an earlier call, which resumes here.");
      }
      out.println(table.row(new Round(job, record, line.wallSeconds())));
      record.retreatText().ifPresent(out::println);
    }
  }

  @Override
  public Activity get() {
    if (!compared.isEmpty()) {
      double done = compared.values().stream().mapToDouble(share -> share).sum() / sites;
      return Activity.working("comparing the models: " + Math.round(100 * done) + "% done");
    }
    if (allSteps == 0) {
      return Activity.working("splitting the data among the sites");
    }
    if (objective == Objective.ANALYSIS) {
      return Activity.working(
          "computing round "
              + (lastRound + 1)
              + ", "
              + count(tasks.sum(), "answer")
              + " of sites so far");
    }
    Optional<String> solving = solve.text();
    if (solving.isPresent()) {
      return Activity.working(solving.get());
    }
    long done = earlierSteps.sum() + steps.sum();
    if (done == 0) {
      return Activity.working(
          tasks.sum() >= sites
              ? "training: the first step"
              : "evaluating the initial model: " + tasks + " of " + sites + " sites done");
    }

    if (encodesOnce && lastRound == 0) {
      return Activity.working(
          "encoding each image once, in round 1: step "
              + done
              + " of "
              + Math.round(stepsOfSite * sites));
    }
    if (done > allSteps) { // which sites a round asks is drawn
      return Activity.working(
          "training: step " + done + ", more than the " + allSteps + " expected");
    }
    String left = timeLeft.after("step", done, allSteps);
    return Activity.working("training: step " + done + " of " + allSteps + left);
  }

  @Override
  public void ended(List<JobNote> all) {
    notes = all;
  }

  /** Adds the scores of the model that the run has kept, and the notes on it. */
  void addTo(RunEnding ending, SimulationResult result) {
    ending.scores(RunResult.of(job, records).keeping(result.modelDigest()));
    ending.add(notes);
  }

  /** Prints as much of a deal as a terminal holds. */
  public static void deal(PrintWriter out, Deal deal) {
    int shown = Math.min(SHOWN_CLASSES, deal.classes().size());
    String name =
        "%-"
            + deal.sites().keySet().stream()
                .limit(SHOWN_SITES)
                .mapToInt(String::length)
                .reduce(4, Math::max)
            + "s %8s";
    List<String> heads =
        deal.classes().stream().limit(shown).map(head -> OneLine.of(head, 24)).toList();
    String format =
        name
            + heads.stream()
                .map(head -> " %" + Math.max(5, head.length()) + "s")
                .collect(Collectors.joining())
            + (shown < deal.classes().size() ? " ...%n" : "%n");
    out.printf(format, Stream.concat(Stream.of("site", "all"), heads.stream()).toArray());
    deal.sites().entrySet().stream()
        .limit(SHOWN_SITES)
        .forEach(site ->
            out.printf(
                format,
                Stream.concat(
                        Stream.of(site.getKey(), site.getValue().stream().mapToInt(n -> n).sum()),
                        site.getValue().stream())
                    .toArray()));
    if (deal.sites().size() > SHOWN_SITES) {
      out.println("... and " + (deal.sites().size() - SHOWN_SITES) + " more");
    }
    out.println(deal.sentence());
  }

  /** Says what the run has made, and what that took. */
  void conclude(SimulationResult result) {
    if (objective == Objective.ANALYSIS) {
      if (result.isCompleted()) {
        say("Result %s", result.modelDigest());
      }
      return;
    }
    if (objective != Objective.COMPARISON) {
      say("%nModel %s", result.modelDigest());
    }
    if (result.droppedSites() > 0) {
      say(
          "The run had %s%s.",
          count(result.droppedSites(), "dropout"), solve.hasBegun() ? " in training" : "");
    }
    if (result.overheadRatio() != null) {
      Long peak = result.peakResidentBytes();
      say(
          "The simulation took %s%s.",
          Durations.ofSeconds(result.wallSeconds()),
          peak == null
              ? ""
              : String.format(Locale.ROOT, ", and at most %.0f MB of memory", peak / 1e6));
    }
  }

  @SuppressWarnings("AnnotateFormatMethod")
  private void say(String format, Object... values) {
    out.println(String.format(Locale.ROOT, format, values));
  }

  private static String count(long number, String thing) {
    return number + " " + thing + (number == 1 ? "" : "s");
  }
}
