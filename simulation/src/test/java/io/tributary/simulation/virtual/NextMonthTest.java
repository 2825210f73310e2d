package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.Approvals;
import io.tributary.client.consent.LabelFiles;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.Kinds;
import io.tributary.common.head.LastLayer;
import io.tributary.common.history.Histories;
import io.tributary.common.history.TrainingJob;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.program.Exchanges;
import io.tributary.common.program.Stage;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.Json;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.store.StoredPlans;
import io.tributary.coordinator.store.StoredRemarks;
import io.tributary.coordinator.views.JobHistories;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.jobs.JobChanges;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class NextMonthTest extends Consortium {
  private static final String CONTINUED = "from: runs/job/models";

  private void firstMonth(String keys) throws IOException {
    begin(keys);
    decide("job", true);
    completes("job");
  }

  private double recall(String name, String label) {
    JobSpec job = ledger.jobNamed(name).orElseThrow().spec();
    LocalEvaluation scored =
        new ModelTrainer(engine, UnequalReviews.data(directory, "t", label.repeat(100)))
            .evaluate(
                new EvaluationTask(
                    Kinds.with(job, "data", Kinds.with(job.data(), "held-out-share", 0.5)),
                    0,
                    model(name).weights(model(name).description())),
                new AtOnce(null));
    return scored.answers().scores(job, scored.exampleCount()).accuracy();
  }

  /** A quarter of the texts do not show their class. */
  @ParameterizedTest
  @Tag("heavy")
  @ValueSource(strings = {"whole clone", "safetensors", "other adapters"})
  void classesAreAlsoKeptInTheRarerWaysToContinue(String way) throws IOException {
    anAbsentClassIsKeptAndANewOneLearnedInAnyOrder(way);
  }

  @ParameterizedTest
  @ValueSource(strings = {"directory", "clone", "peft"})
  void anAbsentClassIsKeptAndANewOneLearnedInAnyOrder(String way) throws IOException {
    UnequalReviews.writeEncoder(directory, 64);
    firstMonth("");
    JobRow first = row();
    leave("d");
    labels.put("a", "xwy".repeat(20));
    start("a");
    if (way.endsWith("clone")) {
      Optional<StatedJob> stated =
          new StoredPlans(directory).stated(first).filter(any -> way.equals("clone"));
      submit(
          JobChanges.clone(
                  new Submission(first.spec(), Set.of(), stated),
                  List.of(),
                  Map.of(
                      "name",
                      "next",
                      "data.classes",
                      "[z, w, y, x]",
                      "model.initial-weights",
                      Json.of(model("job").description().digest())),
                  edited ->
                      Submission.of(
                          edited
                              .continuing(
                                  stated.orElseGet(() -> StatedJob.copyOf(first.spec())),
                                  first.spec())
                              .resolve(() -> 3)
                              .job()),
                  any -> {})
              .job(),
          3);
    } else if (way.equals("safetensors") || way.equals("peft")) {
      ModelDescription model = model("job").description();
      ModelExport.plan(
              model,
              way.equals("peft") ? ModelExport.Format.PEFT : ModelExport.Format.SAFETENSORS,
              WeightType.F32,
              directory.resolve("none"))
          .withHistoryOf(model("job"), false)
          .write(model("job").weights(model), directory.resolve("export"));
      begin("next", "from: export", "z, w, y, x", "sites: [a, b, c]");
    } else {
      begin(
          "next",
          CONTINUED + (way.equals("directory") ? "" : ", tuning: {rank: 2}"),
          "z, w, y, x",
          "sites: [a, b, c]");
    }
    completes("next");

    assertThat(List.of("z", "w", "y", "x"))
        .allSatisfy(label -> assertThat(recall("next", label)).isGreaterThan(0.5));
    assertThat(recall("next", "z")).isGreaterThan(recall("job", "z") - 0.1);
    assertThat(row().spec().model().base().equals(first.spec().model().base()))
        .isEqualTo(way.matches("directory|.*clone"));
    assertThat(notes("next"))
        .contains(
            "Compared with the model that it continues, the accuracy went",
            "keeps them from the earlier one, but the job could not check that: z.")
        .doesNotContain("has not learned");
    assertThat(Histories.of(model("next")).jobs())
        .extracting(TrainingJob::name)
        .containsExactly("job", "next");
  }

  @Test
  void aKilledCoordinatorContinuesToTheSameModel() throws IOException {
    firstMonth("");
    begin("calm", CONTINUED, "w, x, y, z", "sites: [a, b, c]");
    completes("calm");
    AtomicInteger published = new AtomicInteger();
    kills =
        (who, moment) ->
            moment == CrashMoment.ROUND_PUBLISHED && published.incrementAndGet() % 4 == 1;
    begin("killed", CONTINUED, "w, x, y, z", "sites: [a, b, c]");

    assertThat(play()).startsWith("COMPLETED");
    assertThat(model("killed").description().digest())
        .isEqualTo(model("calm").description().digest());
    assertThat(notes("killed")).contains("no training record of them: w.");
  }

  @Test
  @Tag("heavy")
  void aJobSaysWhichClassesItDropsOrMayForget() throws IOException {
    firstMonth("");
    begin("fewer", CONTINUED, "x, y", "sites: [a, b]");
    completes("fewer");
    begin("trained", CONTINUED, "x, y, z", "sites: [a, b], local: {steps: 2}");
    completes("trained");

    assertThat(notes("fewer")).contains("which the job does not list: z.");
    assertThat(notes("trained")).contains("may have forgotten them");
  }

  @Test
  void aWithdrawalReachesEveryModelWithTheSitesDataUntilItIsTakenBack() throws IOException {
    firstMonth("");
    begin("next", CONTINUED, "x, y, z", "sites: [a, b]");
    completes("next");
    begin("apart", "from: tiny", "x, y", "sites: [a, b]");
    completes("apart");
    leave("d");
    decide("job", false);
    start("d");
    time.advance(5_000);
    startCoordinator();
    time.advance(5_000);

    assertThat(logged())
        .containsOnlyOnce(
            "Site d has withdrawn its approval of job job. Its data is in the models of job, next.");
    assertThat(List.of("job", "next"))
        .allSatisfy(name ->
            assertThat(Histories.of(model(name)).withdrawalWarnings())
                .hasSize(1)
                .isSubsetOf(shown(name).notes()));
    assertThat(Histories.of(model("next")).withoutSiteNames().withdrawalWarnings().get(0))
        .startsWith("A site withdrew");
    assertThat(notes("apart")).doesNotContain("withdrew");

    decide("job", true);
    time.advance(5_000);
    assertThat(Histories.of(model("next")).withdrawalWarnings()).isEmpty();
  }

  @Test
  @Tag("heavy")
  void aMaskedJobContinuesTheModelWithTheSameSeed() throws IOException {
    firstMonth("privacy: {masked: true}");
    begin("next", CONTINUED, "x, y, z", "privacy: {masked: true}");
    decide("next", true);
    completes("next");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "privacy: {protect: record, epsilon: 8, delta: 0.00001}"})
  void labelsLeaveOnlyOnceTheStewardHasReadAndSentThem(String keys) throws IOException {
    labels.put("d", "zzx".repeat(10) + "q");
    begin("job", "from: tiny", "x, y", keys);
    goOn("job");
    LabelFiles files = new LabelFiles(directory.resolve("d"), Audit.NONE);
    Approvals.Entry job = approvals().find("job");
    assertThatThrownBy(() -> files.send("steward", job)).hasMessageContaining("nobody has read");
    assertThat(files.show(job.digest())).isEqualTo(Map.of("q", 1, "z", 20));
    time.advance(5_000);
    assertThat(said).allMatch(message -> message.getCatalogue().getRemarksCount() == 0);

    assertThat(files.send("steward", job)).containsExactly("q", "z");
    time.advance(5_000);
    assertThat(notes("job")).contains("labels that d sent: q, z.");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPolicySendsOnlyLabelsWithEnoughRecords(boolean sends) throws Exception {
    policyOfD = SitePolicy.builder().sendLabels(sends).listNames(true).build();
    labels.put("d", "zzx".repeat(10) + "q");
    begin("job", "from: tiny", "x, y", "");
    time.advance(5_000);
    assertThat(new StoredRemarks(directory).labels(row().runId()))
        .isEqualTo(sends ? List.of("z") : List.of());

    // A job that is refused is never queued.
    String refusal = planOf(Kinds.with(row().spec(), "name", "other")).checks().get("d").refusal();
    assertThat(refusal.contains("lacks its labels z;")).as(refusal).isEqualTo(sends);
  }

  @Test
  @Tag("heavy")
  void adaptersTrainWithoutAnAbsentLabel() throws IOException {
    firstMonth("objective: multi-label");
    List<Stage> stages = new ArrayList<>();
    passes =
        (site, message) -> !message.hasTaskOffer() || stages.add(Stage.of(message.getTaskOffer()));
    begin("next", CONTINUED, "x, y, z", "sites: [a, b, c], objective: multi-label");
    completes("next");

    assertThat(stages)
        .filteredOn(stage -> stage.kind() == Stage.Kind.TUNING)
        .extracting(Stage::offsets)
        .containsOnly(List.of(0f, 0f, -30f));
  }

  @Test
  @Tag("heavy")
  void aPrivateMonthTrainsAdaptersUnderOffsetsThatNeverReachTheModel() throws IOException {
    firstMonth("");
    begin(
        "next",
        CONTINUED,
        "x, y, z",
        "sites: [a, b, c], privacy: {protect: record, epsilon: 8, delta: 0.00001}");
    until(() -> ledger.records(row().runId()).size() == 2);
    List<ModelRow> solved = ledger.models(row().runId());
    completes("next");

    LastLayer layer = Exchanges.layer(row().spec());
    List<float[]> both = new ArrayList<>();
    for (ModelRow each :
        ledger.models(row().runId()).subList(solved.size() - 1, solved.size() + 1)) {
      both.add(
          model("next").weights(Kinds.with(model("next").description(), "digest", each.digest())));
    }
    assertThat(both.get(1)).isNotEqualTo(both.get(0));
    assertThat(layer.read(both.get(1))).isEqualTo(layer.read(both.get(0)));
  }

  @Test
  @Tag("heavy")
  void aPrivateHeadForLabelsAnswersBelowOneHalf() throws IOException {
    firstMonth("objective: multi-label, privacy: {protect: record, epsilon: 8, delta: 0.00001}");
    assertThat(
            new JobHistories(ledger, directory).current(row()).orElseThrow().history().threshold())
        .hasValue(0.3);
  }
}
