package io.tributary.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.process.EngineRules;
import io.tributary.client.process.EngineTrials;
import io.tributary.client.process.TrialResult;
import io.tributary.training.DeviceReport;
import io.tributary.training.GpuCard;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class DoctorCommandTest {
  private static final List<GpuCard> CARDS =
      List.of(
          new GpuCard("A10", Optional.of(new GpuCard.ComputeCapability(8, 6)), 24L << 30, "580.1"),
          new GpuCard(
              "H100", Optional.of(new GpuCard.ComputeCapability(9, 0)), 80L << 30, "580.1"));

  private record Ran(int exitCode, String out) {}

  /** Stands for a build for CUDA. */
  private record OnCards(TrialResult ofDl4j) implements EngineTrials {
    @Override
    public boolean dl4jHasCuda() {
      return true;
    }

    @Override
    public TrialResult dl4j(OptionalInt gpu) {
      return ofDl4j;
    }

    @Override
    public TrialResult wideFineTuning(int gpu) {
      return new TrialResult(true, "9 tokens/s in " + System.getProperty("user.dir"));
    }

    @Override
    public TrialResult pyTorch(EngineRules rules, String device) {
      return new TrialResult(!device.equals("cuda:0"), device);
    }
  }

  private static Ran run(Supplier<DeviceReport> reader, String... arguments) {
    return run(EngineTrials.INSTALLED, reader, arguments);
  }

  private static Ran run(EngineTrials trials, Supplier<DeviceReport> reader, String... arguments) {
    StringWriter out = new StringWriter();
    CommandLine commandLine =
        new CommandLine(new DoctorCommand(reader, () -> CARDS, trials))
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setOut(new PrintWriter(out));
    return new Ran(
        commandLine.execute(
            Stream.concat(Stream.of("--python", "./no-python"), Stream.of(arguments))
                .toArray(String[]::new)),
        out.toString());
  }

  private static DeviceReport report() {
    return new DeviceReport("1.0", "CUDA", "Card", "CUBLAS", 1, 2, 4, 1L << 30, 0, 0, 1L << 28);
  }

  @Test
  void showsBackendEveryCardThreadsMemoryTlsAndAdvice() {
    Ran ran = run(DoctorCommandTest::report);
    assertThat(ran.exitCode()).isZero();
    assertThat(ran.out())
        .contains("java ", "CUDA", "CUBLAS, 1 thread", "2 threads", "tls", "1,024 MiB")
        .containsPattern("kernels +(oneDNN|OpenBLAS), (Vector API|plain loops)")
        .contains("H100, compute capability 9.0, 81,920 MiB, driver 580.1")
        .contains("dl4j on card 1    no: its kernels", "No engine can use GPU 1 yet")
        .containsPattern("pytorch on card 0 no: .*no-python")
        .doesNotContain("dl4j on card 0    no:");
  }

  @Test
  void aBackendThatCannotStartIsExplainedBesideAllElse() {
    Ran ran =
        run(() -> {
          throw new IllegalStateException("CUDA is not there");
        });
    assertThat(ran.exitCode()).isEqualTo(1);
    assertThat(ran.out()).contains("none: CUDA is not there", "java ", "tls", "H100");
  }

  @Test
  void machinesGetOneJsonObject() {
    assertThat(run(DoctorCommandTest::report, "--output", "json").out().strip())
        .startsWith("{\"tributary\"")
        .endsWith("says what to install.\"]}")
        .hasLineCount(1);
  }

  @Test
  void aCardThatFitsButFailsItsTrialIsNotCalledGoodNorTouchedAgain() {
    Ran ran =
        run(
            new OnCards(new TrialResult(false, "exit code 134")),
            () -> {
              throw new AssertionError("the backend was loaded");
            });
    assertThat(ran.exitCode()).isOne();
    assertThat(ran.out())
        .contains(
            "dl4j on card 0    no: exit code 134", "No engine can use GPU 0", "device: 'cuda:1'");
  }

  @Test
  void aReportNamesNoPathUserOrHost() {
    assertThat(
            ReportFile.hide(
                "ann@gpu7.clinic.example cannot open /srv/Ward 3/a.so, C:\\Users\\x and '/opt/b': 9 tokens/s",
                List.of("ann", "GPU7", "/srv/Ward 3", "/", "")))
        .isEqualTo("[hidden]@[hidden] cannot open [hidden], [hidden] and '[hidden]': 9 tokens/s");
  }

  @Test
  void aReportNeedsANewFileInADirectory(@TempDir Path directory) {
    for (Path file : List.of(directory, directory.resolve("missing/report.txt"))) {
      assertThatThrownBy(() -> ReportFile.requireNew(file))
          .hasMessageContaining("must be a new file");
    }
  }

  @Test
  @Tag("slow")
  void aFailedSelfTestStillWritesItsReportWithTheSpeeds(@TempDir Path directory) {
    Path file = directory.resolve("report.txt");
    EngineTrials trials = new OnCards(new TrialResult(false, "no kernel"));
    Ran ran = run(trials, DoctorCommandTest::report, "--self-test", "--report", file.toString());
    assertThat(ran.exitCode()).isOne();
    assertThat(file)
        .content()
        .contains("driver 580.1", "no kernel", "wide layers on card 0 yes: 9 tokens/s", "FAILED")
        .doesNotContain("wide layers on card 1", "no-python", System.getProperty("user.dir"));
  }

  @Test
  @Tag("slow")
  void aSelfTestNamesAllThatFailed() {
    Ran ran =
        run(new OnCards(new TrialResult(true, "agrees")), DoctorCommandTest::report, "--self-test");
    assertThat(ran.exitCode()).isOne();
    assertThat(ran.out())
        .contains("dl4j on card 0    yes: agrees", "federation        yes")
        .containsPattern("(?m)FAILED: pytorch on card 0, dl4j on card 1$");
  }
}
