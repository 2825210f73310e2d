package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
@Tag("slow")
class JobWaitTest extends ExampleFederation {
  private static final String HERE = " --config ~coordinator.yaml";
  private static final String SUBMIT = "job submit --job ~job.yaml" + HERE;

  @BeforeEach
  void aShortJob() throws IOException {
    federate("patients");
    change("job.yaml", "rounds: 15", "rounds: 2");
  }

  @Test
  void waitingShowsEachRoundThenWhatJobShowPrintsAndLastTheResult() throws Exception {
    start("north", "south");
    assertThat(run(0, SUBMIT + " --wait"))
        .containsOnlyOnce("round 1 of 2:")
        .contains(
            "round 2 of 2: committed, validation loss 0.", "job patients: completed", "all sites: ")
        .containsPattern(
            "job patients completed after 2 rounds\\Rvalidation loss .* before, .* after\\Rvalidation: right for")
        .containsPattern(
            "What next:\\R  tributary job fetch patients --out patients --config .*coordinator.yaml");

    run(0, "certs issue --dir ~pki --operator lead --out ~lead");
    JsonNode remote =
        json(
            "job clone patients --name again --wait --identity ~lead --coordinator localhost:"
                + coordinator.port());
    assertThat(remote.at("/job/state").asText()).isEqualTo("completed");
    closeAll();
    assertThat(json("job wait again" + HERE)).isEqualTo(json("job show again" + HERE));
  }

  @Test
  void theExitCodeSaysHowTheJobStands() throws Exception {
    assertThat(run(2, SUBMIT + " --timeout 1")).contains("add --wait");
    assertThat(run(2, SUBMIT + " --wait --timeout -1")).contains("--timeout is -1");
    assertThat(run(6, SUBMIT + " --wait --timeout 0")).contains("has not ended");
    run(0, "job pause patients" + HERE);
    assertThat(run(5, "job wait patients" + HERE))
        .contains("paused", "job resume patients --wait --config");
    run(6, "job resume patients --wait --timeout 0" + HERE);
    run(0, "job stop patients" + HERE);
    assertThat(run(4, "job wait patients" + HERE)).contains("stopped");

    start("north", "south");
    assertThat(
            run(
                1,
                "job clone patients --name steep --wait --set update.max-abs=0.000001 --set round.max-attempts=1"
                    + HERE))
        .contains("job steep: failed");
  }
}
