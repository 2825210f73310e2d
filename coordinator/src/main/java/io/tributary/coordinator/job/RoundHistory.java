package io.tributary.coordinator.job;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.Scores;
import io.tributary.common.job.Statistics;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.measures.ScoreWords;
import io.tributary.common.model.KebabCase;
import io.tributary.common.program.Exchanges;
import io.tributary.common.program.SummedScores;
import io.tributary.common.scores.RightAnswers;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.Json;
import io.tributary.common.tags.ThresholdCounts;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.coordinator.round.EvaluationState;
import io.tributary.coordinator.round.HeldOutLoss;
import io.tributary.coordinator.round.RoundEffect;
import io.tributary.coordinator.round.SiteState;
import io.tributary.coordinator.round.SiteTask;
import io.tributary.coordinator.round.SiteTasks;
import io.tributary.coordinator.round.UpdateReceipt;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the job's history: measures each attempt from its start, and appends one {@link
 * RoundRecord} when it has ended. After a restart it knows what the ledger kept of it; what is
 * measured (time, bytes) is measured from the restart. Confined to the owner's thread.
 */
final class RoundHistory {
  private static final Logger LOG = LoggerFactory.getLogger(RoundHistory.class);
  private static final double MILLIS_PER_SECOND = 1000;
  private static final ObjectMapper JSON =
      JsonMapper.builder().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES).build();

  /** Under which the initial weights are evaluated and recorded. */
  static final int INITIAL_ATTEMPT = 1;

  private static final int FORMAT = 2;

  private record Key(int round, int attempt) {}

  private final JobContext context;
  private final List<RoundRecord> recent = new ArrayList<>();
  private final List<Double> overheads = new ArrayList<>();
  private final Set<Key> recorded = new HashSet<>();

  private Instant startedAt = Instant.EPOCH;
  private long startedMillis;
  private long busyAtStart;
  private long upAtStart;
  private long downAtStart;

  private RoundRecord.HeldOut initial; // null before round 0 has its record
  private final BestRound best;
  private final FrozenSites frozen;
  private final SeenClasses classes;

  RoundHistory(JobContext context) {
    this.context = context;
    this.classes = new SeenClasses(context.spec());
    this.frozen = new FrozenSites(context.spec());
    this.best = new BestRound(context.spec(), List.of());
  }

  /** A round, its next attempt or the first evaluation starts. */
  void start() {
    startedAt = context.wallClock().instant();
    startedMillis = context.now();
    busyAtStart = context.activity().busyMillis(startedMillis);
    upAtStart = context.gateway().bytesUp();
    downAtStart = context.gateway().bytesDown();
  }

  /** Takes up what the ledger kept of an earlier life of the job. */
  void restore() {
    for (String json : context.ledger().records(context.runId())) {
      try {
        RoundRecord record = JSON.readValue(json, RoundRecord.class);
        best.add(record);
        remember(record);
        context.progress().restore(record.pace());
      } catch (JsonProcessingException e) {
        LOG.warn(
            "job={} a kept record cannot be read: {}", context.runId(), e.getOriginalMessage());
      }
    }
  }

  /** Whether the attempt has its record. */
  boolean has(int round, int attempt) {
    return recorded.contains(new Key(round, attempt));
  }

  /** The initial weights were evaluated. */
  void initial(String modelDigest, RoundRecord.HeldOut heldOut) {
    RoundEffect.RecordAttempt attempt =
        new RoundEffect.RecordAttempt(
            INITIAL_ATTEMPT, Optional.of(modelDigest), heldOut.reason(), SiteTasks.EMPTY);
    append("initial", new RoundResult(0, 0, modelDigest, attempt, Optional.empty()), heldOut);
  }

  /** An attempt was aborted; the next one is measured from here. */
  void aborted(ModelReference base, RoundEffect.RecordAttempt attempt) {
    if (!base.next().isExchange()) { // of a solve, only the end is recorded
      append(
          "aborted",
          new RoundResult(
              base.next().round(), base.round() + 1, base.digest(), attempt, Optional.empty()),
          null);
      start();
    }
  }

  /** A round was committed and its model evaluated; null if the job leaves that out. */
  void committed(RoundResult result, RoundRecord.HeldOut heldOut) {
    append(result.round() == 0 ? Exchanges.SOLVED : "committed", result, heldOut);
  }

  /** Gives the kept model's record the evaluation whose answers were summed under masks. */
  void summed(RoundRecord kept, EvaluationState.Finished evaluation, AnswerSums total) {
    RoundRecord.HeldOut heldOut;
    try {
      heldOut = heldOut(evaluation, Optional.of(total));
    } catch (IllegalArgumentException e) {
      LOG.warn("job={} has no total of its scores: {}", context.runId(), e.getMessage());
      return;
    }
    if (heldOut.scores() != null) {
      RoundRecord record = Kinds.with(kept, "held-out", heldOut);
      context
          .ledger()
          .replaceRecord(context.runId(), kept.round(), kept.attempt(), Json.of(record));
      recent.replaceAll(each -> each.equals(kept) ? record : each);
      best.replace(kept, record);
      context.journal().accept(record);
      logScores(record);
    }
  }

  /**
   * Whether the sites of a pooled table are asked for their own scores. The total, less these, must
   * be of enough sites: its histograms of those that keep theirs, and its loss of those that give
   * none.
   *
   * @param otherwise holds if no site has given only a main score
   */
  boolean asksOwnScores(int sequence, boolean otherwise) {
    if (initial == null || !initial.hasMainScores()) {
      return otherwise;
    }
    Set<SiteName> silent =
        new HashSet<>(RoundPlans.sitesOf(context.ledger(), context.job(), sequence));
    int all = silent.size();
    initial.sites().stream()
        .filter(site -> site.mainScore() != null)
        .forEach(site -> silent.remove(new SiteName(site.site())));
    return all - silent.size() >= PrivacyRules.FEWEST_MEMBERS
        && (silent.isEmpty()
            || initial.sites().stream()
                    .filter(
                        site -> site.loss() == null && silent.contains(new SiteName(site.site())))
                    .count()
                >= PrivacyRules.FEWEST_MEMBERS);
  }

  /** Returns how many sites have answered the last evaluation. */
  int sitesLately() {
    return best.kept(false)
        .map(last ->
            (int) last.heldOut().sites().stream().filter(site -> site.loss() != null).count())
        .orElse(0);
  }

  List<RoundRecord> recent() {
    return List.copyOf(recent);
  }

  /** Says whether the round after the last record is taken back, before its fold and after it. */
  Optional<RoundRecord.TakenBack> takeBack(int sequence, SiteTasks tasks) {
    String metric = JobSpec.TRAINING_METRICS.getFirst();
    return best.divergence()
        .decide(() ->
            context.ledger().uploads(context.runId(), sequence).stream()
                .filter(row ->
                    row.state() == UploadRow.State.COMMITTED
                        || row.state() == UploadRow.State.FOLDED)
                .filter(row ->
                    tasks.containsKey(row.site()) && tasks.get(row.site()).receipt().isPresent())
                .filter(row -> row.metrics().containsKey(metric))
                .collect(
                    Collectors.toMap(row -> row.site().value(), row -> row.metrics().get(metric))));
  }

  FrozenSites frozen() {
    return frozen;
  }

  SeenClasses classes() {
    return classes;
  }

  BestRound best() {
    return best;
  }

  /** Median over committed rounds, or null if there is none. */
  Double overheadSecondsMedian() {
    if (overheads.isEmpty()) {
      return null;
    }
    List<Double> sorted = new ArrayList<>(overheads);
    Collections.sort(sorted);
    int middle = sorted.size() / 2;
    return sorted.size() % 2 == 1
        ? sorted.get(middle)
        : (sorted.get(middle - 1) + sorted.get(middle)) / 2;
  }

  private void append(String outcome, RoundResult result, RoundRecord.HeldOut heldOut) {
    int round = result.round();
    RoundEffect.RecordAttempt attempt = result.attempt();
    if (has(round, attempt.attempt())) {
      return;
    }
    List<RoundRecord.Site> sites = sites(result.sequence(), attempt.tasks());
    long now = context.now();
    long wallMillis = now - startedMillis;
    long busyMillis = context.activity().busyMillis(now) - busyAtStart;
    RoundRecord record =
        new RoundRecord(
            context.job().name(),
            round,
            attempt.attempt(),
            outcome,
            attempt.reason(),
            startedAt.toString(),
            sites.stream().map(RoundRecord.Site::site).toList(),
            sites,
            result.baseDigest(),
            attempt.modelDigest().orElse(null),
            heldOut,
            context.gateway().bytesUp() - upAtStart,
            context.gateway().bytesDown() - downAtStart,
            wallMillis / MILLIS_PER_SECOND,
            (wallMillis - busyMillis) / MILLIS_PER_SECOND,
            context.progress().pace(),
            result.solve().map(solve -> KebabCase.of(solve.outcome())).orElse(null),
            classes.untrainedAfter(sites),
            outcome.equals("initial") && isGuarded() ? FORMAT : null,
            outcome.equals("committed")
                ? takeBack(result.sequence(), attempt.tasks()).orElse(null)
                : null,
            null);
    record = best.addAndConclude(record);
    remember(record);
    // durable before the next attempt opens: afterwards the ledger cannot rebuild it
    context.ledger().addRecord(context.runId(), round, attempt.attempt(), Json.of(record));
    context.crash().reached(CrashMoment.ROUND_RECORDED);
    context.journal().accept(record);
    logScores(record);
  }

  private void logScores(RoundRecord record) {
    RoundRecord.HeldOut heldOut = record.heldOut();
    record.retreatText().ifPresent(text -> LOG.info("job={} {}", context.runId(), text));
    if (heldOut != null && heldOut.scores() != null) {
      LOG.info(
          "job={} round={} {}",
          context.runId(),
          ShownRound.of(context.spec(), record.round(), record.outcome()),
          ScoreWords.sentence(context.spec(), heldOut.scores()));
    }
  }

  private void remember(RoundRecord record) {
    recorded.add(new Key(record.round(), record.attempt()));
    if (recent.size() == JobStatus.MAX_HISTORY) {
      recent.removeFirst();
    }
    recent.addLast(record);
    frozen.add(record);
    classes.add(record);
    context.models().retain(best.neededDigests());
    if (record.outcome().equals("initial")) {
      initial = record.heldOut();
    }
    if (record.outcome().equals("committed")) {
      overheads.add(record.overheadSeconds());
    }
  }

  private List<RoundRecord.Site> sites(int round, SiteTasks tasks) {
    if (tasks.isEmpty()) {
      return List.of();
    }
    Map<SiteName, List<UploadRow>> uploads =
        context.ledger().uploads(context.runId(), round).stream()
            .collect(Collectors.groupingBy(UploadRow::site));
    List<RoundRecord.Site> sites = new ArrayList<>();
    tasks.forEach((name, task) -> {
      Optional<UpdateReceipt> receipt = task.receipt();
      sites.add(
          new RoundRecord.Site(
              name.value(),
              task.state().label(),
              reason(task.state()),
              task.attempt(),
              task.rejoins(),
              receipt.map(UpdateReceipt::weight).orElse(null),
              receipt.map(UpdateReceipt::updateDigest).orElse(null),
              receipt
                  .flatMap(known ->
                      AttemptRows.upload(
                          name, task.attempt(), uploads.getOrDefault(name, List.of())))
                  .map(upload -> new TreeMap<>(upload.metrics()))
                  .orElse(null)));
    });
    return Collections.unmodifiableList(sites);
  }

  private static String reason(SiteState state) {
    return state.reason().isEmpty() ? null : state.reason();
  }

  /**
   * Returns a validation that secure aggregation has added up.
   *
   * @param own the sites' answers beside it. One that keeps its scores back reports a loss of 0
   */
  RoundRecord.HeldOut heldOut(SummedScores total, int sequence, List<RoundRecord.SiteLoss> own) {
    Map<String, RoundRecord.SiteLoss> told =
        own.stream()
            .filter(site -> site.loss() != null && site.loss() > 0)
            .collect(Collectors.toMap(RoundRecord.SiteLoss::site, site -> site));
    List<RoundRecord.SiteLoss> sites =
        RoundPlans.sitesOf(context.ledger(), context.job(), sequence).stream()
            .sorted()
            .map(site ->
                told.getOrDefault(
                    site.value(),
                    new RoundRecord.SiteLoss(
                        site.value(),
                        SummedScores.STATE,
                        "its scores are only in the total",
                        null,
                        null,
                        null,
                        null)))
            .toList();
    try {
      total.answers().requirePossible(context.spec(), total.scored());
      return new RoundRecord.HeldOut(
          new HeldOutLoss(total.loss(), total.examples()).loss(),
          total.loss(),
          total.examples(),
          SummedScores.REASON,
          sites,
          classes.scores(total.answers(), total.scored(), null),
          null,
          null,
          classes.unscored(total.answers()),
          null);
    } catch (IllegalArgumentException e) {
      return new RoundRecord.HeldOut(
          null,
          0,
          0,
          "no loss: the sites have withheld their validation, or one has sent wrong sums",
          List.of());
    }
  }

  /** What the sites have reported, together. */
  RoundRecord.HeldOut heldOut(EvaluationState.Finished evaluation) {
    return heldOut(evaluation, Optional.empty());
  }

  /**
   * Without a masked total, there are no scores of all sites if one keeps its answers to itself.
   */
  private RoundRecord.HeldOut heldOut(
      EvaluationState.Finished evaluation, Optional<AnswerSums> total) {
    List<HeldOutLoss> reports = new ArrayList<>();
    AnswerSums answers = AnswerSums.NONE;
    for (SiteTask task : evaluation.tasks().values()) {
      if (task.state() instanceof SiteState.Reported reported
          && !reported.loss().answers().equals(AnswerSums.NONE)) {
        answers = answers.plus(reported.loss().answers());
      }
    }
    boolean partial =
        evaluation.tasks().values().stream()
            .anyMatch(task ->
                task.state() instanceof SiteState.Reported reported
                    && reported.loss().mainScore() != null);
    if (partial) {
      answers = total.orElse(AnswerSums.NONE);
    }
    Double threshold =
        (ValidationJob.isOne(context.spec())
                ? context.models().firstThreshold()
                : new ThresholdCounts(answers.byThreshold()).best())
            .orElse(null);
    long answered = 0;
    List<RoundRecord.SiteLoss> sites = new ArrayList<>();
    for (Map.Entry<SiteName, SiteTask> entry : evaluation.tasks().entrySet()) {
      SiteState state = entry.getValue().state();
      Double loss = null;
      Long exampleCount = null;
      Scores scores = null;
      RightAnswers right = null;
      Map<String, Double> main = null;
      if (state instanceof SiteState.Reported reported) { // in the order of names: fixed sums
        reports.add(reported.loss());
        loss = reported.loss().loss();
        exampleCount = reported.loss().exampleCount();
        right = reported.loss().rightAnswers();
        main = reported.loss().mainScore();
        scores = reported.loss().answers().scores(context.spec(), exampleCount, threshold);
        if (scores != null) {
          answered += exampleCount;
          // The rows of these tables would be a few patients.
          scores = Kinds.with(Kinds.with(scores, "calibration", null), "thresholds", null);
        }
      }
      sites.add(
          new RoundRecord.SiteLoss(
              entry.getKey().value(),
              state.label(),
              reason(state),
              loss,
              exampleCount,
              scores,
              right,
              main,
              state instanceof SiteState.Reported reported ? reported.loss().comparison() : null));
    }
    HeldOutLoss.Sum loss = HeldOutLoss.union(reports);
    if (partial) {
      answered = loss.exampleCount();
      answers.requirePossible(context.spec(), answered);
    }
    long asked = // a report that failed a check is no answer: else one liar's could stand for all
        evaluation.tasks().values().stream()
            .filter(task -> !(task.state() instanceof SiteState.Refused no) || no.failedCheck())
            .count();
    double share = context.spec().round().evaluationShare();
    boolean stated = !reports.isEmpty() && reports.size() >= share * asked;
    String reason = evaluation.reason();
    if (!stated && !sites.isEmpty()) {
      reason =
          asked == 0
              ? "no loss: no site has reported one; the first task was " + sites.get(0).reason()
              : "no loss: %d of %d sites gave a valid report, round.evaluation-quorum is %s; %s"
                  .formatted(reports.size(), asked, share, reason);
    }
    return new RoundRecord.HeldOut(
        stated ? loss.loss() : null,
        loss.lossTotal(),
        loss.exampleCount(),
        reason,
        sites,
        stated ? classes.scores(answers, answered, threshold) : null,
        reports.stream()
            .map(HeldOutLoss::statistics)
            .filter(Objects::nonNull)
            .reduce(Statistics::plus)
            .orElse(null),
        PrivateResults.of(context.spec(), reports, stated),
        stated ? classes.unscored(answers) : null,
        stated
            ? reports.stream()
                .map(HeldOutLoss::rightAnswers)
                .filter(Objects::nonNull)
                .reduce(RightAnswers::plus)
                .orElse(null)
            : null);
  }

  /** A user's own trainer may report any figure as its loss, and may ignore the job's rate. */
  private boolean isGuarded() {
    return context.models().guardsTraining() && context.spec().model().external() == null;
  }
}
