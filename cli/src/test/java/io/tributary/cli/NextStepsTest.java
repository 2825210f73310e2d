package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.tributary.cli.job.NextSteps;
import io.tributary.common.job.JobSpec;
import io.tributary.coordinator.job.JobSummary;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NextStepsTest {
  private static final String HEAD = "name: job\nrounds: 1\n";
  private static final String REST =
      "local: {learning-rate: 0.01, batch-size: 4, epochs: 1}\nround: {cohort: 1}\n";

  @TempDir Path directory;

  private List<String> after(String outcome, String model) throws IOException {
    JobSpec job =
        JobSpec.read(Files.writeString(directory.resolve("job.yaml"), HEAD + model + REST));
    String models = directory.resolve("its home/models").toString();
    JobSummary summary =
        new JobSummary(
            "job", outcome, null, 1, 2.0, 1.0, "ab", models, 0, 0, 1, null, null, null, null);
    StringWriter out = new StringWriter();
    NextSteps.print(new PrintWriter(out), job, summary, Path.of("my coordinator.yaml"));
    assertThat(out.toString()).contains("The model is in " + models);
    return out.toString().lines().filter(line -> line.startsWith("  tributary ")).toList();
  }

  /** As a shell that knows both kinds of quotes takes them apart. */
  private static String[] words(String line) {
    return java.util.regex.Pattern.compile("'([^']*)'|\"([^\"]*)\"|(\\S+)")
        .matcher(line.strip().substring("tributary ".length()))
        .results()
        .map(word -> word.group().replaceAll("^['\"]|['\"]$", ""))
        .toArray(String[]::new);
  }

  @Test
  void aJobThatIsSuspendedNeedsOnlyItsCoordinatorAndNoClone() throws IOException {
    List<String> lines = after("suspended", "model: {preset: gpt-tiny}\n");
    assertThat(lines).hasSize(5).last().asString().contains("coordinator start --config");
  }

  @Test
  void aModelThatOnlySitesCanUseIsNotOfferedForUse() throws IOException {
    for (String model :
        List.of(
            "model: {preset: gpt-tiny, personal: ['*.bias']}\n",
            "model: {preset: mlp}\ndata: {features: [{name: x, scale: site}], label: {name: y, classes: [a, b]}}\n")) {
      assertThat(after("completed", model)).first().asString().contains("job show");
    }
  }

  @Test
  void eachCommandThatComesNextIsOneThatThisProgramTakes() throws IOException {
    List<String> lines = after("completed", "model: {preset: gpt-tiny}\n");
    assertThat(lines).hasSize(6).first().asString().contains("generate");
    assertThat(lines.get(1)).contains("serve --model");
    assertThat(lines.get(4)).contains("coordinator start").doesNotContain("--job");
    assertThat(lines.get(5)).contains("job clone job ", "--name job-2 --from-head");
    assertThat(after("completed", "model: {preset: bert-minilm}\n"))
        .hasSize(5)
        .first()
        .asString()
        .contains("model show");
    for (String line : lines) {
      assertThatCode(() -> Main.commandLine().parseArgs(words(line)))
          .as(line)
          .doesNotThrowAnyException();
    }
  }
}
