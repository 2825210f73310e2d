package io.tributary.coordinator.scheduling;

import static io.tributary.coordinator.scheduling.ScriptedSites.Manner.LATE;
import static io.tributary.coordinator.scheduling.ScriptedSites.Manner.LEFT_WANTING_MASKS;
import static io.tributary.coordinator.scheduling.ScriptedSites.Manner.NO_SUMS;
import static io.tributary.coordinator.scheduling.ScriptedSites.Manner.SLOW_WANTING_MASKS;
import static io.tributary.coordinator.scheduling.ScriptedSites.Manner.UNFIT;
import static io.tributary.coordinator.scheduling.ScriptedSites.Manner.WANTS_MASKS;
import static io.tributary.coordinator.scheduling.ScriptedSites.Manner.WANTS_NOISE;
import static io.tributary.coordinator.scheduling.ScriptedSites.Manner.WILLING;
import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.certs.CertificateAuthority;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.receipts.Ed25519ReceiptSigner;
import io.tributary.common.receipts.ReceiptSigner;
import io.tributary.common.stated.FileDigests;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.coordinator.planning.PlanView;
import io.tributary.coordinator.scheduling.ScriptedSites.Manner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The plan gives a job what its strictest site requires, or says why it cannot. */
class StrictestSiteTest {
  private static final String WRITER = "model: {from: a}";
  private static final String CLASSIFIER = "model: {from: a}, data: {classes: [x, y]}";
  private static final String NETWORK =
      "rounds: 2, model: {external: {program: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa, tensors: [{name: w, shape: [4]}]}}, local: {steps: 1, batch-size: 1, learning-rate: 0.1}";
  private static final String ANALYSIS =
      "round: {cohort: 4}, analysis: {method: linear, outcome: y, covariates: [x]}";
  private static ReceiptSigner signer;
  @TempDir Path directory;
  private ScriptedSites sites;

  @BeforeAll
  static void makeSigner(@TempDir Path pki) {
    CertificateAuthority.local(pki);
    signer = new Ed25519ReceiptSigner(TlsMaterial.loadReceipts(pki, Clock.systemUTC()));
  }

  private void connect(String keys, Manner... manners) throws IOException {
    Path home = Files.createTempDirectory(directory, "home");
    sites = new ScriptedSites(home, signer, Membership.Mode.SERVING, keys, List.of(manners));
  }

  private JobSpec started(String keys, Manner... manners) throws IOException {
    connect(keys, manners);
    String run = sites.submit().runId();
    sites.timer.advance(120_000);
    return sites.ledger.job(run).orElseThrow().spec();
  }

  private PlanView shown(String keys, Manner... manners) throws IOException {
    connect(keys, manners);
    var plan = sites.core.sites().plan(sites.job, false);
    sites.timer.advance(Sites.PLAN_MILLIS);
    return plan.getNow(null);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        WRITER,
        CLASSIFIER,
        ScriptedSites.TABLE,
        ScriptedSites.TABLE + ", rounds: 5",
        NETWORK + ", round: {cohort: 4, quorum: 2}",
        ANALYSIS
      })
  void oneStrictSiteMasksAJobThatItsFileStillNames(String keys) throws IOException {
    for (Manner strict : List.of(WANTS_MASKS, LEFT_WANTING_MASKS, SLOW_WANTING_MASKS)) {
      JobSpec job = started(keys, WILLING, WILLING, WILLING, strict);
      assertThat(job.masksUpdates()).as("%s", strict).isTrue();
      assertThat(job.round().cohort()).isEqualTo(4);
      assertThat(job.round().quorum()).isEqualTo(keys.equals(ANALYSIS) ? 4 : 3);
      assertThat(FileDigests.naming(job))
          .contains(FileDigests.of(sites.job.stated().orElseThrow().resolve(() -> 2).job()));
      assertThat(sites.job.maskedAs(job).job()).isEqualTo(job);
    }
    assertThat(shown(keys, WILLING, WILLING, WILLING, SLOW_WANTING_MASKS).notes())
        .contains("The job uses secure aggregation, to meet the policy.require of d.");
    assertThat(started(keys, WILLING, WILLING, WILLING, WILLING).masksUpdates()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {WRITER, WRITER + ", sites: [a, b, c]", CLASSIFIER})
  void theMaskedJobIsThatOfAFileWithTheKey(String keys) throws IOException {
    JobSpec planned = started(keys, WILLING, WILLING, WANTS_MASKS);
    assertThat(FileDigests.naming(planned))
        .contains(FileDigests.of(sites.job.stated().orElseThrow().resolve(() -> 2).job()));
    assertThat(planned)
        .isEqualTo(started(keys + ", privacy: {masked: true}", WILLING, WILLING, WANTS_MASKS));
  }

  @Test
  void aNetworkWaitsForWhatItsSitesRequire() throws IOException {
    connect(NETWORK + ", round: {cohort: 3}", WILLING, WILLING, LATE);
    assertThat(sites.submit().reason()).contains("waits for c");
  }

  @Test
  void aTablePoolsItsCellsOrIsTrainedUnderMasks() throws IOException {
    assertThat(started(ScriptedSites.TABLE, WILLING, WILLING, WANTS_MASKS).method())
        .isEqualTo(Method.POOLED_TABLE);
    JobSpec trained = started(ScriptedSites.TABLE, WILLING, NO_SUMS, WANTS_MASKS);
    assertThat(trained.masksUpdates()).isTrue();
    assertThat(trained.method().solvesHead()).isFalse();
  }

  @Test
  void aPrivateJobStaysAsItIs() throws IOException {
    JobSpec job = started(CLASSIFIER + ScriptedSites.PRIVATE, WANTS_NOISE, WANTS_MASKS, WILLING);
    assertThat(job).isEqualTo(sites.job.job());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "privacy: {masked: false} | privacy.masked: false",
        "aggregation: {rule: median} | use weighted-mean",
        "update: {encoding: int8} | update.encoding is int8",
        "round: {cohort: 2} | round.cohort"
      })
  void whatRulesMasksOutIsNamed(String key, String advice) throws IOException {
    PlanView plan = shown(CLASSIFIER + ", " + key, WILLING, WILLING, WILLING, WANTS_MASKS);
    assertThat(plan.accepting()).containsExactly("a", "b", "c");
    assertThat(plan.warnings())
        .anySatisfy(
            text -> assertThat(text).contains("policy.require of d: secure aggregation", advice));
  }

  @Test
  void twoSitesCannotMaskAndNoEpsilonIsInvented() throws IOException {
    PlanView two = shown(WRITER, WANTS_MASKS, WANTS_MASKS);
    assertThat(two.outcome()).isEqualTo(PlanView.Outcome.REFUSE);
    assertThat(two.warnings())
        .anyMatch(text -> text.contains("of a, b") && text.contains("3 sites"));
    assertThat(shown(WRITER, WILLING, WILLING, UNFIT, WANTS_NOISE).warnings())
        .anyMatch(
            text -> text.contains("of d: differential privacy") && text.contains("epsilon: E"));
    assertThat(started(WRITER, WILLING, WILLING, WANTS_NOISE).privacy()).isNull();
  }
}
