package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.Approvals;
import io.tributary.common.history.Histories;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class NeededSitesTest extends Consortium {
  NeededSitesTest() {
    tuning =
        ", tuning: {kind: head-only}"; // it has no second solve that could make up for a late site
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "privacy: {masked: true}",
        "privacy: {protect: record, epsilon: 8, delta: 0.00001}",
        "local: {steps: 2}"
      })
  void aJobOutwaitsItsStartAndARestartForTheStewardOfASiteThatItNeeds(String keys)
      throws IOException {
    begin(keys);
    time.advance(700_000);
    startCoordinator();
    time.advance(60_000);
    assertThat(shown("job").job().reason())
        .startsWith("waits for d: its steward")
        .contains(keys.contains("epsilon") ? "do not tell" : "no record of z.", "job resume job");

    decide("job", true);
    completes("job");

    assertThat(trainedBy("job")).containsExactly("a", "b", "c", "d");
    assertThat(notes("job")).doesNotContain("has not learned");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "privacy: {masked: true}", "local: {steps: 2}"})
  void resumingGoesOnWithoutTheSiteAndTheModelNamesItsClass(String keys) throws IOException {
    begin(keys);
    goOn("job");

    assertThat(Histories.of(model("job")).warnings())
        .containsExactly(
            "The model has not learned 1 of its 3 classes, because it had no training record of them: z.",
            "The validation scores cover only 2 of the 3 classes, and say nothing about these: z.")
        .isSubsetOf(shown("job").notes());
  }

  @ParameterizedTest
  @CsvSource({"xy, ''", "xz, 'round: {quorum: 2}'", "xz, 'round: {start-wait-millis: 600000}'"})
  @Tag("heavy")
  void noJobWaitsLongThatHasAllItsClassesOrStatesAQuorumOrAWait(String ofD, String keys)
      throws IOException {
    labels.put("d", ofD.repeat(10));
    begin("job", "from: tiny", ofD.contains("z") ? "x, y, z" : "x, y", keys);
    completes("job");
    assertThat(trainedBy("job")).containsExactly("a", "b", "c");
  }

  @Test
  void aNamedStewardIsAwaitedWhileOtherJobsRunAndHerRefusalEndsThat() throws IOException {
    labels.put("d", "xy".repeat(10));
    begin("job", "from: tiny", "x, y", "sites: [a, b, d]");
    begin("other", "from: tiny", "x, y", "sites: [a, b]");
    completes("other");
    time.advance(700_000);
    assertThat(shown("job").job().reason()).contains("waits for d", "The job names");

    decide("job", false);
    completes("job");
  }

  @ParameterizedTest
  @ValueSource(strings = {"c", "d"})
  void aSiteThatIsLostInTheSolveIsAwaitedOnlyForAClassOfItsOwn(String lost) throws IOException {
    policyOfD = SitePolicy.DEFAULT;
    begin("");
    until(() -> ledger.models(row().runId()).size() > 3);
    leave(lost);
    if (lost.equals("d")) {
      time.advance(3_600_000);
      assertThat(shown("job").job().reason()).contains("d: not connected", "no record of z");
      start("d");
    }
    completes("job");

    assertThat(trainedBy("job")).contains("d").hasSize(lost.equals("d") ? 4 : 3);
    assertThat(notes("job").contains("discarded, so they have not trained the model: c."))
        .isEqualTo(lost.equals("c"));
  }

  @Test
  @Tag("heavy")
  void aPrivateJobWaitsForAnAbsentSiteOnceItsNoisyCountsLackAClass() throws IOException {
    policyOfD = SitePolicy.DEFAULT;
    deployed = true;
    startCoordinator();
    SITES.subList(0, 4).forEach(this::start);
    leave("d");
    // Noise may well feign records of one class, but not of all these.
    begin(
        "job",
        "from: tiny",
        "x, y, z, p, q, r, s",
        "privacy: {protect: record, epsilon: 8, delta: 0.00001}");
    time.advance(3_600_000);
    assertThat(shown("job").job().reason())
        .contains("d: not connected", "noisy counts show no record");

    start("d");
    completes("job");
    assertThat(trainedBy("job")).contains("d");
  }

  @Test
  @Tag("heavy")
  void aSiteThatIsLateForTheMasksIsToldSo() throws IOException {
    begin("privacy: {masked: true}");
    time.advance(5_000);
    var unused = core.jobs().resume("job");
    until(() -> ledger.models(row().runId()).size() > 2);
    Approvals.Entry job = approvals().find("job");
    approvals().shownTo("steward", row().spec(), job.digest());
    approvals().decideAs("steward", job, true, null);
    start("d");
    completes("job");

    assertThat(shown("job").job().missingSites().get("d"))
        .contains("came after the first masked total");
  }
}
