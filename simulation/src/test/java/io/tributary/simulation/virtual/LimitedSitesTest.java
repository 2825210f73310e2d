package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.config.SitePolicy;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.FileDigests;
import io.tributary.common.store.Sha256;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Caller;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.planning.PlanView;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A language model's default job, which the site d cannot take as it is. */
@Tag("slow")
class LimitedSitesTest extends Consortium {
  private static final String UPGRADE = "its Tributary is older than 0.5.0: this site must upgrade";

  private SitePolicy policyOfOthers = SitePolicy.DEFAULT;
  private boolean oldD;

  @BeforeEach
  void writeDecoder() throws IOException {
    TransformerConfig config = new TransformerConfig(256, 8, 1, 2, 8, 16);
    Path model = directory.resolve("writer");
    ModelExport.plan("tiny", config, ModelExport.Format.SAFETENSORS, WeightType.F32, model)
        .write(InitialWeights.create(config.layout(), 1), model);
    deployed = true;
    enrolled = SITES.stream().limit(4).map(SiteName::new).collect(Collectors.toSet());
    policyOfD = SitePolicy.DEFAULT;
  }

  @Override
  SitePolicy policyOf(String site) {
    return site.equals("d") ? policyOfD : policyOfOthers;
  }

  @Override
  List<String> capabilities(String site) {
    return super.capabilities(site).stream()
        .filter(each -> !(oldD && site.equals("d") && each.equals(Caller.FLOOR)))
        .toList();
  }

  private JobSpec file(String keys) throws IOException {
    return JobFiles.read(
        Files.writeString(
            directory.resolve("job.yaml"), "{name: job, model: {from: writer}, " + keys + "}"),
        () -> 4);
  }

  /** If d is away, only the coordinator's disk remembers it. */
  private void startSites(boolean awayD) {
    startCoordinator();
    SITES.subList(0, 4).forEach(this::start);
    time.advance(1_000);
    if (awayD) {
      leave("d");
      startCoordinator();
      time.advance(1_000);
    }
  }

  /** Lets d accept at most ten rounds, or only another job. */
  private void limitD(String limit) throws IOException {
    SitePolicy.Builder limits = SitePolicy.builder();
    switch (limit) {
      case "max-rounds" -> policyOfD = limits.maxRounds(10).build();
      case "max-bytes" -> policyOfD = limits.maxBytes(10 * file("").sizes().updateBytes()).build();
      case "jobs" -> policyOfD = limits.jobs(List.of(FileDigests.of(file("rounds: 5")))).build();
      case "models" -> policyOfD = limits.models(List.of("0".repeat(64))).build();
      case "age" -> oldD = true;
      default -> {
        policyOfD = limits.approval(SitePolicy.Approval.STEWARD).build();
        startCoordinator();
        start("d"); // which makes its home
        String digest = FileDigests.of(file("rounds: 5"));
        approvals().shownTo("steward", file("rounds: 5"), digest);
        approvals().leavesCohortOpen(digest);
        approvals().decideAs("steward", approvals().find("job"), true, "read");
      }
    }
  }

  private static String whyNotD(PlanView plan, boolean away) {
    return away ? plan.away().get("d") : plan.checks().get("d").refusal();
  }

  @ParameterizedTest
  @CsvSource({
    "max-rounds, false, policy.max-rounds is 10",
    "max-rounds, true, policy.max-rounds is 10",
    "max-bytes, false, policy.max-bytes",
    "max-bytes, true, policy.max-bytes",
    "jobs, false, policy.jobs",
    "jobs, true, policy.jobs",
    "models, false, policy.models",
    "models, true, policy.models",
    "approval, false, steward",
    "approval, true, not connected",
    "age, false, must upgrade",
    "age, true, must upgrade"
  })
  void thePlanNamesTheSiteAndTheJobKeepsItsMethodAndRounds(String limit, boolean away, String cause)
      throws Exception {
    limitD(limit);
    startSites(away);
    JobSpec wanted = file("");

    PlanView plan = planOf(wanted);
    submit(wanted, 4);
    until(() -> row().state() != JobState.QUEUED);

    assertThat(plan.outcome()).isEqualTo(PlanView.Outcome.RUN);
    assertThat(plan.methodName()).startsWith("LoRA in balanced rounds");
    assertThat(plan.costs()).isEmpty();
    assertThat(whyNotD(plan, away)).contains(cause);
    assertThat(row().spec().rounds()).isEqualTo(20);
    assertThat(row().spec().schedule()).isEqualTo(wanted.schedule());
    assertThat(row().spec().local()).isEqualTo(wanted.local());
  }

  @ParameterizedTest
  @CsvSource({"max-rounds, false", "max-rounds, true", "max-bytes, false", "max-bytes, true"})
  void thePlanOffersTheRoundsThatFitAndThoseRunWithTheSite(String limit, boolean away)
      throws Exception {
    limitD(limit);
    startSites(away);

    List<PlanView.Alternative> offered = planOf(file("")).alternatives();
    assertThat(offered)
        .singleElement()
        .returns("Take fewer rounds, within the limits of d", PlanView.Alternative::action)
        .returns("{rounds: 10, schedule: balanced}", PlanView.Alternative::keys);
    start("d");
    submit(jobOf(offered.get(0)), 4);
    completes("job");

    assertThat(row().spec().rounds()).isEqualTo(10);
    assertThat(row().spec().schedule()).isNotNull();
    assertThat(trainedBy("job")).containsExactly("a", "b", "c", "d");
  }

  @Test
  void limitsThatAllowTheJobAreNotNamed() throws Exception {
    policyOfD = SitePolicy.builder().maxRounds(20).jobs(List.of("j*", "0".repeat(64))).build();
    startSites(true);

    PlanView plan = planOf(file(""));

    assertThat(plan.away().get("d")).doesNotContain("policy");
    assertThat(plan.alternatives()).isEmpty();
    assertThat(said.toString()).doesNotContain("j*");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOldSiteGetsNoJobAndTheStatusSaysThatItMustUpgrade(boolean away) throws IOException {
    oldD = true;
    List<String> offeredTo = new ArrayList<>();
    passes = (site, message) -> !message.hasTaskOffer() || offeredTo.add(site);
    startSites(away);
    submit(file("rounds: 2"), 4);
    if (away) {
      assertThat(shown("job").job().reason()).contains("waits for d", UPGRADE);
    }
    until(() -> ledger.models(row().runId()).size() > 1);
    assertThat(shown("job").job().missingSites().get("d")).contains(UPGRADE);

    start("d");
    assertThat(toSite.get("d").isOpen()).isTrue();
    completes("job");

    assertThat(offeredTo).containsOnly("a", "b", "c");
    assertThat(shown("job").job().missingSites().get("d")).contains(UPGRADE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSiteThatSharesNoNoiseGetsAnAlternativeWithEachSitesOwn(boolean classifies)
      throws Exception {
    Path trusted =
        Files.write(
            directory.resolve("trusted"),
            SITES.stream()
                .map(site ->
                    site
                        + " "
                        + Sha256.hex(material(site).chain().get(0).getPublicKey().getEncoded()))
                .toList());
    policyOfOthers =
        SitePolicy.builder().sharedNoise(true).trustedSites(trusted.toString()).build();
    startSites(false);
    String privacy =
        "privacy: {protect: record, epsilon: 8, delta: 1.0e-5, masked: true, shared-noise: true}";

    PlanView plan =
        planOf(
            classifies
                ? UnequalReviews.job(directory, "", privacy)
                : file("rounds: 2, " + privacy));
    assertThat(plan.accepting()).containsExactly("a", "b", "c");
    assertThat(whyNotD(plan, false)).contains("policy.shared-noise");
    assertThat(plan.alternatives())
        .map(PlanView.Alternative::keys)
        .containsExactly("privacy.shared-noise: false");
    submit(jobOf(plan.alternatives().get(0)), 4);
    completes("job");

    assertThat(trainedBy("job")).containsExactly("a", "b", "c", "d");
  }

  @Test
  void aJobWhoseSitesUseUpTheirHoursFailsAndGoesOnOnceTheyHaveMore() throws IOException {
    policyOfD = SitePolicy.builder().maxHours(1.0).build();
    policyOfOthers = policyOfD;
    submit(file(""), 4);
    until(() -> ledger.models(row().runId()).size() > 10);
    for (String site : SITES.subList(0, 4)) {
      Files.writeString(
          directory.resolve(site).resolve("jobs/" + row().jobDigest().hex() + ".used"),
          "{\"millis\":7200000,\"updates\":10}");
    }
    until(() -> row().state() != JobState.RUNNING);

    assertThat(shown("job").job().state()).isEqualTo("failed");
    assertThat(row().reason()).contains("policy.max-hours");

    policyOfD = SitePolicy.builder().maxHours(3.0).build();
    policyOfOthers = policyOfD;
    SITES.subList(0, 4).forEach(this::start);
    time.advance(1_000);
    assertThat(resume()).startsWith("COMPLETED");
    assertThat(shown("job").status().round()).isEqualTo(20);
  }
}
