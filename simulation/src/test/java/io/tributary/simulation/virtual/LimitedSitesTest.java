package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.SitePolicy;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.policy.FileDigests;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Caller;
import io.tributary.coordinator.internal.planning.PlanView;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A language model's default job, at sites whose limits were set for an earlier release's. */
@Tag("slow")
class LimitedSitesTest extends Consortium {
  private SitePolicy policyOfOthers = SitePolicy.DEFAULT;
  private List<String> unknownToD = List.of();
  private boolean tellsLimits = true;

  @BeforeEach
  void writeDecoder() throws IOException {
    TransformerConfig config = new TransformerConfig(256, 8, 1, 2, 8, 16);
    Path model = directory.resolve("writer");
    ModelExport.plan("tiny", config, ModelExport.Format.SAFETENSORS, WeightType.F32, model)
        .write(InitialWeights.create(config.layout(), 1), model);
    deployed = true;
    enrolled = SITES.stream().limit(4).map(SiteName::new).collect(Collectors.toSet());
    policyOfD = SitePolicy.DEFAULT;
    passes =
        (site, message) -> {
          if (message.getCheckAnswer().hasProse()) { // or the job would have five rounds anyway
            message.getCheckAnswerBuilder().setProse(false);
          } else if (message.hasCatalogue() && !tellsLimits) {
            message.getCatalogueBuilder().clearLimits();
          }
          return true;
        };
  }

  @Override
  SitePolicy policyOf(String site) {
    return site.equals("d") ? policyOfD : policyOfOthers;
  }

  @Override
  List<String> capabilities(String site) {
    return super.capabilities(site).stream()
        .filter(each -> !site.equals("d") || !unknownToD.contains(each))
        .toList();
  }

  private JobSpec file(String keys) throws IOException {
    return JobFiles.read(
        Files.writeString(
            directory.resolve("job.yaml"), "{name: job, model: {from: writer}, " + keys + "}"),
        () -> 4);
  }

  /** Only the coordinator's disk remembers the site d. */
  private void startWithoutD() {
    startCoordinator();
    SITES.subList(0, 4).forEach(this::start);
    time.advance(1_000);
    leave("d");
    startCoordinator();
  }

  private void beginWithoutD() throws IOException {
    startWithoutD();
    submit(file(""), 4);
    until(() -> row().state() != JobState.QUEUED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"max-rounds", "max-bytes", "jobs", "approval"})
  void aSiteThatComesLateTakesPartAsUnderTheEarlierRelease(String limit) throws IOException {
    JobSpec earlier =
        JobFiles.fromYaml("{name: job, model: {from: writer}, defaults: 0.3.0}", directory, "it");
    String digest = FileDigests.of(earlier);
    SitePolicy.Builder limits = SitePolicy.builder();
    policyOfD =
        switch (limit) {
          case "max-rounds" -> limits.maxRounds(10).jobs(List.of("job", "0".repeat(64))).build();
          case "max-bytes" -> limits.maxBytes(10 * earlier.updateBytes()).build();
          case "jobs" -> limits.jobs(List.of(digest)).build();
          default -> limits.approval(SitePolicy.Approval.STEWARD).build();
        };
    if (limit.equals("approval")) {
      startCoordinator();
      start("d"); // which makes its home
      approvals().shownTo("steward", earlier, digest);
      approvals().leavesCohortOpen(digest);
      approvals().decideAs("steward", approvals().find("job"), true, "read");
    }

    beginWithoutD();
    until(() -> ledger.models(row().runId()).size() > 1);
    start("d");
    completes("job");

    assertThat(row().spec().rounds()).isEqualTo(5);
    assertThat(trainedBy("job")).containsExactly("a", "b", "c", "d");
    assertThat(notes("job")).contains("takes earlier defaults", "at d");
  }

  @Test
  void soDoesOneThatAnswersThePlanTooLate() throws IOException {
    policyOfD = SitePolicy.builder().maxRounds(10).build();
    passes = passes.and((site, message) -> !site.equals("d") || !message.hasCheckAnswer());

    submit(file(""), 4);
    completes("job");

    assertThat(trainedBy("job")).containsExactly("a", "b", "c", "d");
  }

  @Test
  void limitsThatAllowTodaysJobChangeNothing() throws IOException {
    policyOfD = SitePolicy.builder().maxRounds(20).jobs(List.of("j*", "0".repeat(64))).build();

    beginWithoutD();

    assertThat(row().spec().rounds()).isEqualTo(20);
    assertThat(said.toString()).doesNotContain("j*");
  }

  @Test
  void aSiteThatIsHereOutweighsOneThatIsAway() throws IOException {
    policyOfD = SitePolicy.builder().maxRounds(10).build();
    JobSpec today = JobFiles.fromYaml("{name: job, model: {from: writer}}", directory, "it");
    policyOfOthers = SitePolicy.builder().jobs(List.of(FileDigests.of(today))).build();

    beginWithoutD();

    assertThat(row().spec().rounds()).isEqualTo(20);
  }

  @Test
  void thePlanNamesTheScheduleAndOffersToDoWithoutTheAbsentSite() throws Exception {
    policyOfD = SitePolicy.builder().maxRounds(10).build();
    startWithoutD();

    PlanView plan = planOf(file(""));

    assertThat(plan.methodName())
        .isEqualTo("LoRA in plain rounds, in which sites count by their size");
    assertThat(plan.costs()).singleElement().asString().contains("at d", "max-rounds is 10");
    assertThat(plan.alternatives())
        .map(PlanView.Alternative::action)
        .containsExactly("Go on without d");
    assertThat(planOf(file("sites: [a, b, c]")).methodName()).startsWith("LoRA in balanced rounds");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anAbsentSiteThatTellsNoLimitsGetsTheJobOfItsOwnRelease(boolean of030) throws IOException {
    tellsLimits = false;
    unknownToD = of030 ? List.of(Caller.TABLES_3) : List.of();

    beginWithoutD();

    assertThat(row().spec().rounds()).isEqualTo(of030 ? 5 : 20);
  }

  /** Books two hours at each site once the job has so many rounds, and at d two rounds sooner. */
  private void useUpHoursAfter(int rounds, String keys) throws IOException {
    policyOfD = SitePolicy.builder().maxHours(1.0).build();
    policyOfOthers = policyOfD;
    submit(file(keys), 4);
    for (String site : List.of("d", "a", "b", "c")) {
      until(() -> ledger.models(row().runId()).size() > rounds - (site.equals("d") ? 2 : 0));
      Files.writeString(
          directory.resolve(site).resolve("jobs/" + row().jobDigest().hex() + ".used"),
          "{\"millis\":7200000,\"updates\":" + rounds + "}");
    }
    until(() -> row().state() != JobState.RUNNING);
    time.advance(1_000);
  }

  @Test
  void aJobWhoseSitesUseUpTheirHoursAfterTheEarlierJobsRoundsCompletes() throws IOException {
    useUpHoursAfter(10, "");

    assertThat(row().state()).as(this::logged).isEqualTo(JobState.COMPLETED);
    assertThat(row().reason())
        .startsWith("it ends after 10 of 20 rounds, because policy.max-hours");
    assertThat(trainedBy("job")).containsExactly("a", "b", "c", "d");
    assertThat(shown("job").status().round()).isEqualTo(10);
    assertThat(directory.resolve("d/finished").resolve(row().runId())).isDirectory();
  }

  @Test
  void itFailsIfTheEarlierJobWouldHaveFailedToo() throws IOException {
    useUpHoursAfter(3, "");

    assertThat(row().state()).isEqualTo(JobState.STRANDED);
  }

  @Test
  void statedRoundsAreNeverCutShort() throws IOException {
    useUpHoursAfter(10, "rounds: 20");

    assertThat(row().state()).isEqualTo(JobState.STRANDED);
  }
}
