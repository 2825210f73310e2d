package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.ApprovalFiles;
import io.tributary.client.consent.Approvals;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.audit.Audit;
import io.tributary.common.history.Histories;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.stated.ReadJobs;
import io.tributary.common.stated.Submission;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Caller;
import io.tributary.coordinator.job.RoundPlans;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.MaskRow;
import io.tributary.coordinator.planning.PlanView;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.scheduling.CoordinatorCore;
import io.tributary.coordinator.scheduling.Sites;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.training.TrainingEngine;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;

/**
 * A serving coordinator with default jobs. At first only site d has the class z, and only it has a
 * steward.
 */
abstract class Consortium extends VirtualFederation {
  final TrainingEngine engine = new TrainingEngine();
  final Map<String, String> labels =
      new HashMap<>(
          Map.of(
              "a",
              "xxy".repeat(16),
              "b",
              "xyy".repeat(10),
              "c",
              "xy".repeat(10),
              "d",
              "zzzx".repeat(10)));
  String tuning = "";
  SitePolicy policyOfD = SitePolicy.builder().approval(SitePolicy.Approval.STEWARD).build();

  @AfterEach
  void closeEngine() {
    engine.close();
  }

  @Override
  LocalTrainer trainer(String site) {
    return new ModelTrainer(engine, UnequalReviews.data(directory, site, labels.get(site)));
  }

  @Override
  void start(String site) {
    policy = policyOf(site);
    super.start(site);
  }

  SitePolicy policyOf(String site) {
    return site.equals("d") ? policyOfD : SitePolicy.DEFAULT;
  }

  @Override
  List<String> capabilities(String site) {
    return Stream.concat(Caller.CAPABILITIES.stream(), Stream.of(Caller.ANSWERS, Caller.JOB_NEWS))
        .toList();
  }

  void leave(String site) {
    clients.remove(site).stop();
    time.advance(0);
  }

  void begin(String keys) throws IOException {
    begin("job", "from: tiny, head: {pooling: mean}" + tuning, "x, y, z", keys);
  }

  void begin(String name, String model, String classes, String keys) throws IOException {
    deployed = true;
    UnequalReviews.writeEncoder(directory, 16);
    submit(
        JobFiles.read(
            Files.writeString(
                directory.resolve("job.yaml"),
                "{name: %s, rounds: 1, data: {classes: [%s]}, model: {%s}, %s}"
                    .formatted(name, classes, model, keys)),
            () -> 4),
        4);
    until(() -> row().state() != JobState.QUEUED);
  }

  void until(BooleanSupplier condition) {
    long end = time.nowMillis() + 900_000;
    assertThat(time.runUntil(() -> condition.getAsBoolean() || time.nowMillis() > end)).isTrue();
    assertThat(condition.getAsBoolean()).as(this::logged).isTrue();
  }

  void completes(String name) {
    until(() -> ledger.jobNamed(name).orElseThrow().state().isEnded());
    time.advance(0);
    assertThat(shown(name).job().state()).as(this::logged).isEqualTo("completed");
  }

  void goOn(String name) {
    time.advance(5_000);
    var unused = core.jobs().resume(name);
    completes(name);
  }

  JobDetails shown(String name) {
    var answer = core.jobs().show(name);
    time.advance(0);
    return answer.join();
  }

  String notes(String name) {
    return String.join("\n", shown(name).notes());
  }

  ApprovalFiles approvals() {
    return new ApprovalFiles(directory.resolve("d"), Audit.NONE);
  }

  void decide(String name, boolean approved) {
    time.advance(1_000);
    Approvals.Entry job = approvals().find(name);
    approvals().shownTo("steward", approvals().job(job.digest()).orElseThrow(), job.digest());
    approvals().decideAs("steward", job, approved, "decided");
  }

  ModelDirectory model(String name) {
    return CoordinatorHome.job(directory, name).modelDirectory();
  }

  Set<String> trainedBy(String name) {
    return Histories.of(model(name)).lastJob().orElseThrow().sites().rounds().keySet();
  }

  /** Returns the sites of the opened totals after the first step, each set once. */
  List<String> totals() {
    return IntStream.rangeClosed(2, ledger.models(row().runId()).size())
        .filter(step -> !ledger.masks(row().runId(), step, MaskRow.Kind.OPENED).isEmpty())
        .mapToObj(this::sitesOfStep)
        .distinct()
        .toList();
  }

  String sitesOfStep(int step) {
    return RoundPlans.sitesOf(ledger, row(), step).stream()
        .map(SiteName::value)
        .sorted()
        .collect(Collectors.joining());
  }

  PlanView planOf(JobSpec job) throws ReflectiveOperationException {
    var ofCore = CoordinatorCore.class.getDeclaredMethod("sites");
    ofCore.setAccessible(true);
    var plan = ((Sites) ofCore.invoke(core)).plan(ReadJobs.submissionOf(job), false);
    until(plan::isDone);
    return plan.join();
  }

  /** Returns the job of an alternative, which is submitted with its stated keys. */
  static JobSpec jobOf(PlanView.Alternative alternative) {
    Submission offered = Submission.read(alternative.body().getBytes(StandardCharsets.UTF_8), "it");
    ReadJobs.keep(offered.job(), offered.stated().orElseThrow());
    return offered.job();
  }
}
