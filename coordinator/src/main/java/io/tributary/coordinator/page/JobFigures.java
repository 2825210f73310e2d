package io.tributary.coordinator.page;

import static io.tributary.common.config.UserErrorException.usage;
import static io.tributary.common.page.Sheet.facts;
import static io.tributary.common.page.Sheet.row;

import io.tributary.common.analysis.report.ScoreSections;
import io.tributary.common.config.OneLine;
import io.tributary.common.history.Verdict;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.ShownState;
import io.tributary.common.measures.Measure;
import io.tributary.common.measures.Scored;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Look;
import io.tributary.common.page.Sheet.Section;
import io.tributary.common.privacy.Accountant;
import io.tributary.common.program.JobNoise;
import io.tributary.common.program.Payload;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.Trait;
import io.tributary.common.stated.JobMethod;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.job.AnswerShares;
import io.tributary.coordinator.job.BestRound;
import io.tributary.coordinator.job.JobMasks;
import io.tributary.coordinator.job.JobNote;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.results.Round;
import io.tributary.coordinator.results.RunResult;
import io.tributary.coordinator.views.SiteShares;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The figures and sentences that a job's live page and its report share. */
final class JobFigures {
  private static final Map<String, String> CSV_HEADS =
      Map.of(
          "last error",
          "last trouble",
          "validation tokens",
          "held-out examples",
          "token accuracy",
          "accuracy",
          "tokens",
          "examples",
          "time",
          "seconds",
          "overhead",
          "overhead seconds",
          "from sites",
          "bytes up",
          "to sites",
          "bytes down");

  private final Ledger ledger;
  private final JobRow row;
  private final JobSpec job;

  JobFigures(Ledger ledger, JobRow row) {
    this(ledger, row, row.spec());
  }

  private JobFigures(Ledger ledger, JobRow row, JobSpec job) {
    this.ledger = ledger;
    this.row = row;
    this.job = job;
  }

  /** Returns the figures that name states and scores as another job does. */
  JobFigures with(JobSpec other) {
    return new JobFigures(ledger, row, other);
  }

  static JobRow named(Ledger ledger, String name) {
    return ledger
        .jobNamed(name)
        .orElseThrow(() ->
            usage("there is no job " + OneLine.of(name) + ": `tributary job list` shows all"));
  }

  Section yaml(Function<JobSpec, String> writer) {
    return new Sheet.Text(
        job.method().isAnalysis() ? "The job" : "The job, with all defaults", writer.apply(job));
  }

  Cell state(ShownState state, int round, String reason) {
    boolean planned = !job.method().isAnalysis(); // an analysis has only an upper bound
    return new Cell(
        (job.rounds() == 0 ? "" : "Round " + round + (planned ? " of " + job.rounds() : "") + ", ")
            + (reason == null || reason.isEmpty()
                ? state.toString()
                : reason.startsWith(state.toString()) ? reason : state + ": " + reason),
        look(state),
        state == ShownState.RUNNING ? Math.max(0, round - 1) : round,
        planned ? job.rounds() : 0);
  }

  private static Look look(ShownState state) {
    return switch (state) {
      case COMPLETED -> Look.GOOD;
      case WAITING, PAUSED, STOPPED -> Look.WARN;
      case FAILED -> Look.BAD;
      default -> Look.PLAIN;
    };
  }

  /** Returns the look of a round's outcome, or of a site's part in it. */
  static Look look(String outcome) {
    return switch (outcome) {
      case "late" -> Look.WARN;
      case "aborted", "dropped", "refused" -> Look.BAD;
      default -> Look.PLAIN;
    };
  }

  Map<String, Cell> results(JobView view, RunResult result) {
    if (!result.hasScores()) {
      return job.method().isAnalysis()
          ? facts("analysis", job.analysis().method())
          : facts("result", job.objective().toString());
    }
    Optional<Round> kept = result.kept();
    Scored all = result.after();
    Measure main = result.main();
    Map<String, Cell> facts = new LinkedHashMap<>();
    result
        .before()
        .filter(first -> !kept.equals(Optional.of(first)))
        .flatMap(first -> first.all().get(main))
        .ifPresent(
            value -> facts.put(main.head(job) + " before", Cell.of(value.brief(), Look.SCORE)));
    Stream.concat(Stream.of(main, Measure.LOSS), Measure.of(job).stream().filter(Measure::isScore))
        .distinct()
        .filter(measure -> measure != Measure.LOSS || all.value(Measure.CAPPED_LOSS) == null)
        .forEach(measure ->
            all.get(measure)
                .ifPresent(value ->
                    facts.put(
                        title(measure, kept),
                        Cell.of(value, measure == main ? Look.SCORE : Look.PLAIN))));
    if (all.answers() == null) {
      kept.flatMap(Round::answerShares)
          .ifPresent(shares ->
              facts.put(Measure.ANSWER_ACCURACY.title(job), Cell.of(shares.pooled(), Look.WARN)));
    }
    if (kept.filter(Round::noiseHidesAuc).isPresent()) {
      facts.put(Measure.AUC.title(job), Cell.of("hidden by noise", Look.WARN));
    }
    facts.putAll(
        facts(
            "verdict",
            result
                .conclusion()
                .map(end ->
                    Cell.of(
                        end.verdict().text(),
                        end.verdict() == Verdict.BETTER ? Look.PLAIN : Look.WARN))
                .orElse(null),
            "the model is",
            all.scores() == null ? null : all.scores().verdict(),
            "the scores cover",
            kept.flatMap(ClassFigures::coverage).map(text -> Cell.of(text, Look.WARN)).orElse(null),
            "the scores are of",
            kept.filter(_ -> job.rounds() > 0)
                .map(round ->
                    (round.isInitial() ? "the model before training" : "round " + round.number())
                        + (result.rounds().stream()
                                .anyMatch(
                                    later -> later.isEvaluated() && later.number() > round.number())
                            ? ", whose model the job keeps"
                            : "")
                        + (job.protectsRecords() ? ", with noise" : ""))
                .orElse(null),
            "validated on",
            kept.filter(Round::isScoredBySites)
                .map(round -> round.scoredSites(view))
                .map(sites ->
                    Cell.of(sites.names(), sites.others().isEmpty() ? Look.PLAIN : Look.WARN))
                .orElse(null)));
    return facts;
  }

  private String title(Measure measure, Optional<Round> kept) {
    return measure.title(job)
        + kept.filter(any -> measure == Measure.LOSS && job.keep() == JobSpec.Keep.BEST)
            .map(round -> " of round " + round.number())
            .orElse("");
  }

  /** Who asked whom, and why. */
  Map<String, Cell> study(JobView view) {
    return facts(
        "study",
        job.study(),
        "purpose",
        job.purpose(),
        "reference",
        job.reference(),
        "data set",
        job.dataset(),
        "method",
        JobMethod.name(job).orElse(null),
        "owner",
        view.submittedBy());
  }

  /** How many sites a round takes, and what protects their updates. */
  Section settings(List<RoundRecord> records) {
    Map<String, Cell> settings = protection(records);
    settings.putAll(facts("sites per round", job.round().cohort(), "quorum", job.round().quorum()));
    return new Sheet.Facts("Privacy and participation", settings);
  }

  /** A table whose CSV file has fixed column names, because scripts read them. */
  static Sheet.Table table(String title, List<String> heads, List<List<Object>> rows) {
    return new Sheet.Table(
        title,
        heads,
        rows,
        heads.stream()
            .map(head -> CSV_HEADS.getOrDefault(head, head.replace("validation ", "held-out ")))
            .toList());
  }

  /** What speaks against the model of a completed job. */
  List<Section> warnings(List<RoundRecord> history) {
    return new BestRound(job, history)
        .notConverged().stream()
            .<Section>map(why -> new Sheet.Prose("Warning", Look.WARN, List.of(why)))
            .toList();
  }

  /** Each site's rounds and its share of the weight, once a site has contributed. */
  public static List<Section> contributors(JobSpec job, List<JobDetails.Contributor> sites) {
    return sites.isEmpty()
        ? List.of()
        : List.of(
            new Sheet.Table(
                "Contributions",
                SiteShares.heads(),
                sites.stream().map(site -> List.<Object>copyOf(SiteShares.cells(site))).toList()),
            new Sheet.Prose("Share of weight", Look.PLAIN, List.of(SiteShares.legend(job))));
  }

  public static List<Section> notes(List<JobNote> notes) {
    return notes.isEmpty()
        ? List.of()
        : List.of(
            new Sheet.Prose(
                "Notes",
                notes.stream().anyMatch(JobNote::isWarning) ? Look.WARN : Look.PLAIN,
                notes.stream().map(JobNote::text).toList()));
  }

  static List<Section> answers(Optional<Round> kept) {
    return kept.flatMap(Round::answerShares).map(AnswerShares::sections).orElse(List.of());
  }

  static List<Section> calibration(Optional<Round> kept) {
    return ScoreSections.of(kept.map(round -> round.recorded().scores()).orElse(null));
  }

  /** What protects the updates, after these rounds. */
  private Map<String, Cell> protection(List<RoundRecord> records) {
    String privacy =
        job.protectsRecords()
            ? spent(records.isEmpty() ? 0 : records.get(records.size() - 1).round() + 1)
            : "no noise is added";
    String masks =
        JobMasks.members(ledger, row)
            .map(members ->
                "the coordinator sees only sums of at least %d updates; it takes %d of the committee (%s) to reveal a sum"
                    .concat(
                        Trait.POOLED_CELLS.holdsFor(job)
                            ? ""
                            : ". Weights, metrics and evaluations are not hidden")
                    .formatted(
                        job.round().quorum(),
                        members.threshold(),
                        members.names().stream()
                            .map(SiteName::value)
                            .collect(Collectors.joining(", "))))
            .orElse(
                job.masksUpdates()
                    ? "no committee yet, or a simulation that leaves secure aggregation out"
                    : "none: the coordinator sees each update");
    return facts("differential privacy", privacy, "secure aggregation", masks);
  }

  /**
   * What the evaluations so far have cost, which is the same at every site. Only a site knows its
   * own account.
   */
  private String spent(int evaluations) {
    PrivacyRules rules = job.privacy();
    if (RoundProgram.of(job).sends(Payload.NOISY_HEAD_SUMS) || Trait.SHARED_NOISE.holdsFor(job)) {
      return "in this job alone, up to %s (delta %s)"
          .formatted(new JobNoise(job).epsilonText(), Sheet.number(rules.delta()));
    }
    double sigma =
        Accountant.leastNoise(rules.epsilon(), rules.delta(), 1, job.rounds() + 1)
            .orElse(Accountant.MAX_NOISE);
    return String.format(
        Locale.ROOT,
        "in this job alone, epsilon about %.1f of %s spent (delta %s) for the validation records; the training records have the same bound, and may have come closer to it",
        Accountant.epsilon(order -> evaluations * Accountant.cost(1, sigma, order), rules.delta()),
        Sheet.number(rules.epsilon()),
        Sheet.number(rules.delta()));
  }
}
