package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What the commands, the pages and the report call a job that cannot advance. */
@Tag("slow")
@Timeout(180)
class WaitingJobTest extends ExampleFederation {
  private static final String CONFIG = " --config ~coordinator.yaml";

  @Test
  void aJobThatLacksASiteIsWaitingInEveryViewUntilItCompletes() throws Exception {
    federate("patients");
    start("north");
    assertThat(run(0, "job submit --job ~job.yaml" + CONFIG)).contains("job patients: waiting");
    await("job list" + CONFIG, "waits for south");
    assertWaitingForPeopleAndRunningForPrograms();
    assertThat(report("lacking")).contains("south: not connected");
    start("south");
    assertThat(run(0, "job wait patients" + CONFIG)).contains("job patients: completed");
    assertThat(run(0, "job list" + CONFIG)).containsPattern("patients +completed");
  }

  @Test
  void aJobWithItsQuorumIsWaitingForItsCohortAndSuspendedWithoutItsCoordinator() throws Exception {
    federate("patients");
    start("north", "south");
    change("job.yaml", "cohort: 2", "cohort: 3, quorum: 2");
    run(0, "job submit --job ~job.yaml" + CONFIG);
    await("job list --output json" + CONFIG, "\"sites\":[\"north\",\"south\"]");
    assertWaitingForPeopleAndRunningForPrograms();
    assertThat(json("job list" + CONFIG).get(0).has("waitsForSites"))
        .as("it has not stepped aside")
        .isFalse();
    closeAll();
    assertThat(run(0, "job list" + CONFIG)).containsPattern("patients +suspended");
    assertThat(report("left")).containsPattern("Round 0 of \\d+, suspended");
  }

  @Test
  void statisticsThatWereWaitedForHaveNoLossAtTheEndOrInTheMetrics() throws Exception {
    federate("patients");
    start("north", "south");
    Files.writeString(
        directory.resolve("ages.yaml"),
        "{name: ages, objective: statistics, data: {columns: [age]}, round: {cohort: 2}}");
    assertThat(run(0, "job submit --wait --job ~ages.yaml" + CONFIG))
        .contains("job ages completed")
        .doesNotContain("loss");
    assertThat(page("/metrics"))
        .contains("round_duration_seconds{")
        .doesNotContain("held_out_loss{");
  }

  private void assertWaitingForPeopleAndRunningForPrograms() throws Exception {
    await("job status --output json" + CONFIG, "\"state\":\"evaluating\"");
    assertThat(json("job list" + CONFIG).at("/0/state").asText()).isEqualTo("running");
    assertThat(page("/metrics")).contains("{state=\"running\"} 1");

    assertThat(run(0, "job list" + CONFIG)).containsPattern("patients +waiting");
    assertThat(run(0, "job status" + CONFIG)).contains("job patients: waiting");
    assertThat(run(0, "job show patients" + CONFIG)).contains("job patients: waiting");
    assertThat(run(6, "job wait patients --timeout 1" + CONFIG))
        .contains("has not ended (waiting: ");
    assertThat(page("/v1/overview/0")).contains("\"state\":\"waiting\"");
    assertThat(page("/v1/sheet?job=patients"))
        .containsPattern("Round 0 of \\d+, waiting")
        .contains("Why it waits");
    assertThat(report("waiting")).containsPattern("Round 0 of \\d+, waiting");
    assertThat(run(0, "job resume patients" + CONFIG)).contains("job patients: waiting");
  }

  private String report(String folder) throws IOException {
    Files.createDirectory(directory.resolve(folder));
    run(0, "job report patients --out ~" + folder + "/report.html" + CONFIG);
    return Files.readString(directory.resolve(folder).resolve("report.html"));
  }

  private String page(String path) throws IOException {
    URLConnection http =
        URI.create("http://127.0.0.1:" + coordinator.adminPort() + path).toURL().openConnection();
    http.setRequestProperty(
        "Authorization",
        "Bearer " + Files.readString(coordinator.home().resolve("admin-token")).strip());
    try (InputStream in = http.getInputStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
