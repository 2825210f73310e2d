package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code evaluate --subgroups} on every kind of data, and the report of a rare outcome. */
@Tag("slow")
class SubgroupsTest {
  private Workspace here;

  @BeforeEach
  void begin(@TempDir Path directory) {
    here = new Workspace(directory);
  }

  private static String ward(int row) {
    return List.of("east", "west", "east", "", "west").get(row % 5);
  }

  /** The subgroup east must score as a file of its rows alone does. */
  private void assertEastScoresAsItsOwnFile(
      String ending, String header, List<String> rows, String options) throws IOException {
    here.write("all" + ending, header + String.join("\n", rows));
    here.write(
        "east" + ending,
        rows.stream()
            .filter(row -> row.contains("east"))
            .collect(Collectors.joining("\n", header, "")));
    String evaluate = "evaluate --model ~run" + options + " --data ~";

    JsonNode groups =
        here.json(evaluate + "all" + ending + " --subgroups ward").at("/subgroups/groups");
    JsonNode alone = here.json(evaluate + "east" + ending);

    assertThat(groups.findValuesAsText("name")).containsExactly("(empty)", "east", "west");
    assertThat(groups.get(1).get("records")).isEqualTo(alone.get("records"));
    assertThat(groups.get(1).get("loss").asDouble())
        .isCloseTo(alone.get("loss").asDouble(), within(1e-6));
    assertThat(
            here.run(
                header.startsWith("file") ? 1 : 2, evaluate + "all" + ending + " --subgroups wart"))
        .contains("wart", "--subgroups");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "rounds: 2, data: {features: [{name: x, range: [-4, 4]}], label: {name: y, classes: [well, ill]}}, model: {preset: logistic-regression}, local: {learning-rate: 0.1, steps: 40}",
        "analysis: {method: trees, outcome: {name: y, values: [well, ill]}, covariates: [x], trees: {tune: true, max-depth: 3, count: 3, learning-rate: 0.5}}"
      })
  void aTableIsScoredByAColumnThatIsNoFeatureAndARareOutcomeByItsAuc(String keys)
      throws IOException {
    Random random = new Random(1);
    List<String> rows = new ArrayList<>();
    for (int row = 0; row < 3_000; row++) {
      double x = random.nextGaussian();
      String label = random.nextDouble() < 1 / (1 + Math.exp(3 - 1.5 * x)) ? "ill" : "well";
      rows.add(String.format(Locale.ROOT, "%.3f,%s,%s", x, row == 2 ? "" : label, ward(row)));
    }
    here.write("train.csv", "x,y,ward\n" + String.join("\n", rows));
    here.write("job.yaml", "{name: a, round: {cohort: 2}, " + keys + "}");
    boolean trained = keys.startsWith("rounds");

    String summary =
        here.run(
            0,
            "simulate --job ~job.yaml --data ~train.csv --sites 2 --out ~run"
                + (trained ? " --compare" : ""));

    assertThat(summary).contains("better than chance by its AUC");
    if (trained) {
      assertThat(summary).contains("Conclusions\n  By AUC, ");
    }
    assertThat(Files.readString(here.directory().resolve("run/report.html")))
        .contains("average precision", "Brier score", "The slope is ", "probability of ill from");
    assertEastScoresAsItsOwnFile(".csv", "x,y,ward\n", rows.subList(0, 500), "");
    assertThat(here.run(0, "evaluate --model ~run --data ~all.csv --subgroups ward"))
        .contains("What they say\n  By its AUC", "probability of ill from", "By ward");
  }

  @ParameterizedTest
  @EnumSource(names = {"CLASSES", "LABELS", "CHAT"})
  void textsAreScoredByAKeyOfTheirs(TinyTask task) throws IOException {
    task.write(here, "");
    here.run(0, "simulate --job ~job.yaml --data ~sites --precision float32 --rounds 1 --out ~run");
    List<String> rows = new ArrayList<>();
    for (String row : task.records(120, 150).lines().toList()) {
      rows.add("{\"ward\": \"" + ward(rows.size()) + "\", " + row.substring(1));
    }

    assertEastScoresAsItsOwnFile(".jsonl", "", rows, "");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void imagesAreScoredByAColumnOfTheTableThatListsThem(boolean pretrained) throws IOException {
    List<String> rows = new ArrayList<>();
    for (int row = 0; row < 30; row++) {
      ImageSites.draw(here.directory().resolve(row + ".bmp"), row);
      rows.add("%d.bmp,%s,%s".formatted(row, row % 3 == 0 ? "x" : "y", ward(row)));
    }
    here.write("train.csv", "file,label,ward\n" + String.join("\n", rows));
    here.write(
        "job.yaml",
        "{name: a, rounds: 1, round: {cohort: 2}, local: {steps: 2, learning-rate: 0.01}, %s}"
            .formatted(
                pretrained
                    ? "data: {classes: [x, y]}, model: {from: '" + ImageSites.DINOV2 + "'}"
                    : "data: {image: {width: 8, height: 8, channels: 1}, label: {classes: [x, y]}}, model: {preset: mlp}"));
    here.write("site.yaml", "data: {image: file, label: label, resize: {width: 8, height: 8}}");
    String options = pretrained ? "" : " --config ~site.yaml";
    here.run(0, "simulate --job ~job.yaml --data ~train.csv --sites 2 --out ~run" + options);

    assertEastScoresAsItsOwnFile(".csv", "file,label,ward\n", rows, options);
  }
}
