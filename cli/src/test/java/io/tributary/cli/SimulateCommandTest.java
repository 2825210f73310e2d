package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** What users get wrong about simulations ends in one clear sentence, and in no file. */
@Timeout(300)
@Tag("slow")
class SimulateCommandTest {
  private static final String JOB =
      """
      name: job
      rounds: 1
      model: {width: 16, layers: 1, heads: 2, feed-forward-width: 32, context-length: 32}
      local: {learning-rate: 0.01, batch-size: 4, epochs: 1}
      round: {cohort: 5, quorum: 4, start-wait-millis: 1000}
      """;

  @TempDir Path directory;
  private Path job;
  private Path out;

  private record Ran(int exitCode, String out, String err) {}

  @BeforeEach
  void writeJob() throws IOException {
    job = directory.resolve("job.yaml");
    out = directory.resolve("out");
    Files.writeString(job, JOB);
  }

  private static Ran run(Object... words) {
    StringWriter output = new StringWriter();
    StringWriter errors = new StringWriter();
    CommandLine commandLine =
        Main.commandLine().setOut(new PrintWriter(output)).setErr(new PrintWriter(errors));
    int exitCode =
        commandLine.execute(Stream.of(words).map(String::valueOf).toArray(String[]::new));
    return new Ran(exitCode, output.toString(), errors.toString());
  }

  private Ran simulate(Object... more) {
    return run(
        Stream.concat(Stream.of("simulate", "--job", job, "--out", out), Stream.of(more))
            .toArray());
  }

  private void refused(Ran ran, int exitCode, String... parts) {
    assertThat(ran.err()).contains(parts).doesNotContain("\tat ").doesNotContain("defect");
    assertThat(ran.exitCode()).as(ran.err()).isEqualTo(exitCode);
  }

  @Test
  void partitionsThatAreNoneAreNamedWithThoseThatAre() {
    refused(simulate("--sites", 5, "--partition", "shards"), 2, "shards but must be iid");
    refused(simulate("--sites", 5, "--partition", "dirichlet:0"), 2, "dirichlet:0.0", "above 0");
    refused(simulate("--sites", 5, "--partition", "dirichlet:x"), 2, "x is not a number");
    assertThat(out).doesNotExist();
  }

  @Test
  void numbersThatDoNotGoTogetherAreNamed() {
    refused(simulate("--sites", 0), 2, "--sites is 0");
    refused(simulate("--sites", 5, "--dropout", 1), 2, "--dropout is 1.0", "below 1");
    refused(simulate("--sites", 5, "--cohort", 6), 2, "--cohort is 6", "which is 5");
    refused(simulate("--sites", 5, "--workers", 0), 2, "--workers is 0");
    refused(simulate("--sites", 5, "--rounds", 0), 2, "rounds is 0");
    refused(
        simulate("--sites", 5, "--dropout", 0.95, "--quorum", 5),
        2,
        "--dropout is 0.95 and the quorum is 5 of 5",
        "--quorum");
    refused(run("simulate", "--job", job), 2, "--sites");
    assertThat(out).doesNotExist();
  }

  @Test
  void moreSitesThanTheTextAllowsAreRefused() throws IOException {
    Path data = Files.createDirectory(directory.resolve("data"));
    Files.writeString(data.resolve("a.txt"), "One line of text for one site.\n".repeat(20));
    Files.writeString(data.resolve("b.txt"), "short");
    refused(
        simulate("--sites", 3, "--partition", "by-file", "--data", data),
        2,
        "--sites is 3",
        "only 2 texts");
    refused(
        simulate("--sites", 2, "--partition", "by-file", "--data", data),
        2,
        "1 of 2 sites could not train",
        "b has 5 bytes");
    refused(simulate("--sites", 99_999), 2, "--sites is 99999", "paragraphs");
    refused(simulate("--sites", 61, "--partition", "by-file"), 2, "--sites is 61", "2 to 60");
    refused(simulate("--sites", 2, "--data", directory.resolve("none")), 1, "none does not exist");
    assertThat(out).doesNotExist();
  }

  @Test
  void anOutDirectoryOfSomethingElseIsLeftAlone() throws IOException {
    Files.createDirectory(out);
    Files.writeString(out.resolve("mine.txt"), "mine");
    refused(simulate("--sites", 2), 3, "holds something that is no simulation");
    assertThat(out.resolve("mine.txt")).hasContent("mine");
  }

  @Test
  void helpSaysHowCohortAndQuorumAreFound() {
    Ran help = run("simulate", "--help");
    assertThat(help.exitCode()).isZero();
    assertThat(help.out().replaceAll("\\s+", " ")) // wherever lines are broken
        .contains("Example")
        .contains("tributary simulate --job")
        .contains("quorum is at most half of the updates")
        .contains("dirichlet:A");
  }

  @Test
  void aDealIsShownAsATableAndAPicture() throws IOException {
    Path data =
        Files.writeString(
            directory.resolve("rows.csv"),
            "x,y\n" + "1,a\n".repeat(20) + "2,b\n".repeat(30) + "?,b\n");
    Files.writeString(
        job,
        JOB.replaceFirst(
            "model: .*",
            "model: {preset: mlp}\ndata: {features: [{name: x, range: [0, 9]}], label: {name: y, classes: [a, b]}}"));
    Path plot = directory.resolve("deal.html");
    Object[] words = {
      "simulate",
      "partition",
      "--job",
      job,
      "--data",
      data,
      "--sites",
      2,
      "--partition",
      "labels:1",
      "--plot",
      plot
    };

    assertThat(run(words).out())
        .containsPattern("site +all +a +b\\s+site-01 +20 +20 +0\\s+site-02 +30 +0 +30")
        .contains("2 sites, each with 20 to 30 rows and 1 of the 2 classes");
    assertThat(plot).content().contains("height='133.33'", "site-01, a: 20", "height='200.00'");
    assertThat(directory.resolve("deal-sites.csv")).content().contains("\"site-02\",0,30");
    refused(run(words), 3, "--force");
  }
}
