package io.tributary.coordinator;

import static io.tributary.coordinator.ScriptedSites.Manner.ABSENT;
import static io.tributary.coordinator.ScriptedSites.Manner.APPROVED_OLDEST;
import static io.tributary.coordinator.ScriptedSites.Manner.LARGE;
import static io.tributary.coordinator.ScriptedSites.Manner.LIMITED;
import static io.tributary.coordinator.ScriptedSites.Manner.LISTS_MODELS;
import static io.tributary.coordinator.ScriptedSites.Manner.OLDER;
import static io.tributary.coordinator.ScriptedSites.Manner.OLDEST;
import static io.tributary.coordinator.ScriptedSites.Manner.SILENT;
import static io.tributary.coordinator.ScriptedSites.Manner.SMALL;
import static io.tributary.coordinator.ScriptedSites.Manner.STEWARD;
import static io.tributary.coordinator.ScriptedSites.Manner.UNFIT;
import static io.tributary.coordinator.ScriptedSites.Manner.WILLING;
import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.certs.CertificateAuthority;
import io.tributary.common.base.JobMethod;
import io.tributary.common.base.Submission;
import io.tributary.common.history.PlanNote;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.KebabCase;
import io.tributary.common.receipts.Ed25519ReceiptSigner;
import io.tributary.common.receipts.ReceiptSigner;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.wire.v1.CheckAnswer;
import io.tributary.common.wire.v1.CheckRequest;
import io.tributary.common.wire.v1.Obstacle;
import io.tributary.common.wire.v1.Permission;
import io.tributary.coordinator.ScriptedSites.Manner;
import io.tributary.coordinator.internal.planning.PlanView;
import io.tributary.coordinator.internal.planning.SiteAnswer;
import io.tributary.coordinator.internal.planning.Willingness;
import io.tributary.coordinator.internal.scheduling.Membership;
import io.tributary.coordinator.internal.scheduling.Sites;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.store.StoredFallbacks;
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
        List.of(
            WILLING,
            SILENT,
            OLDER,
            OLDEST,
            SMALL,
            UNFIT,
            LIMITED,
            STEWARD,
            APPROVED_OLDEST,
            LISTS_MODELS,
            LARGE);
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
  void aPrivateJobCanGoOnWithoutEachSiteThatWouldWeakenIt() throws IOException {
    PlanView plan =
        plan(ScriptedSites.TABLE + ScriptedSites.PRIVATE, WILLING, OLDEST, LIMITED, WILLING);
    assertThat(plan.method()).isEqualTo("dp-sgd");
    assertThat(plan.costs())
        .singleElement()
        .asString()
        .contains("older release at b.", "epsilon is spent on a weaker method");
    assertThat(plan.alternatives())
        .map(PlanView.Alternative::action)
        .containsExactly("Go on without b, c");
    JobSpec other =
        Submission.read(plan.alternatives().get(0).body().getBytes(StandardCharsets.UTF_8), "it")
            .job();
    assertThat(other.sites()).containsExactly("a", "d");
    assertThat(other.local()).isEqualTo(sites.job.job().local());
  }

  @Test
  void noAlternativeIsOfferedThatCouldNotRun() throws IOException {
    PlanView plan =
        plan(ScriptedSites.TABLE + ", privacy: {masked: true}", WILLING, WILLING, LIMITED);
    assertThat(plan.costs()).singleElement().asString().contains("at c: over policy.max-bytes");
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
  void aStewardSeesOnlyThePlannedJobAndOnlyInACheck() throws IOException {
    assertThat(plan(ScriptedSites.TABLE, LIMITED, STEWARD).awaitsSteward()).isTrue();
    assertThat(sites.requests).allMatch(CheckRequest::getTentative);
    plan(true);
    assertThat(
            sites.requests.stream()
                .filter(request -> !request.getTentative())
                .map(request -> JobSpec.fromJson(request.getJobJson().toByteArray())))
        .containsExactly(sites.job.fallbacks().get(0));
  }

  @Test
  void aNewSitesWordsDecideNothing() throws IOException {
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
    assertThat(new StoredFallbacks(directory).notes(row))
        .map(PlanNote::text)
        .containsExactly("The job takes earlier defaults.");
    Files.writeString(files.resolve(row.runId() + ".plan"), "{\"format\":1,\"notes\":[{");
    assertThat(new StoredFallbacks(directory).notes(row).get(0).text()).contains("damaged");
  }
}
