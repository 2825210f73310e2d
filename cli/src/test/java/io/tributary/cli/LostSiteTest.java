package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.coordinator.job.JobSummary;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A study lead's commands when a real site is away. */
@Timeout(180)
@Tag("slow")
class LostSiteTest extends ExampleFederation {
  private static final String CONFIG = " --config ~coordinator.yaml";

  @Test
  void aJobThatGaveUpOnASiteIsResumedToTheModelOfAnUndisturbedJob() throws Exception {
    federate("patients");
    start("north", "south");
    JobSummary undisturbed = train();

    open.pop().close();
    assertThat(
            run(
                1,
                "job clone patients --name again --wait --set round.start-wait-millis=500 --set round.quorum=2"
                    + CONFIG))
        .contains("failed", "south: not connected", "job resume again");
    assertThat(run(0, "job fetch again --out ~early" + CONFIG))
        .contains("not trained")
        .doesNotContain("predict");
    assertThat(run(0, "client budget --config ~north.yaml")).doesNotContain("--add again");
    start("south");
    await("site list" + CONFIG, "south");
    assertThat(run(0, "job resume again --wait" + CONFIG))
        .contains(undisturbed.modelDigest(), "by the coordinator's operator");
    run(0, "client receipts verify --config ~north.yaml");
  }

  @Test
  void aFinishedJobNamesTheSiteThatTookNoPartAlsoWithoutACoordinator() throws Exception {
    federate("patients");
    run(0, "certs issue --dir ~pki --site west");
    start("north", "south");
    assertThat(train().remark()).contains("Took no part: west");
    closeAll();
    assertThat(run(0, "job show patients" + CONFIG))
        .containsPattern("took no part:\\s+west: it was not connected");
    assertThat(json("job list" + CONFIG).at("/0/sites").toString())
        .isEqualTo("[\"north\",\"south\"]");
  }

  @Test
  void aStewardIsNotAskedAboutAJobThatEndedWhileTheSiteWasAway() throws Exception {
    federate("patients");
    change("north.yaml", "home: ", "policy: {approval: steward}\nhome: ");
    start("north");
    run(0, "job submit --job ~job.yaml" + CONFIG);
    await("job list" + CONFIG, "waits for north: its steward");
    open.pop().close();
    run(0, "job stop patients" + CONFIG);
    start("north");
    run(0, "job clone patients --name later" + CONFIG);
    await("client jobs --config ~north.yaml", "later");
    assertThat(run(0, "client jobs --config ~north.yaml"))
        .contains("waits for you: 1 job (later)")
        .containsPattern("patients +\\w+ undecided\\s+offered: .*\\s+the job is: (stopped|ended)");
  }
}
