package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A draft from one site's file meets the tables of the others. */
@Tag("slow")
class UnseenValuesTest {
  private static final String HEADER = "age,dose,y\n";
  private static final String ODD_ROWS = "60,raised,no\n60,paused,no\n,never,yes\nold,never,no\n";

  private Workspace here;

  @BeforeEach
  void enter(@TempDir Path directory) {
    here = new Workspace(directory);
  }

  private static String rows(int count, IntFunction<String> dose) {
    return IntStream.range(0, count)
        .mapToObj(i -> (30 + i * 7 % 53) + "," + dose.apply(i) + (i % 5 < 2 ? ",yes" : ",no"))
        .collect(Collectors.joining("\n", "", "\n"));
  }

  private static String dose(int row) {
    return List.of("never", "steady", "raised").get(row % 3);
  }

  /** Returns what the simulation says. */
  private String train(String options) throws IOException {
    here.write("sites/lead.csv", HEADER + rows(300, UnseenValuesTest::dose));
    here.write("sites/second.csv", HEADER + rows(150, i -> i < 2 ? "lowered" : dose(i)));
    here.write("sites/third.csv", HEADER + rows(90, i -> i < 5 ? "doubled" : dose(i)));
    here.write("new.csv", HEADER + ODD_ROWS + rows(40, UnseenValuesTest::dose));
    here.run(0, "job new --from ~sites/lead.csv --label y --sites 3 --out ~job.yaml" + options);
    // Tuning trees takes hundreds of rounds, and has its own tests.
    here.write(
        "job.yaml",
        Files.readString(here.directory().resolve("job.yaml"))
            .replaceFirst("trees: \\{tune.*", "trees: {count: 2, max-depth: 2}"));
    return here.run(0, "simulate --job ~job.yaml --data ~sites --partition by-file --out ~run");
  }

  private List<String> answers(int exitCode) {
    return here.run(exitCode, "predict --model ~run --data ~new.csv")
        .lines()
        .filter(line -> !line.startsWith("warning") && !line.startsWith("note: "))
        .toList();
  }

  @Test
  void aDraftTrainsAtSitesWithOtherValuesAndAnswersEveryRowThatItCan() throws IOException {
    assertThat(train("")).contains("job y completed");
    List<String> answers = answers(0);
    assertThat(answers.get(1)).matches("60,raised,no,(yes|no),0\\.\\d+,0\\.\\d+,");
    assertThat(answers.get(2)).matches("60,paused,no,(yes|no),.*paused.*taken as other\"");
    assertThat(answers.get(4)).startsWith("old,never,no,,,,").contains("no number: no answer");
    assertThat(answers.subList(5, 45)).allMatch(line -> line.matches(".*,0\\.\\d+,"));
    assertThat(here.run(0, "evaluate --model ~run --data ~new.csv --subgroups dose"))
        .contains("dose (1)", "age has \"old\" (rows: 1)", "left out with its row");
  }

  @Test
  void draftedTreesAnswerEveryRow() throws IOException {
    assertThat(train(" --analysis trees")).contains("540 rows, they are: dose (7)");
    List<String> answers = answers(0);
    assertThat(answers.subList(1, 45)).allMatch(line -> line.matches(".*,0\\.\\d+,0\\.\\d+,.*"));
    assertThat(answers.get(2)).contains("taken as other");
    assertThat(answers.get(4)).endsWith("which is no number: taken as missing\"");
    assertThat(here.run(0, "evaluate --model ~run --data ~new.csv --subgroups dose"))
        .contains("taken as missing");
  }

  @Test
  void aRegressionAnswersAllButTheRowsThatItCannotReadAndThenFails() throws IOException {
    here.write("t.csv", HEADER + rows(600, UnseenValuesTest::dose));
    here.write("new.csv", HEADER + ODD_ROWS);
    here.run(0, "job new --from ~t.csv --label y --analysis logistic --out ~job.yaml");
    here.run(0, "simulate --job ~job.yaml --data ~t.csv --sites 2 --out ~run");

    List<String> answers = answers(1);
    assertThat(answers.get(1)).matches("60,raised,no,(yes|no),0\\.\\d+,0\\.\\d+,");
    assertThat(answers.get(2)).startsWith("60,paused,no,,,,").contains("does not list");
  }

  @Test
  void aPredictionIsExplainedAgainstTheMedianKnot() throws IOException {
    here.write("t.csv", HEADER + rows(100, UnseenValuesTest::dose));
    here.write(
        "job.yaml",
        """
        name: knots
        rounds: 1
        data:
          features: [{name: age, knots: [30, 50, 80], gap: 50}]
          label: {name: y, classes: [no, yes]}
        model: {preset: logistic-regression}
        round: {cohort: 2}
        """);
    here.run(0, "simulate --job ~job.yaml --data ~t.csv --sites 2 --out ~run");
    here.write("new.csv", "age,id\n50,a\n85,b\n,c\n500,d\n95,e\n15,f\n");
    assertThat(here.run(0, "predict --model ~run --data ~new.csv --explain"))
        .containsPattern("50,a,.*age \\+0\\.000 against 50,\n")
        .containsPattern("85,b,.* against 50,\n")
        .containsPattern(",c,.* against 50,age is missing: taken as 50 and flagged\n")
        .containsPattern("95,e,.*age is outside")
        .containsPattern("15,f,.*age is outside")
        .containsPattern("500,d,.*age is outside of the model's range");
  }

  @Test
  void aModelWithoutKnotsWritesItsAnswersAndFailsForAnUnknownValueButNotForAGap()
      throws IOException {
    here.write("t.csv", HEADER + rows(100, UnseenValuesTest::dose));
    here.write(
        "job.yaml",
        "{name: a, rounds: 1, model: {preset: logistic-regression}, data: {features: [{name: dose, values: [never, steady, raised]}], label: {name: y, classes: [no, yes]}}}");
    here.run(0, "simulate --job ~job.yaml --data ~t.csv --sites 2 --out ~run");
    here.write("gap.csv", HEADER + rows(50, i -> i == 49 ? "" : dose(i)));
    here.write("few.csv", HEADER + rows(50, i -> i == 49 ? "paused" : dose(i)));
    here.write("many.csv", HEADER + rows(20_000, i -> i == 19_999 ? "paused" : dose(i)));

    assertThat(here.run(0, "predict --model ~run --data ~gap.csv"))
        .contains("1 of 50 rows have no answer");
    assertThat(here.run(1, "predict --model ~run --data ~many.csv --out ~out.csv"))
        .contains("Answered 19999 of 20000", "dose has \"paused\"");
    assertThat(here.directory().resolve("out.csv")).content().hasLineCount(20_001);
    assertThat(here.run(1, "evaluate --model ~run --data ~few.csv")).contains("accuracy", "paused");
  }
}
