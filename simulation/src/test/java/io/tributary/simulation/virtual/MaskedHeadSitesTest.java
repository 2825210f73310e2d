package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.ApprovalFiles;
import io.tributary.common.audit.Audit;
import io.tributary.common.job.Requirement;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which sites are in a masked classifier's head when they come and go. */
@NullMarked
@Tag("slow")
@Tag("heavy")
class MaskedHeadSitesTest extends Consortium {
  @Override
  SitePolicy policyOf(String site) {
    return SitePolicy.builder().require(Requirement.SECURE_AGGREGATION).build();
  }

  /** Plays until the first solve has opened its census. */
  private void begin(int sites, String tuning) throws IOException {
    deployed = true;
    "abcdef"
        .chars()
        .forEach(site -> labels.put(Character.toString(site), "xy".repeat(18 + site - 'a')));
    UnequalReviews.writeEncoder(directory, 16);
    String job =
        """
        {name: job, rounds: 2, data: {classes: [x, y], held-out-share: 0.3}, round: {cohort: 6, quorum: 3},
         model: {from: tiny, tuning: {kind: %s}}, privacy: {masked: true, least-cell: 10}%s}
        """
            .formatted(tuning, tuning.equals("lora") ? ", local: {steps: 1, head: solved}" : "");
    submit(JobFiles.read(Files.writeString(directory.resolve("job.yaml"), job)), sites);
    until(() -> ledger.models(row().runId()).size() > 2);
  }

  @ParameterizedTest
  @CsvSource({"head-only", "lora"})
  void threeLateSitesJoinTheNextSolve(String tuning) throws IOException {
    begin(3, tuning);
    List.of("d", "e", "f").forEach(this::start);
    completes("job");

    assertThat(totals()).containsExactly("abc", "abcdef");
    assertThat(sitesOfStep(ledger.head(row().runId()).orElseThrow().round())).isEqualTo("abcdef");
    assertThat(trainedBy("job")).contains("d", "e");
    assertThat(notes("job")).doesNotContain("came after");
  }

  @Test
  void oneLateSiteTrainsTheAdaptersAndIsSaidNotToBeInTheHead() throws IOException {
    begin(3, "lora");
    start("d");
    completes("job");

    assertThat(sitesOfStep(ledger.head(row().runId()).orElseThrow().round())).isEqualTo("abc");
    assertThat(notes("job")).contains("the head's fit left them out: d.");
  }

  @Test
  void oneLateSiteIsSaidNotToBeInAHeadThatIsOnlySolved() throws IOException {
    begin(3, "head-only");
    start("d");
    completes("job");

    assertThat(totals()).containsExactly("abc");
    assertThat(shown("job").job().missingSites().get("d")).contains("the fit left it out");
  }

  @Test
  void afterALostSiteTheLaterRoundsKeepTheSitesThatAreLeft() throws IOException {
    begin(4, "head-only");
    leave("d");
    time.advance(120_000);
    for (String site : List.of("a", "b", "c")) {
      ApprovalFiles files = new ApprovalFiles(directory.resolve(site), Audit.NONE);
      files.decide("ada", files.find("job"), true, null);
    }
    completes("job");

    assertThat(totals()).containsExactly("abcd", "abc");
    assertThat(logged()).doesNotContain("not fitted");
  }
}
