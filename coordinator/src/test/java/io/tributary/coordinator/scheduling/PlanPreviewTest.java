package io.tributary.coordinator.scheduling;

import static io.tributary.coordinator.scheduling.ScriptedSites.Manner.ABSENT;
import static io.tributary.coordinator.scheduling.ScriptedSites.Manner.LARGE;
import static io.tributary.coordinator.scheduling.ScriptedSites.Manner.LIMITED;
import static io.tributary.coordinator.scheduling.ScriptedSites.Manner.NO_SUMS;
import static io.tributary.coordinator.scheduling.ScriptedSites.Manner.OLD;
import static io.tributary.coordinator.scheduling.ScriptedSites.Manner.SILENT;
import static io.tributary.coordinator.scheduling.ScriptedSites.Manner.SMALL;
import static io.tributary.coordinator.scheduling.ScriptedSites.Manner.STEWARD;
import static io.tributary.coordinator.scheduling.ScriptedSites.Manner.UNFIT;
import static io.tributary.coordinator.scheduling.ScriptedSites.Manner.WILLING;
import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.certs.CertificateAuthority;
import io.tributary.common.history.PlanNote;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.KebabCase;
import io.tributary.common.program.JointSteps;
import io.tributary.common.receipts.Ed25519ReceiptSigner;
import io.tributary.common.receipts.ReceiptSigner;
import io.tributary.common.stated.JobMethod;
import io.tributary.common.stated.Submission;
import io.tributary.common.stated.TrainedTable;
import io.tributary.common.store.Json;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.wire.v1.CheckAnswer;
import io.tributary.common.wire.v1.CheckRequest;
import io.tributary.common.wire.v1.Obstacle;
import io.tributary.common.wire.v1.Permission;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.planning.PlanView;
import io.tributary.coordinator.planning.SiteAnswer;
import io.tributary.coordinator.planning.Willingness;
import io.tributary.coordinator.scheduling.ScriptedSites.Manner;
import io.tributary.coordinator.store.StoredPlans;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a lead is shown before a job is submitted. */
class PlanPreviewTest {
  private static ReceiptSigner signer;
  @TempDir Path directory;
  private ScriptedSites sites;

  @BeforeAll
  static void makeSigner(@TempDir Path pki) {
    CertificateAuthority.local(pki);
    signer = new Ed25519ReceiptSigner(TlsMaterial.loadReceipts(pki, Clock.systemUTC()));
  }

  private PlanView plan(String keys, Manner... manners) throws IOException {
    sites =
        new ScriptedSites(
            Files.createTempDirectory(directory, "home"),
            signer,
            Membership.Mode.SERVING,
            keys,
            List.of(manners));
    return plan(false);
  }

  private PlanView plan(boolean asksStewards) {
    var plan = sites.core.sites().plan(sites.job, asksStewards);
    sites.timer.advance(Sites.PLAN_MILLIS);
    assertThat(plan).isDone();
    return plan.join();
  }

  @Test
  void theJobStartsWithTheMethodQuorumAndNotesThatWereShown() throws IOException {
    Random random = new Random(5);
    List<Manner> present =
        List.of(WILLING, SILENT, OLD, SMALL, UNFIT, LIMITED, STEWARD, NO_SUMS, LARGE);
    for (int i = 0; i < 30; i++) {
      PlanView plan =
          plan(
              List.of(
                      ScriptedSites.TABLE,
                      ScriptedSites.TABLE + ScriptedSites.PRIVATE,
                      "model: {from: a}")
                  .get(i % 3),
              random.ints(4, 0, present.size()).mapToObj(present::get).toArray(Manner[]::new));
      String run = sites.submit().runId();
      sites.timer.advance(120_000);
      JobSpec job = sites.ledger.job(run).orElseThrow().spec();
      assertThat(KebabCase.of(JobMethod.kind(job))).isEqualTo(plan.method());
      assertThat(job.round().quorum()).isEqualTo(plan.quorum());
      var shown = sites.core.jobs().show("job");
      sites.timer.advance(1);
      assertThat(shown.join().notes())
          .containsAll(plan.costs())
          .containsAll(plan.notes())
          .containsAll(plan.warnings());
    }
  }

  @Test
  void aTableCanGoOnWithoutEachSiteThatWouldWeakenIt() throws IOException {
    PlanView plan = plan(ScriptedSites.TABLE, WILLING, NO_SUMS, NO_SUMS, WILLING);
    assertThat(plan.method()).isEqualTo("trained");
    assertThat(plan.costs()).singleElement().asString().contains("policy of b, c", "less accurate");
    assertThat(plan.alternatives())
        .map(PlanView.Alternative::action)
        .containsExactly("Go on without b, c");
    assertThat(firstAlternative(plan).sites()).containsExactly("a", "d");
    assertThat(firstAlternative(plan).local()).isEqualTo(sites.job.job().local());
  }

  private static JobSpec firstAlternative(PlanView plan) {
    return Submission.read(plan.alternatives().get(0).body().getBytes(StandardCharsets.UTF_8), "it")
        .job();
  }

  @Test
  void aLimitedOrOldSiteIsNamedWithWhatWouldLetItIn() throws IOException {
    PlanView plan = plan("model: {from: a}", WILLING, LIMITED, OLD, WILLING);
    assertThat(plan.costs()).isEmpty();
    assertThat(plan.accepting()).containsExactly("a", "d");
    assertThat(plan.checks().get("b").refusal()).contains("policy.max-rounds");
    assertThat(plan.checks().get("c").refusal()).contains("must upgrade");
    assertThat(plan.alternatives())
        .map(PlanView.Alternative::keys)
        .containsExactly("{rounds: 8, schedule: balanced}");
    assertThat(firstAlternative(plan).schedule()).isEqualTo(sites.job.job().schedule());
  }

  @Test
  void noAlternativeIsOfferedThatCouldNotRun() throws IOException {
    PlanView plan =
        plan(ScriptedSites.TABLE + ", privacy: {masked: true}", WILLING, WILLING, NO_SUMS);
    assertThat(plan.costs()).singleElement().asString().contains("of c: not in policy.analyses");
    assertThat(plan.alternatives()).isEmpty();
  }

  @Test
  void aJobRunsWaitsOrIsRefusedByItsQuorum() throws IOException {
    String job = ScriptedSites.TABLE + ", round: {cohort: 2}";
    assertThat(plan(job, WILLING, WILLING, UNFIT).outcome()).isEqualTo(PlanView.Outcome.RUN);
    assertThat(plan(job, WILLING, UNFIT).outcome()).isEqualTo(PlanView.Outcome.REFUSE);
    for (Manner open : List.of(ABSENT, SILENT, STEWARD)) {
      assertThat(plan(job, WILLING, open).outcome()).isEqualTo(PlanView.Outcome.WAIT);
    }
  }

  @Test
  void anOpenJobNeedsTwoSitesUnlessThereIsOnlyOne() throws IOException {
    PlanView alone = plan("model: {from: a}", WILLING, UNFIT, UNFIT, UNFIT);
    assertThat(Json.fields(alone).get("refusal"))
        .asString()
        .contains("quorum of 2 without b, c, d");
    assertThat(Json.fields(plan("model: {from: a}", WILLING)))
        .containsEntry("quorum", 1)
        .containsEntry("outcome", "run")
        .doesNotContainKey("refusal");

    PlanView two = plan("model: {from: a}", WILLING, WILLING, UNFIT, UNFIT);
    assertThat(two.quorum()).isEqualTo(2);
    assertThat(two.declining()).containsOnlyKeys("c", "d");
  }

  @Test
  void sitesThatAreNotEnrolledYetHaveNotRefused() throws IOException {
    assertThat(plan(ScriptedSites.TABLE + ", round: {cohort: 3}", WILLING).outcome())
        .isEqualTo(PlanView.Outcome.WAIT);
    assertThat(plan(ScriptedSites.TABLE + ", sites: [a, z]", WILLING).outcome())
        .isEqualTo(PlanView.Outcome.WAIT);
  }

  @Test
  void theSampleRateWaitsForTheCountsOfSitesThatStillRead() throws IOException {
    plan("model: {from: a}" + ScriptedSites.PRIVATE, WILLING, Manner.READS, Manner.READS);
    String run = sites.submit().runId();
    sites.timer.advance(120_000);
    assertThat(sites.ledger.job(run).orElseThrow().reason()).contains("number of records at b, c");
    sites.timer.advance(240_000);
    JobSpec job = sites.ledger.job(run).orElseThrow().spec();
    assertThat(job.local().sampleRate()).isEqualTo(JointSteps.rateFor(job, 30_000)).isLessThan(1);
  }

  @Test
  void aStewardSeesOnlyThePlannedJobAndOnlyInACheck() throws IOException {
    assertThat(plan(ScriptedSites.TABLE, NO_SUMS, STEWARD).awaitsSteward()).isTrue();
    assertThat(sites.requests).allMatch(CheckRequest::getTentative);
    plan(true);
    assertThat(
            sites.requests.stream()
                .filter(request -> !request.getTentative())
                .map(request -> JobSpec.fromJson(request.getJobJson().toByteArray())))
        .containsExactly(TrainedTable.inPlaceOf(sites.job).orElseThrow());
  }

  @Test
  void aSitesWordsDecideNothing() throws IOException {
    plan(ScriptedSites.TABLE, WILLING);
    CheckAnswer answer =
        CheckAnswer.newBuilder()
            .setReason("its steward has not decided on policy.jobs")
            .setObstacle(Obstacle.OBSTACLE_OTHER)
            .setLacking(Permission.PERMISSION_NONE)
            .build();
    assertThat(SiteAnswer.of(answer, sites.job.job()).willingness())
        .isEqualTo(Willingness.DECLINES);
  }

  @Test
  void theNoteOfAnEarlierReleaseIsKeptAndADamagedPlanSaysSo() throws IOException {
    plan(ScriptedSites.TABLE, WILLING);
    JobRow row = sites.submit();
    Path files = Files.createDirectory(directory.resolve("fallbacks"));
    Files.writeString(files.resolve(row.runId() + ".txt"), "The job takes earlier defaults.");
    assertThat(new StoredPlans(directory).notes(row))
        .map(PlanNote::text)
        .containsExactly("The job takes earlier defaults.");
    Files.writeString(files.resolve(row.runId() + ".plan"), "{\"format\":1,\"notes\":[{");
    assertThat(new StoredPlans(directory).notes(row).get(0).text()).contains("damaged");
  }
}
