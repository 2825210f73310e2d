package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.store.Sha256;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.coordinator.job.JobSummary;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

@Timeout(180)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "a wrapping key needs POSIX permissions")
@Tag("slow")
class BackupTest extends ExampleFederation {
  private static final String CONFIG = " --config ~coordinator.yaml";
  private static final String BACKUP = "coordinator backup" + CONFIG + " --out ~";
  private static final String RESTORED = " --config ~elsewhere/coordinator.yaml";

  private void submit(int rounds, String keys) throws Exception {
    change("job.yaml", "rounds: 15", "rounds: " + rounds + "\n" + keys);
    run(0, "job submit --job ~job.yaml" + CONFIG);
  }

  private void awaitRound(int round) throws Exception {
    while (coordinator.jobs().list().get().get(0).round() < round) {
      TimeUnit.MILLISECONDS.sleep(5); // polling
    }
  }

  private void loseTheMachine() throws Exception {
    closeAll();
    ScratchDirectory.deleteTree(directory.resolve("coordinator-home"));
    for (String key : List.of("coordinator", "receipts", "issuer", "ca")) {
      Files.delete(directory.resolve("pki/" + key + "-key.pem"));
    }
    Files.move(directory.resolve("backup"), directory.resolve("elsewhere"));
  }

  private void serve(String backup) {
    coordinator =
        CoordinatorServer.start(
            CoordinatorConfig.read(directory.resolve(backup + "/coordinator.yaml")));
    open.push(coordinator);
  }

  @Test
  void everyBackupAmidFastEncryptedRoundsPassesTheChecksOfAStart() throws Exception {
    federate("patients");
    closeAll();
    run(0, "coordinator new-wrapping-key --out ~spool.key");
    change(
        "coordinator.yaml", "(?m)^home:", "spool: {encrypt: true, wrapping-key: spool.key}\nhome:");
    serve();
    start("north", "south");
    submit(10_000, "keep: best\nserver: {optimizer: momentum}");
    int backups = 4;
    for (int i = 0; i < backups; i++) {
      awaitRound(i + 1);
      run(0, BACKUP + "b" + i);
    }
    closeAll();
    Files.delete(directory.resolve("spool.key"));
    for (int i = 0; i < backups; i++) {
      String config = " --config ~b" + i + "/coordinator.yaml";
      assertThat(
              new ModelDirectory(directory.resolve("b" + i + "/home/runs/patients/models"))
                  .description()
                  .digest())
          .isEqualTo(json("job list" + config).at("/0/modelDigest").asText());
      serve("b" + i);
      closeAll();
      run(0, "log verify" + config);
      run(0, "audit verify" + config);
    }
  }

  @Test
  void aCurrentBackupGoesOnToTheModelOfAnUndisturbedJob() throws Exception {
    federate("patients");
    closeAll();
    change("coordinator.yaml", "(?m)^home:", "spool: {keep: true}\nhome:");
    serve();
    start("north", "south");
    submit(15, "");
    awaitRound(2);
    closeAll();
    assertThat(run(0, BACKUP + "backup")).contains("patients is unfinished", "coordinator start");
    loseTheMachine();
    serve("elsewhere");
    start("north", "south");
    JobSummary restored = coordinator.jobs().ended("patients").get();
    change("job.yaml", "name: patients", "name: undisturbed");
    assertThat(restored.modelDigest()).isEqualTo(train().modelDigest());
    run(0, "log replay patients" + RESTORED);
    run(0, "client receipts verify --config ~north.yaml");
  }

  @Test
  void anOvertakenBackupStopsAndOneCommandQueuesTheRemainingRounds() throws Exception {
    federate("patients");
    start("north", "south");
    submit(15, "");
    awaitRound(2);
    run(0, "job clone patients --name next --set rounds=1" + CONFIG);
    closeAll();
    int round = json(BACKUP + "backup").at("/jobs/0/round").asInt();
    serve();
    start("north", "south");
    coordinator.jobs().ended("next").get();
    loseTheMachine();
    serve("elsewhere");
    assertThat(coordinator.jobs().list().get())
        .as("nothing is signed before a site has spoken")
        .allMatch(job -> job.state().equals("queued") && job.reason().contains("restored"));
    start("north");
    assertThat(coordinator.failed().get()).hasMessageContaining("--resubmit");
    closeAll();
    assertThat(run(0, "coordinator accept-restore --resubmit" + RESTORED))
        .contains("patients-restored", "next-restored");
    serve("elsewhere");
    start("north", "south");
    assertThat(coordinator.jobs().ended("next-restored").get().isCompleted()).isTrue();
    JobSummary stopped = coordinator.jobs().ended("patients").get();
    assertThat(stopped.rounds()).isEqualTo(round);
    assertThat(coordinator.jobs().ended("patients-restored").get().rounds())
        .isEqualTo(Math.max(1, 15 - round));
    assertThat(coordinator.jobs().spec("patients-restored").get().model().initialWeights())
        .isEqualTo(stopped.modelDigest());
    run(0, "client receipts verify --config ~north.yaml");
  }

  @Test
  void aBackupIsSecretAndKeepsWhoIsShutOutButNoInvitation() throws Exception {
    federate("patients");
    run(0, "certs revoke --dir ~pki --site south");
    run(0, "certs invite --dir ~pki --site west --address localhost:7443");
    start("north");
    await("site list" + CONFIG, "north");
    run(0, "site eject north" + CONFIG);
    run(0, BACKUP + "backup");
    Path backup = directory.resolve("backup");
    List<String> sums = Files.readAllLines(backup.resolve("SHA256SUMS"));
    try (Stream<Path> all = Files.walk(backup)) {
      for (Path file : all.toList()) {
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
            .as("%s", file)
            .endsWith("------");
        assertThat(file.getFileName().toString())
            .isNotIn("site-key.pem", "admin-token", "page-key");
        if (Files.isRegularFile(file) && !file.endsWith("SHA256SUMS")) {
          assertThat(sums)
              .contains(Sha256.hex(Files.readAllBytes(file)) + "  " + backup.relativize(file));
        }
      }
    }
    assertThat(run(3, BACKUP + "backup")).contains("is not overwritten");
    assertThat(run(2, BACKUP + "coordinator-home/copy")).contains("inside the state directory");
    loseTheMachine();
    serve("elsewhere");
    assertThat(run(0, "certs list --dir ~elsewhere/pki"))
        .containsPattern("south.*revoked")
        .doesNotContain("west");
    assertThat(run(0, "site list" + RESTORED)).containsPattern("north.*ejected");
    run(0, "certs invite --dir ~elsewhere/pki --site west --address localhost:7443");
  }

  @Test
  void aDamagedCheckpointLeavesNoBackupAtAll() throws Exception {
    federate("patients");
    start("north", "south");
    submit(10_000, "");
    awaitRound(1);
    closeAll();
    String head = json("job list" + CONFIG).at("/0/modelDigest").asText() + ".f32";
    Files.write(directory.resolve("coordinator-home/runs/patients/models/" + head), new byte[4]);
    assertThat(run(1, BACKUP + "backups/one")).contains("no backup was made", head);
    assertThat(directory.resolve("backups")).isEmptyDirectory();
  }
}
