package io.tributary.coordinator.job;

import io.tributary.common.job.ShownState;
import io.tributary.common.program.Stage;
import io.tributary.common.runtime.ResidentMemory;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.round.SiteTasks;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes the status and the summary of a job that a {@link JobRunner} plays, on its thread. */
@NullMarked
final class JobReporter {
  /** How old the peak of memory in a status may be. */
  private static final long PEAK_MILLIS = 5_000;

  /**
   * Where the runner stands.
   *
   * @param round as people count, without the exchanges of a solved head
   * @param stage the round or exchange in work
   * @param absent the sites that take no task now, each with its reason
   * @param missingMembers the members of secure aggregation that the start waits for
   */
  record Position(
      ShownState state,
      @Nullable String reason,
      int round,
      Optional<Stage> stage,
      Optional<Phase> open,
      Optional<ModelReference> head,
      Set<SiteName> connected,
      Map<SiteName, String> absent,
      List<SiteName> missingMembers) {
    Optional<RoundDriver> roundDriver() {
      return open.filter(RoundDriver.class::isInstance).map(RoundDriver.class::cast);
    }
  }

  private final JobContext context;
  private final RoundHistory history;
  private final BoundedSites bounded;
  private final long startedMillis;
  private @Nullable Long peakBytes;
  private long peakReadMillis;

  JobReporter(JobContext context, RoundHistory history, BoundedSites bounded, long startedMillis) {
    this.context = context;
    this.history = history;
    this.bounded = bounded;
    this.startedMillis = startedMillis;
  }

  /** Returns what has become of a job whose runner is done. */
  JobSummary summary(ShownState state, @Nullable String reason, Optional<ModelReference> head) {
    // The newest published model, also of a job that is over and whose files are not looked at.
    Optional<ModelRow> published =
        head.map(model -> new ModelRow(model.round(), model.digest(), Optional.empty()))
            .or(() -> context.ledger().head(context.runId()));
    boolean completed = state == ShownState.COMPLETED;
    Optional<RoundRecord> kept = history.best().keptIn(state);
    boolean chosen =
        history.best().hasChosen(state)
            || (state == ShownState.STOPPED && history.best().afterStop().isPresent());
    Optional<RoundRecord.HeldOut> heldOut =
        kept.filter(record -> chosen || JobRounds.describes(record, context.job(), published))
            .map(RoundRecord::heldOut);
    return new JobSummary(
        context.job().name(),
        state.toString(),
        reason == null ? heldOut.map(RoundRecord.HeldOut::whyNoLoss).orElse(null) : reason,
        JobRounds.done(context.ledger(), context.job(), published),
        history.best().initialLossBeside(heldOut.orElse(null)),
        heldOut.map(RoundRecord.HeldOut::loss).orElse(null),
        kept.filter(any -> chosen)
            .map(RoundRecord::modelDigest)
            .or(() -> published.map(ModelRow::digest))
            .orElse(null),
        head.map(model -> model.weights().toAbsolutePath().getParent())
            .map(Path::toString)
            .orElse(null),
        context.gateway().bytesUp(),
        context.gateway().bytesDown(),
        seconds(),
        history.overheadSecondsMedian(),
        peakResidentBytes(),
        heldOut.map(RoundRecord.HeldOut::scores).orElse(null),
        history.best().remark(completed));
  }

  /** Returns the status of a job that is being played. */
  JobStatus status(Position now) {
    List<SiteName> missing = now.missingMembers();
    return new JobStatus(
        context.job().name(),
        now.state().toString(),
        missing.isEmpty()
            ? now.roundDriver()
                .flatMap(RoundDriver::opening)
                .map(opening -> opening.obstacles(true))
                .orElse(now.reason())
            : "waits for its members " + missing,
        now.round(),
        context.spec().rounds(),
        now.open().map(phase -> phase.state().attempt()).orElse(null),
        now.open().map(phase -> phase.state().label()).orElse(null),
        missing.isEmpty()
            ? now.open().flatMap(Phase::waiting).orElse(null)
            : new JobStatus.Waiting(
                now.connected().size(),
                now.connected().size() + missing.size(),
                Math.max(
                    0, startedMillis + context.spec().round().startWaitMillis() - context.now())),
        now.head().map(ModelReference::digest).orElse(null),
        bounded.among(sites(now)),
        history.recent(),
        context.gateway().bytesUp(),
        context.gateway().bytesDown(),
        seconds(),
        recentPeakBytes(),
        context.spec().method().isAnalysis() ? true : null,
        now.stage().map(Stage::exchange).filter(exchange -> exchange > 0).orElse(null));
  }

  /** A live page asks every second, and to read it is nearly half the cost of a status. */
  private @Nullable Long recentPeakBytes() {
    if (peakBytes == null || context.now() - peakReadMillis >= PEAK_MILLIS) {
      peakBytes = peakResidentBytes();
      peakReadMillis = context.now();
    }
    return peakBytes;
  }

  /** Every site that is connected or has a task, in the order of names. */
  private List<JobStatus.Site> sites(Position now) {
    SiteTasks tasks = now.open().map(phase -> phase.state().tasks()).orElse(SiteTasks.EMPTY);
    SortedSet<SiteName> names = new TreeSet<>(now.connected());
    names.addAll(tasks.keySet());
    names.addAll(now.absent().keySet());
    SiteTasks refused =
        now.roundDriver()
            .map(driver -> driver.state().roster().excluded())
            .orElse(SiteTasks.EMPTY); // in an earlier attempt

    return names.stream()
        .map(site ->
            JobStatus.Site.of(
                site,
                now.connected().contains(site),
                Optional.ofNullable(tasks.getOrDefault(site, refused.get(site))),
                Optional.ofNullable(now.absent().get(site))
                    .or(() -> context.progress().reason(site))))
        .toList();
  }

  private double seconds() {
    return (context.now() - startedMillis) / 1000.0;
  }

  /** Most bytes of the process that were resident at once, or null where there is no Linux. */
  private static @Nullable Long peakResidentBytes() {
    long bytes = ResidentMemory.peakBytes();
    return bytes == 0 ? null : bytes;
  }
}
