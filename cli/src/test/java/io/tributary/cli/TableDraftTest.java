package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TableDraftTest {
  private Workspace here;

  @BeforeEach
  void enter(@TempDir Path directory) {
    here = new Workspace(directory);
  }

  private static String rows(IntFunction<String> row) {
    return IntStream.range(0, 60).mapToObj(row).collect(Collectors.joining("\n", "\n", "\n"));
  }

  private String draft(String name, IntFunction<Object> cell) throws IOException {
    here.write(
        "t.csv",
        name
            + ",age,y"
            + rows(i ->
                cell.apply(i) + "," + (20 + i * 7 % 53) + "," + (i % 2 == 0 ? "well" : "ill")));
    return here.run(0, "job new --from ~t.csv --label y");
  }

  @Test
  void identifiersDatesAndFreeTextAreLeftOutWithTheReason() throws IOException {
    assertThat(draft("PatientNr", i -> 500 + i / 3))
        .containsPattern("left out: PatientNr .*identifier");
    assertThat(draft("k", i -> 400_000 + i * 7919 % 90_001))
        .containsPattern("left out: k .*identifier");
    assertThat(draft("k", i -> 20240101 + i % 7)).contains("left out: k (dates");
    assertThat(draft("k", i -> "03/04/202" + i % 3)).contains("left out: k (dates");
    assertThat(draft("notes", i -> "seen in room " + i % 3)).contains("left out: notes (free text");
    assertThat(draft("platelets", i -> 150_000 + i * 37 % 101 * 1_000))
        .doesNotContain("left out:", "WARNING");
  }

  @Test
  void spellingsAreOneValueButGenotypesAreNot() throws IOException {
    assertThat(draft("k", i -> List.of("Yes", "no", "YES", "no ", "yes").get(i % 5)))
        .contains("values: [no, Yes, other]");
    assertThat(draft("k", i -> List.of("AA", "Aa", "aa").get(i % 3)))
        .contains("values: [AA, Aa, aa, other]");
  }

  @Test
  void codesWithLettersAreACategoryButTyposAndBoundsAreNot() throws IOException {
    assertThat(draft("k", i -> List.of("1", "2", "3a", "4", "5").get(i % 5)))
        .contains("values: [1, 2, 3a, 4, 5, other]")
        .doesNotContain("no numbers");
    for (IntFunction<Object> number :
        List.<IntFunction<Object>>of(
            i -> i == 7 ? "2o" : i % 5,
            i -> i % 7 == 0 ? "<5" : 5 + i % 5,
            i -> i < 4 ? "45y" : 30 + i % 40)) {
      assertThat(draft("k", number)).contains("k, knots:", "k has cells that are no numbers");
    }
  }

  /** The feature's line, or why it is left out, for 3,000 drawn cells. */
  private String drafted(String name, Function<Random, Object> cell) throws IOException {
    Random random = new Random(1);
    here.write(
        "t.csv",
        IntStream.range(0, 3_000)
            .mapToObj(i -> cell.apply(random) + "," + i % 53 + "," + i % 2)
            .collect(Collectors.joining("\n", name + ",age,y\n", "\n")));
    return here.run(0, "job new --from ~t.csv --label y")
        .lines()
        .filter(line -> line.contains("name: " + name + ",") || line.contains("left out: " + name))
        .findFirst()
        .orElseThrow();
  }

  private static Function<Random, Object> oneOf(Object... cells) {
    return random -> cells[random.nextInt(cells.length)];
  }

  @Test
  @Tag("slow")
  void codesThatRecurAreACategoryAndKeepTheirFrequentValues() throws IOException {
    assertThat(drafted("ward_type_id", random -> 1 + random.nextInt(3)))
        .contains("values: [1, 2, 3, other], gap: other, unseen: other}");
    assertThat(drafted("zipcode", random -> 43_201 + random.nextInt(30))).contains("43201, 43202");
    assertThat(drafted("k", oneOf(112, 250, 276, 401, 414, 428, 599, 786)))
        .contains("values: [112");
    Function<Random, Object> frequent = oneOf("428", "250.01", "V58");
    assertThat(drafted("k", r -> r.nextInt(3) == 0 ? 500 + r.nextInt(400) : frequent.apply(r)))
        .contains("values: [250.01, 428, V58, other]");
    assertThat(drafted("k", oneOf("a", "Other", ""))).contains("gap: unknown, unseen: Other");
    assertThat(drafted("k", oneOf(0, 1))).contains("values: [0, 1, other]");
  }

  @Test
  @Tag("slow")
  void countsAndAmountsStayNumbersHoweverOftenTheyRecur() throws IOException {
    for (Function<Random, Object> amount :
        List.<Function<Random, Object>>of(
            random -> (int) -Math.log(random.nextDouble()),
            random -> 1900 + random.nextInt(115),
            random -> Math.round(2.2046 * (50 + random.nextInt(40))),
            oneOf(5, 10, 20, 25, 40, 80, 100),
            oneOf(3, 7, 14, 21, 28, 42, 56, 84),
            oneOf(0, 0, 0, 2_174, 3_103, 5_178, 7_298, 7_688, 15_024))) {
      assertThat(drafted("k", amount)).doesNotContain("values:", "left out");
    }
    assertThat(drafted("days_in_hospital", random -> 1 + random.nextInt(8)))
        .doesNotContain("values:", "left out");
  }

  @Test
  @Tag("slow")
  void aColumnOfPatientsIsNoFeatureHoweverOftenTheyRecur() throws IOException {
    int[] people = new Random(2).ints(1_500, 1_000_000, 90_000_000).toArray();
    assertThat(drafted("patient_nbr", random -> random.nextInt(40))).contains("identifier");
    assertThat(drafted("subject", random -> "S" + random.nextInt(40))).contains("identifier");
    assertThat(drafted("k", random -> people[random.nextInt(1_500)])).contains("identifier");
    assertThat(drafted("order_id", random -> random.nextInt(2_000))).contains("identifier");
    assertThat(drafted("k", random -> "2014050" + (1 + random.nextInt(9)) + "T000000"))
        .contains("dates");
  }

  @Test
  @Tag("slow")
  void noRampIsANarrowStepWhateverTheTablesSize() throws IOException {
    for (int rows : new int[] {100, 300, 600, 799, 800, 5_000}) {
      here.write(
          "t.csv",
          IntStream.range(0, rows)
              .mapToObj(i -> (i * 37 % rows + 0.5) / rows + "," + i % 2)
              .collect(Collectors.joining("\n", "k,y\n", "\n")));
      String list =
          here.run(0, "job new --from ~t.csv --label y")
              .replaceFirst("(?s).*knots: \\[(.*?)].*", "$1");
      double[] knots = Stream.of(list.split(", ", -1)).mapToDouble(Double::parseDouble).toArray();

      // The column is uniform, so a ramp's width is its share of the rows.
      assertThat(knots).hasSize(rows < 800 ? 5 : 7);
      for (int i = 1; i < knots.length; i++) {
        assertThat((knots[i] - knots[i - 1]) * rows).as(list).isGreaterThan(10);
      }
    }
  }

  @Test
  void codesOfMissingValuesAreNamedAndSetNoKnot() throws IOException {
    assertThat(draft("k", i -> i == 3 ? 999 : i == 4 ? -9 : 50 + i % 41))
        .contains("k has -9 and 999", "knots: [50, 65, 80]");
    assertThat(here.run(0, "job new --from ~t.csv --label y --missing-values=999,-9"))
        .doesNotContain("WARNING");
    assertThat(draft("k", i -> 99 - i % 41)).doesNotContain("WARNING");
  }

  @Test
  void totalsWithoutACaptionSetNoKnot() throws IOException {
    here.write("t.csv", "k,y" + rows(i -> i % 5 + "," + i % 2) + "120,30\n");
    assertThat(here.run(0, "job new --from ~t.csv --label y"))
        .contains("line 62", "knots: [0, 1, 2, 3, 4]", "classes: [0, 1]");
  }

  @Test
  void aColumnThatGivesTheLabelAwayIsNamed() throws IOException {
    for (IntFunction<Object> leak :
        List.<IntFunction<Object>>of(
            i -> "ward" + i % 4,
            i -> i % 2 * 100 + i / 2.0,
            i -> i % 2 == 0 ? "" : Double.toString(i / 2.0))) {
      assertThat(draft("k", leak)).contains("k gives the label away").doesNotContain("age gives");
    }
  }

  @Test
  @Tag("slow")
  @Tag("heavy")
  void thousandsOfColumnsAreDraftedTrainedAndAnsweredWithoutFormulas(@TempDir Path run)
      throws IOException {
    Random random = new Random(1);
    here.write(
        "t.csv",
        IntStream.range(0, 9_000).mapToObj(c -> "g" + c + ",").collect(Collectors.joining())
            + "note,y"
            + rows(i ->
                random.ints(9_000, 0, 500).mapToObj(n -> n + ",").collect(Collectors.joining())
                    + (i == 0 ? "=1+1," : "-3.5,")
                    + i % 2));
    assertThat(here.run(0, "job new --from ~t.csv --label y --sites 1 --out ~job.yaml"))
        .containsPattern("from number [56]\\d{3} on are left out");
    here.run(0, "simulate --job ~job.yaml --data ~t.csv --sites 1 --out " + run.resolve("out"));
    assertThat(
            here.run(
                0, "predict --data ~t.csv --model " + run.resolve("out/coordinator/runs/y/models")))
        .contains(",'=1+1,", ",-3.5,");
  }

  @Test
  void aCountWithHeapsStaysANumber() throws IOException {
    Function<Random, Object> heap = oneOf(0, 0, 0, 0, 35, 89, 157, 179, 311, 365);
    assertThat(drafted("k", r -> r.nextBoolean() ? r.nextInt(366) : heap.apply(r)))
        .contains("knots:");
  }

  @Test
  void aPredictorKeepsAConstantUnlessItIsADateOrNamesTheSite() throws IOException {
    assertThat(draft("hospital", i -> "north")).contains("left out: hospital");
    assertThat(draft("k", i -> "2024-01-31")).contains("left out: k");
    assertThat(draft("k", i -> "day"))
        .contains("[day, unknown, other], gap: unknown, unseen: other");
    String analysis = "job new --from ~t.csv --label y --analysis ";
    assertThat(here.run(0, analysis + "trees")).contains("[day, other], unseen: other");
    assertThat(here.run(0, analysis + "logistic")).contains("left out: k (the same");
  }
}
