package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.certs.CertificateAuthority;
import io.tributary.certs.HostNames;
import io.tributary.certs.Validity;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelSpec;
import io.tributary.common.job.RoundRules;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.SqliteLedger;
import io.tributary.coordinator.store.CoordinatorHome;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** A home that a coordinator has left, in order or not, still tells of its jobs. */
@Timeout(300)
@Tag("slow")
class LeftHomeTest {
  static final JobSpec JOB =
      JobSpec.builder()
          .name("job")
          .seed(3L)
          .rounds(2)
          .model(
              ModelSpec.builder()
                  .vocabularySize(256)
                  .width(4)
                  .layers(1)
                  .heads(2)
                  .feedForwardWidth(8)
                  .contextLength(4)
                  .build())
          .local(LocalTraining.builder().learningRate(0.1).batchSize(4).epochs(1).build())
          .round(new RoundRules(2, 1.0, 1, null, null, null, null, null))
          .build();

  @TempDir Path directory;
  private Path pki;
  private Path home;

  private String run(Object... words) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    CommandLine commandLine =
        Main.commandLine().setOut(new PrintWriter(out)).setErr(new PrintWriter(err));
    assertThat(commandLine.execute(Stream.of(words).map(String::valueOf).toArray(String[]::new)))
        .as(err.toString())
        .isZero();
    return out.toString();
  }

  private String ask(String... words) {
    return run(
        Stream.concat(
                Stream.of(words), Stream.of("--config", directory.resolve("coordinator.yaml")))
            .toArray());
  }

  @BeforeEach
  void prepare() throws IOException {
    pki = directory.resolve("pki");
    new CertificateAuthority(pki, Clock.systemUTC(), Validity.DEFAULT).init(HostNames.LOCAL, false);
    home = Files.createDirectory(directory.resolve("home"));
    Files.writeString(
        directory.resolve("coordinator.yaml"),
        "home: " + home + "\ntls: {directory: " + pki + "}\n");
  }

  @Test
  void anEndedJobIsShownWithItsModelWhileNoCoordinatorRuns() throws IOException {
    try (TrainedHome trained = new TrainedHome(home, pki)) {
      var unusedRun = trained.train(JOB, 2, false);
    }
    try (Ledger ledger = SqliteLedger.open(CoordinatorHome.ledger(home), home.resolve("native"))) {
      ledger.setJobState("job.0badcafe", JobState.COMPLETED, "");
    }
    assertThat(ask("job", "list")).contains("job", "completed", "2 of 2");
    assertThat(ask("job", "show", "job"))
        .contains("job job: completed, round 2 of 2")
        .contains("in " + CoordinatorHome.job(home, "job").models());
    assertThat(ask("job", "status")).contains("job job: completed");
    assertThat(ask("job", "status", "job")).contains("job job: completed");
    assertThat(ask("job", "show", "job.0badcafe")).contains("job job: completed");
    String clone = ask("job", "clone", "job", "--name", "second", "--from-head", "--print");
    assertThat(JobSpec.fromYaml(clone).name()).isEqualTo("second");
    assertThat(clone).contains("initial-weights");
  }

  @Test
  void lookingAtAHomeAfterAKillChangesNothingInIt() throws IOException {
    try (TrainedHome trained = new TrainedHome(directory.resolve("live"), pki)) {
      var unusedRun = trained.train(JOB, 2, false);
      // What SIGKILL leaves: the newest rounds stand in the write-ahead log only.
      for (String file : new String[] {"ledger.db", "ledger.db-wal", "ledger.db-shm"}) {
        Files.copy(directory.resolve("live").resolve(file), home.resolve(file));
      }
    }
    assertThat(home.resolve("ledger.db-wal")).isNotEmptyFile();
    Map<String, byte[]> before = files();
    assertThat(ask("job", "list")).contains("suspended", "2 of 2");
    assertThat(ask("job", "show", "job")).contains("suspended");
    assertThat(ask("log", "verify")).contains("entries  3", "4 receipts");
    assertThat(ask("log", "show")).contains("round 2, attempt 1");
    assertThat(files()).containsExactlyEntriesOf(before);
  }

  private Map<String, byte[]> files() throws IOException {
    Map<String, byte[]> files = new TreeMap<>();
    try (Stream<Path> all = Files.walk(home)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        files.put(home.relativize(file).toString(), Files.readAllBytes(file));
      }
    }
    return files;
  }
}
