package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.Approvals;
import io.tributary.client.consent.JobDifferences;
import io.tributary.common.job.JobSpec;
import io.tributary.common.stated.FileDigests;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A steward reads a job's file, or a policy pins it, before any coordinator has filled it in. */
@Tag("slow")
class ApprovedFilesTest extends Consortium {
  private static final String MODEL = "from: tiny, head: {pooling: mean}";

  private JobSpec file(String name, String model, String keys) throws IOException {
    UnequalReviews.writeEncoder(directory, 16);
    return JobFiles.fromYaml(
        "{name: %s, rounds: 1, data: {classes: [x, y, z]}, model: {%s}, %s}"
            .formatted(name, model, keys),
        directory,
        "the file");
  }

  private String approve(JobSpec file, boolean open) {
    deployed = true;
    startCoordinator();
    SITES.subList(0, 4).forEach(this::start);
    String digest = FileDigests.of(file);
    approvals().shownTo("steward", file, digest);
    if (open) {
      approvals().leavesCohortOpen(digest);
    }
    approvals().decideAs("steward", approvals().find(digest), true, null);
    return digest;
  }

  private Approvals.Entry offered() {
    time.advance(1_000);
    return approvals().find(row().jobDigest().hex());
  }

  @ParameterizedTest
  @ValueSource(strings = {"privacy: {masked: true}", "round: {quorum: 3, deadline-millis: 600000}"})
  @Tag("heavy")
  void anApprovalCoversTheCohortThatTheFileLeftOpen(String keys) throws IOException {
    approve(file("job", MODEL, keys), true);
    begin(keys);
    completes("job");
    assertThat(trainedBy("job")).containsExactly("a", "b", "c", "d");
  }

  @Test
  void refusingTheFileByItsNameWithdrawsFromTheJobThatRan() throws IOException {
    anApprovalCoversTheCohortThatTheFileLeftOpen("");
    decide("job", false);
    until(() -> notes("job").contains("withdr"));
    assertThat(offered().state()).isEqualTo("refused");
  }

  @Test
  void refusingTheOfferedJobEndsTheApprovalOfItsFile() throws IOException {
    String file = approve(file("job", MODEL, ""), true);
    begin("");
    approvals().decideAs("steward", offered(), false, "no");
    assertThat(approvals().find(file).state()).isEqualTo("refused");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "seed: 0|seed: 1|seed was 0 and is 1",
        "round: {cohort: 2}|seed: 0|round.cohort was 2 and is 4"
      })
  void anyOtherDifferenceWaitsAndIsShown(String read, String submitted, String shown)
      throws IOException {
    approve(file("job", MODEL, read), !read.contains("cohort"));
    begin(submitted);
    assertThat(offered().state()).isEqualTo("waits");
    assertThat(
            JobDifferences.toApproved(approvals(), row().spec(), offered().digest()).orElseThrow())
        .contains(shown);
  }

  @Test
  void aPinnedDigestCoversTheCohortAndHasOneCountOfRounds() throws IOException {
    String pin = FileDigests.of(file("job", MODEL, ""));
    policyOfD = SitePolicy.builder().jobs(List.of(pin)).maxRounds(1).build();
    begin("");
    completes("job");
    assertThat(trainedBy("job")).containsExactly("a", "b", "c", "d");
    assertThat(directory.resolve("d/jobs/" + pin + ".used")).content().contains("\"updates\":1");
  }

  @Test
  void aLowerQuorumIsNotCovered() throws IOException {
    assertThat(FileDigests.covering(file("job", MODEL, "round: {cohort: 4, quorum: 1}")))
        .doesNotContain(FileDigests.of(file("job", MODEL, "")));
  }

  @Test
  void aLargeMaskedCohortIsCoveredButNoSmallerShareOfTheNoise() throws IOException {
    String shared =
        "privacy: {masked: true, protect: record, epsilon: 3, delta: 1.0e-5, shared-noise: true}";
    for (String privacy : List.of("privacy: {masked: true}", shared)) {
      List<String> covering =
          FileDigests.covering(file("job", MODEL, privacy + ", round: {cohort: 20, quorum: 11}"));
      assertThat(covering.contains(FileDigests.of(file("job", MODEL, privacy))))
          .isEqualTo(!privacy.equals(shared));
    }
  }
}
