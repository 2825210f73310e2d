package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Holds trees, their scores and their export against XGBoost, through xgboost_oracle.py. */
@Tag("slow")
@Timeout(300)
class XgboostOracleTest extends ExampleFederation {
  private static final String PYTHON = System.getenv("TRIBUTARY_TEST_TRANSFORMERS");

  /** Numbers have few values, so that both programs have the same cut points. */
  private static String row(int i, Random random) {
    int dose = random.nextInt(8) - 3;
    int age = random.nextInt(6);
    int arm = random.nextInt(3);
    boolean lost = random.nextInt(5) == 0;
    double cost = (lost ? -1 : dose / 2.0) + (arm == 1 ? age / 2.0 : 0) + random.nextGaussian();
    return "%s,%s,%s,%s,%s,%s,%s\n"
        .formatted(
            lost ? "" : dose / 10.0,
            age,
            i % 13 == 0 ? "" : List.of("<5", "mäßig", i % 5 == 0 ? "unlisted" : "z").get(arm),
            i % 4 == 0 ? 1 : 0,
            10 * cost,
            cost > 1 ? 1 : 0,
            cost > 2 ? 2 : cost > 0 ? 1 : 0);
  }

  @Test
  void xgboostGrowsTheSameTreesAndPredictsTheSameFromTheExport() throws Exception {
    assumeTrue(PYTHON != null, "TRIBUTARY_TEST_TRANSFORMERS names no Python with xgboost");
    Random random = new Random(1);
    Files.writeString(
        directory.resolve("t.csv"),
        IntStream.range(0, 2000)
            .mapToObj(i -> row(i, random))
            .collect(Collectors.joining("", "dose,age,arm,held,cost,ill,grade\n", "")));
    for (var outcome : Map.of("cost", "null", "ill", "[0, 1]", "grade", "[0, 1, 2]").entrySet()) {
      String name = outcome.getKey();
      Files.writeString(
          directory.resolve("j.yaml"),
          """
          name: j
          round: {cohort: 2}
          analysis:
            method: trees
            outcome: {name: %s, values: %s}
            covariates: [dose, age, {name: arm, values: ["<5", mäßig, z], unseen: z}]
            least-cell: 1
            trees: {count: 4, learning-rate: 0.5, min-child-weight: 3, validation-column: held, max-depth: 3, tune: %s}
          """
              .formatted(name, outcome.getValue(), name.equals("grade")));
      Files.writeString(
          directory.resolve(name + "-findings.json"),
          json("simulate --job ~j.yaml --data ~t.csv --sites 2 --out ~" + name)
              .at("/analysis/findings")
              .toString());
      run(0, "predict --model ~%s --data ~t.csv --out ~%1$s.csv".formatted(name));
      run(0, "model export --model ~%s --format xgboost --out ~%1$s.json".formatted(name));
    }
    Process oracle =
        new ProcessBuilder(PYTHON, "src/test/python/xgboost_oracle.py", directory.toString())
            .redirectErrorStream(true)
            .start();
    String said = new String(oracle.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(oracle.waitFor()).as(said).isZero();
  }
}
