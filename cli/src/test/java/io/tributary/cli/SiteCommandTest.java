package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.certs.CertificateAuthority;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SiteCommandTest {
  @TempDir Path directory;

  private String run(int exitCode, String verb, String... name) {
    StringWriter out = new StringWriter();
    PrintWriter printer = new PrintWriter(out);
    String config = directory.resolve("coordinator.yaml").toString();
    int ended =
        Main.commandLine()
            .setOut(printer)
            .setErr(printer)
            .execute(
                name.length == 0
                    ? new String[] {"site", verb, "--config", config}
                    : new String[] {"site", verb, "--config", config, name[0]});
    assertThat(ended).as(out.toString()).isEqualTo(exitCode);
    return out.toString();
  }

  @Test
  void ejectingAMistypedNameFailsAndNamesTheSiteThatIsStillIn() throws Exception {
    Path home = Files.createDirectory(directory.resolve("home"));
    Files.writeString(
        directory.resolve("coordinator.yaml"), "home: home\ntls: {directory: certs}\n");
    CertificateAuthority unused = CertificateAuthority.local(directory.resolve("certs"));
    try (TrainedHome trained = new TrainedHome(home, directory.resolve("certs"))) {
      var unusedRun = trained.train(LeftHomeTest.JOB, 1, false);
    }
    assertThat(run(1, "eject", "nrth")).contains("Did you mean north? That one is NOT ejected");
    assertThat(run(0, "list")).containsPattern("nrth +ejected").doesNotContain("north");
    assertThat(run(0, "eject", "north")).contains("will be refused when it comes");
    assertThat(run(0, "eject", "elsewhere")).contains("no job ever asked a site of this name");
  }

  @Test
  @Tag("slow")
  void whatIsEjectedBesideARunningCoordinatorStaysSoWithoutOneAndTheOtherWayRound()
      throws Exception {
    Files.writeString(
        directory.resolve("coordinator.yaml"), "home: home\ntls: {directory: certs}\n");
    assertThat(run(1, "eject", "north")).contains("start the coordinator first");
    assertThat(directory.resolve("home")).doesNotExist();

    CertificateAuthority unused = CertificateAuthority.local(directory.resolve("certs"));
    CoordinatorConfig config =
        CoordinatorConfig.local(directory.resolve("certs"), directory.resolve("home"));
    try (CoordinatorServer coordinator = CoordinatorServer.start(config)) {
      assertThat(coordinator.port()).isPositive();
      assertThat(run(0, "eject", "north")).contains("site north is ejected: it is not connected");
      assertThat(run(2, "eject", "No Name")).contains("site name \"No Name\" is not valid");
      assertThat(run(0, "list")).containsPattern("north +ejected");
    }
    assertThat(run(0, "list")).containsPattern("north +ejected");
    assertThat(run(0, "readmit", "north")).contains("its next attempt to connect succeeds");
    assertThat(run(3, "readmit", "north")).contains("site north is not ejected; ejected are: []");
    assertThat(run(0, "eject", "south")).contains("site south is ejected");
    try (CoordinatorServer coordinator = CoordinatorServer.start(config)) {
      assertThat(coordinator.port()).isPositive();
      assertThat(run(0, "list")).containsPattern("south +ejected").doesNotContain("north");
      assertThat(run(0, "readmit", "south")).contains("site south is readmitted");
      assertThat(run(0, "list")).contains("no site is connected, and none is ejected");
    }
  }
}
