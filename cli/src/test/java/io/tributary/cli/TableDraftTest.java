package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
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
            + rows(
                i ->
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

  @Test
  void codesOfMissingValuesAreNamedAndSetNoKnot() throws IOException {
    assertThat(draft("k", i -> i == 3 ? 999 : i == 4 ? -9 : 50 + i % 41))
        .contains("k has -9 and 999", "knots: [50, 65, 90]");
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
  @Tag("release")
  void thousandsOfColumnsAreDraftedTrainedAndAnsweredWithoutFormulas(@TempDir Path run)
      throws IOException {
    Random random = new Random(1);
    here.write(
        "t.csv",
        IntStream.range(0, 9_000).mapToObj(c -> "g" + c + ",").collect(Collectors.joining())
            + "note,y"
            + rows(
                i ->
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
}
