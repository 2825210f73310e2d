package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.history.Verdict;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a user sees of a job whose rate is far too high. */
class RuinedJobTest {
  private static final String SIMULATE =
      "simulate --job ~job.yaml --data ~sites --workers 1 --out ~run";
  private static final String OF_JOB = " job --config ~coordinator.yaml";

  private final Path directory;
  private final Workspace here;

  RuinedJobTest(@TempDir Path directory) {
    this.directory = directory;
    here = new Workspace(directory);
  }

  private void writeSites(String suffix, String text) throws IOException {
    here.write("sites/north" + suffix, text);
    here.write("sites/south" + suffix, text);
    here.write("coordinator.yaml", "{home: run/coordinator, tls: {directory: run/certs}}");
  }

  @Test
  void everyViewSaysThatItFailedAndNoneAdvisesServingIt() throws IOException {
    writeSites(
        ".csv",
        IntStream.range(0, 400)
            .mapToObj(i -> i % 100 + "," + (i % 100 + i * 7 % 41))
            .collect(Collectors.joining("\n", "x,cost\n", "\n")));
    here.write(
        "job.yaml",
        """
        {name: job, rounds: 1, model: {preset: linear-regression}, server: {learning-rate: 30},
         local: {learning-rate: 0.1, steps: 5},
         data: {features: [{name: x, kind: number, range: [0, 100]}], label: {name: cost, range: [0, 200]}}}
        """);

    String simulated = here.run(1, SIMULATE);
    String waited = here.run(1, "job wait" + OF_JOB);
    String fetched = here.run(0, "job fetch" + OF_JOB + " --out ~fetched");
    String shown = here.run(0, "model show --model ~run");
    String exported = here.run(0, "model export --model ~run --format tributary --out ~exported");
    String predicted = here.run(0, "predict --model ~run --data ~sites/north.csv --out ~costs.csv");

    assertThat(List.of(simulated, waited, fetched, shown, exported, predicted))
        .allSatisfy(text ->
            assertThat(text)
                .contains(Verdict.WORSE.text())
                .doesNotContain("serve --model", "predict --model", "keep: last"));
    assertThat(fetched).contains("after round 0");
    assertThat(directory.resolve("run/report.html")).content().contains(Verdict.WORSE.text());
  }

  private void writeConversations() throws IOException {
    TinyChatModel.write(directory.resolve("tiny"), TinyChatModel.TEMPLATE);
    writeSites(
        ".jsonl",
        IntStream.range(0, 20)
            .mapToObj(i -> Json.of(Map.of("prompt", "p" + i, "completion", "go")) + "\n")
            .collect(Collectors.joining()));
  }

  @Test
  void theDefaultRateIsPrintedWithItsReasonAndNothingIsTrained() throws IOException {
    writeConversations();
    here.write("job.yaml", "{name: job, model: {from: tiny}}");

    assertThat(here.run(0, SIMULATE + " --print-config"))
        .containsPattern("learning-rate: .* # .*base's weights")
        .contains("cohort: 2");
    assertThat(directory.resolve("run")).doesNotExist();
  }

  @Test
  void theCardOfAModelHasItsJobsVerdict() throws IOException {
    writeConversations();
    here.write(
        "job.yaml",
        "{name: job, model: {from: tiny}, rounds: 1, local: {steps: 10, batch-size: 2, learning-rate: 0.01}}");

    here.run(0, SIMULATE);
    here.run(0, "model export --model ~run --format peft --out ~adapter");

    assertThat(directory.resolve("adapter/README.md")).content().contains(Verdict.BETTER.text());
    assertThat(directory.resolve("run/report.html")).content().contains(Verdict.BETTER.text());
  }
}
