package io.tributary.common.history;

import io.tributary.common.config.Checks;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.program.Trait;
import io.tributary.common.store.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** A model's origin, and each job that has trained it, oldest first. */
public record ModelHistory(Origin origin, List<TrainingJob> jobs) {
  public ModelHistory {
    Checks.required("origin", origin);
    Checks.required("jobs", jobs);
    jobs = List.copyOf(jobs);
  }

  /** Returns the history of weights that no job has trained yet. */
  public static ModelHistory of(Origin origin) {
    return new ModelHistory(origin, List.of());
  }

  /**
   * Whether a job gives a model. Statistics, comparisons and all analyses but trees give a result
   * instead.
   */
  public static boolean isKeptFor(JobSpec job) {
    return !job.hasNoModel()
        && (!job.method().isAnalysis() || job.analysis().method() == AnalysisRules.Method.TREES);
  }

  /** Returns all that a job's settings tell, for a coordinator that keeps no history. */
  public static ModelHistory statedBy(JobSpec job, int rounds) {
    Origin origin =
        job.model().base() == null ? Origin.SCRATCH : Origin.ofUnrecorded(job.model().base());
    ModelHistory start =
        of(job.model().initialWeights() == null ? origin : origin.atBest(Origin.Kind.UNKNOWN));
    return trains(job)
        ? start.then(TrainingJob.of(job, null, false).at(rounds, null, null))
        : start;
  }

  /** Whether a job changes its model. One that only evaluates is no part of a history. */
  public static boolean trains(JobSpec job) {
    return job.rounds() > 0 || Trait.EXTRA_STEPS.holdsFor(job);
  }

  /** Returns the history after one more job. */
  public ModelHistory then(TrainingJob job) {
    return new ModelHistory(
        origin,
        Stream.concat(
                jobs.stream()
                    .filter(earlier -> !earlier.didNothing())
                    .map(ModelHistory::withoutClasses),
                Stream.of(job))
            .toList());
  }

  /** Only the last job's lists describe the model, and they may be long. */
  private static TrainingJob withoutClasses(TrainingJob job) {
    return Kinds.with(job, "classes", null);
  }

  /**
   * Names a last job that failed to help, the withdrawals of its sites, and the classes that the
   * model has not learned or was not scored on.
   */
  public List<String> warnings() {
    return Stream.of(
            lastJob()
                .map(TrainingJob::evaluation)
                .filter(scored -> scored.verdict() == Verdict.WORSE)
                .map(scored -> "The model's last job failed: " + Verdict.WORSE.text() + ".")
                .stream(),
            withdrawalWarnings().stream(),
            lastJob().map(TrainingJob::classes).stream()
                .flatMap(classes -> classes.sentences().stream()))
        .flatMap(lines -> lines)
        .toList();
  }

  /** Says what the plans of its jobs mean for its answers. */
  public List<String> caveats() {
    return jobs.stream()
        .flatMap(job ->
            job.notes()
                .flatMap(note -> note.caveat().stream())
                .map(text -> OneLine.of("Job " + job.name() + " " + text, Integer.MAX_VALUE)))
        .toList();
  }

  public List<String> withdrawalWarnings() {
    return jobs.stream()
        .flatMap(TrainingJob::withdrawalWarnings)
        .map(line -> OneLine.of(line, Integer.MAX_VALUE))
        .toList();
  }

  /** Returns the history of these weights on top of a base. A job that both list counts once. */
  public ModelHistory over(ModelHistory base) {
    Stream<TrainingJob> onlyInBase =
        base.jobs.stream().filter(job -> jobs.stream().noneMatch(job::isSameRun));
    return new ModelHistory(
        origin.atBest(base.origin.kind()), Stream.concat(onlyInBase, jobs.stream()).toList());
  }

  /** Returns the history after another program has changed the weights. */
  public ModelHistory changedOutside() {
    return new ModelHistory(
            origin.atBest(jobs.isEmpty() ? Origin.Kind.OUTSIDE : Origin.Kind.CHANGED), jobs)
        .withEachJob(job -> job.withThreshold(null));
  }

  /** Whether nothing suggests that a job has trained these weights. */
  public boolean showsNoTraining() {
    return jobs.isEmpty() && origin.kind() != Origin.Kind.UNKNOWN;
  }

  /** A copy of the same weights that has lost its history must not erase what is known of them. */
  public boolean saysLessThan(ModelHistory known) {
    return showsNoTraining() ? !known.showsNoTraining() : jobs.isEmpty() && !known.jobs.isEmpty();
  }

  public ModelHistory withEachJob(UnaryOperator<TrainingJob> change) {
    return new ModelHistory(origin, jobs.stream().map(change).toList());
  }

  public ModelHistory withoutSiteNames() {
    return withEachJob(TrainingJob::withoutSiteNames);
  }

  /** Leaves out the scores too, from which a site could work out those of the others. */
  public ModelHistory forSites() {
    return withoutSiteNames().withEachJob(job -> job.at(job.rounds(), job.sites(), null));
  }

  public Optional<TrainingJob> lastJob() {
    return jobs.stream().reduce((earlier, later) -> later);
  }

  /** Returns the threshold of several labels. A job that could fit none keeps the earlier one. */
  public Optional<Double> threshold() {
    return jobs.stream()
        .flatMap(job -> Stream.ofNullable(job.threshold()))
        .reduce((earlier, later) -> later);
  }

  /** Whether its last job has taught it to write a think block before an answer. */
  public boolean thinks() {
    return lastJob().stream()
        .flatMap(TrainingJob::notes)
        .anyMatch(note -> note.kind() == PlanNote.Kind.THINKS);
  }

  /** Whether a job has taught it to call tools, or may have: under DP-SGD no site says so. */
  public boolean mayCallTools() {
    return jobs.stream()
        .anyMatch(job ->
            job.noise() == TrainingJob.Noise.DP_SGD
                || job.notes().anyMatch(note -> note.kind() == PlanNote.Kind.TOOLS));
  }

  public ModelPrivacy privacy() {
    return ModelPrivacy.of(origin, jobs);
  }

  /** Describes it for a terminal. Names come from files, so control characters are replaced. */
  public List<String> lines() {
    List<String> lines = new ArrayList<>(List.of("base: " + origin.text()));
    jobs.forEach(job -> lines.add("trained by " + job.text()));

    lines.add(privacy().line());
    return lines.stream().map(line -> OneLine.of(line, Integer.MAX_VALUE)).toList();
  }

  /** Returns its JSON keys, with the privacy that follows, so that no reader has to compose it. */
  public Map<String, Object> fields() {
    Map<String, Object> fields = Json.fields(this);
    fields.put("privacy", Json.fields(privacy()));
    return fields;
  }
}
