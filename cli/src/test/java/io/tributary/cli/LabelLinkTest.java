package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TableConfig;
import io.tributary.training.table.ScaledRows;
import io.tributary.training.table.TableEngine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
class LabelLinkTest {
  private final Workspace here;

  LabelLinkTest(@TempDir Path directory) {
    here = new Workspace(directory);
  }

  private String draft(int rows, IntUnaryOperator cost) throws IOException {
    here.write(
        "t.csv",
        IntStream.range(0, rows)
            .mapToObj(i -> i % 5 * 1.5 + "," + cost.applyAsInt(i) / 4.0)
            .collect(Collectors.joining("\n", "dose,cost\n", "\n")));
    return here.run(0, "job new --from ~t.csv --label cost --sites 2");
  }

  @Test
  void fewerThanTenPersonsDecideNoLink() throws IOException {
    assertThat(draft(120, i -> i < 9 ? 9_000 : i % 31)).contains("link: non-negative");
    assertThat(draft(120, i -> i < 10 ? 9_000 : i % 31)).contains("link: log");
    assertThat(draft(120, i -> i < 9 ? -5 : i % 31)).contains("link: non-negative");
    assertThat(draft(120, i -> i < 10 ? -5 : i % 31)).doesNotContain("link");
    assertThat(draft(60, i -> i < 9 ? 9_000 : i % 31)).doesNotContain("link");
  }

  private static JobSpec job(String label) {
    return JobSpec.fromYaml(
        "{name: j, round: {cohort: 2}, model: {preset: linear-regression}, data: {features: [{name: x, range: [0, 1]}], label: {name: y, %s}}}"
            .formatted(label));
  }

  @Test
  void aLinkNeedsANumberAndALogarithmAPositiveCentre() {
    assertThatThrownBy(() -> job("classes: [a, b], link: log"))
        .hasMessageContaining("data.label.link");
    assertThatThrownBy(() -> job("range: [-1, 1], link: log"))
        .hasMessageContaining("must be above 0");
  }

  @ParameterizedTest
  @CsvSource({"log, 3.3834", "non-negative, 0"})
  void scoresAreThoseOfThePrediction(String link, double expected) {
    TableConfig model = (TableConfig) job("mean: 25, deviation: 50, link: " + link).modelConfig();
    try (TableEngine engine = new TableEngine(model, new float[] {0, -2})) {
      assertThat(engine.predict(new float[1])[0]).isCloseTo(expected, withinPercentage(0.01));
      assertThat(
              50
                  * Math.sqrt(
                      engine.evaluate(new ScaledRows(1, (row, into) -> {}), done -> {}).meanLoss()))
          .isCloseTo(25 - expected, withinPercentage(0.01));
    }
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(strings = {"solved", "trained"})
  void theModelShowsTheFactorsOfTheMean(String head) throws IOException {
    assertThat(draft(2_000, i -> (8 + i % 3) << (i % 5 * 2))).contains("link: log");
    here.run(
        0, "job new --from ~t.csv --label cost --sites 2 --out ~job.yaml --set local.head=" + head);
    here.run(0, "simulate --job ~job.yaml --data ~t.csv --sites 2 --out ~run");
    assertThat(here.run(0, "model show --model ~run"))
        .contains("multiplies cost")
        .containsPattern("3: x1.00, .* 6: x1[4-7]\\.");
  }

  /** Only both causes together cost anything, so stumps answer below zero for neither. */
  @Test
  void draftedTreesAnswerNoNegativeCost() throws IOException {
    here.write(
        "t.csv",
        IntStream.range(0, 400)
            .mapToObj(
                i -> "%d,%d,%s".formatted(i % 2, i / 2 % 2, (i % 4 == 3 ? 100 : 0) + i % 37 / 8.0))
            .collect(Collectors.joining("\n", "urgent,operated,cost\n", "\n")));
    here.write("new.csv", "urgent,operated\n0,0\n");
    here.run(
        0,
        "job new --from ~t.csv --label cost --analysis trees --sites 3 --out ~j.yaml --set analysis.trees.max-depth=1 --set analysis.trees.count=5 --set analysis.trees.tune=false --set analysis.trees.validation=0 --set analysis.trees.learning-rate=1");
    here.run(0, "simulate --job ~j.yaml --data ~t.csv --sites 3 --out ~run");
    assertThat(here.run(0, "predict --model ~run --data ~new.csv"))
        .containsPattern("(?m),0(\\.0+)?,\\s*$");
    assertThat(here.run(2, "model export --model ~run --format xgboost --out ~trees.json"))
        .contains("which XGBoost cannot do");
  }
}
