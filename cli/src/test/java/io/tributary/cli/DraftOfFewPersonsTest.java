package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
class DraftOfFewPersonsTest {
  private static final List<String> KINDS =
      List.of(
          "--label died",
          "--label time",
          "--label died --analysis trees",
          "--label died --analysis cox",
          "--label died --analysis kaplan-meier",
          "--analysis table-one");

  private final Path directory;

  DraftOfFewPersonsTest(@TempDir Path directory) {
    this.directory = directory;
  }

  private String told = "";

  private String draft(String header, int rows, IntFunction<String> row, String options)
      throws IOException {
    Workspace here = new Workspace(directory);
    here.write(
        "t.csv",
        IntStream.range(0, rows)
            .mapToObj(row)
            .collect(Collectors.joining("\n", header + "\n", "\n")));
    Files.deleteIfExists(directory.resolve("job.yaml"));
    told = here.run(0, "job new --from ~t.csv --out ~job.yaml " + options);
    return Files.readString(directory.resolve("job.yaml"));
  }

  @ParameterizedTest
  @CsvSource({"patient_id, 1", "patient_id, 40", "name, 40", "k, 40"})
  void theDraftedColumnsAreTheSameWhateverIsUniqueToOnePerson(String person, int visits)
      throws IOException {
    new Workspace(directory).write("site.yaml", "data: {person: k}");
    for (String kind : KINDS) {
      List<String> drafts = new ArrayList<>();
      for (String unique : List.of("leprosy,37.5,4100,6", "rabies,820,97000,12")) {
        Random random = new Random(visits);
        drafts.add(
            draft(
                person + ",condition,dose,time,grade,died",
                300,
                i ->
                    (i < visits
                            ? "p0," + unique
                            : "p%d,%s,0,%d,%d"
                                .formatted(
                                    i,
                                    random.nextBoolean() ? "lung" : "renal",
                                    random.nextInt(1, 900),
                                    random.nextInt(3)))
                        + ","
                        + random.nextInt(2),
                kind + " --config ~site.yaml"));
      }
      // An analysis ends with advice on small counts at sites, which names no column.
      drafts.replaceAll(job -> job.replaceFirst("# WARNING: a site with small counts.*\n", ""));
      assertThat(drafts.get(0)).as(kind).isEqualTo(drafts.get(1));
      assertThat(told.contains("rabies")).as(kind).isEqualTo(!kind.contains("kaplan-meier"));
    }
  }

  @Test
  void rareValuesCountAsOtherAndRareClassesAreToldToTheDrafterAlone() throws IOException {
    String job =
        draft(
            "k,dose,hiv,y",
            200,
            i -> i == 0 ? "leprosy,999,yes,z" : "c%d,%d,no,y%d".formatted(i % 2, i % 11, i % 3),
            "--label y");
    assertThat(job)
        .contains(
            "values: [c0, c1, other], gap: other, unseen: other}\n", "[no, yes, other]", "y2, z]")
        .doesNotContain("999", "WARNING");
    assertThat(told)
        .contains("counts as other: leprosy", "dose has 999", "fewer than 10 persons (z)");
  }

  /** A site's file, whose requirement goes before the one of the environment. */
  private String requiring(String requirement) throws IOException {
    new Workspace(directory)
        .write(
            "site.yaml",
            "{coordinator: {host: localhost, port: 1}, home: home, tls: {certificate: a, key: b, ca: c}, data: {path: t.csv, person: k}, policy: {require: %s}}"
                .formatted(requirement));
    return " --config ~site.yaml";
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--label y",
        "--label y --analysis trees",
        "--label died --analysis logistic --covariates dose,y",
        "--analysis table-one --group y --covariates dose",
        "--label y --text note",
        "--label y --text note --objective multi-label"
      })
  void onlyASiteThatRequiresNothingNamesTheClassOfOnePerson(String options) throws IOException {
    String header = "k,dose,note,died,y";
    IntFunction<String> row =
        i ->
            "p%d,%d,this is the note of visit %d,%d,%s"
                .formatted(Math.max(i, 11), i % 17, i, i % 2, i < 12 ? "leprosy" : "kind" + i % 3);
    assertThat(draft(header, 200, row, options + requiring("secure-aggregation")))
        .contains("[kind0, kind1, kind2]")
        .doesNotContain("leprosy");
    assertThat(told).contains("fewer than 10 persons (leprosy)");
    assertThat(draft(header, 200, row, options + requiring("nothing"))).contains("leprosy]");
  }

  @Test
  void ofTwoClassesARareOneIsListedOnlyIfItsNameTellsNothing() throws IOException {
    String options = "--label y" + requiring("differential-privacy");
    assertThat(draft("k,x,y", 200, i -> i + "," + i % 17 + (i < 3 ? ",dead" : ",alive"), options))
        .contains("[alive, dead]");
    assertThatThrownBy(() ->
            draft("k,x,y", 200, i -> i + "," + i % 17 + (i < 3 ? ",leprosy" : ",healthy"), options))
        .hasMessageContaining("(leprosy), and a job needs them");
    assertThat(directory.resolve("job.yaml")).doesNotExist();
  }

  @Test
  void ninePersonsMakeNoDraft() throws IOException {
    String options = "--label y" + requiring("secure-aggregation");
    assertThatThrownBy(() -> draft("k,x,y", 90, i -> i % 9 + "," + i + "," + i % 2, options))
        .hasMessageContaining("only 9 persons");
  }

  @Test
  void aPersonBetweenTwoGroupsSetsNoKnot() throws IOException {
    assertThat(
            draft(
                "dose,y", 201, i -> (i < 100 ? 0 : i == 100 ? 40 : 100) + "," + i % 2, "--label y"))
        .contains("knots: [0, 100]");
  }

  @Test
  void tenRowsStillMakeADraftWithCoarseKnots() throws IOException {
    assertThat(
            draft(
                "age,sex,y", 10, i -> (68 - 3 * i) + (i < 7 ? ",f," : ",m,") + i % 2, "--label y"))
        .contains("knots: [50, 60]", "values: [f, unknown, other]");
  }

  @ParameterizedTest
  @CsvSource({
    "Nachname, Berg|Okafor|Lund, true",
    "surgeon, Berg|Okafor|Lund, true",
    "seen_by, Ike Berg|Uma Lund|Zed Roth, true",
    "k, Dr. Berg|Dr. Lund|Dr. Roth, true",
    "k, Anna Berg|Uma Lund|Zed Roth, true",
    "k, Heart Failure|Lung Cancer|Renal Colic, false",
    "last, smith|garcia|nguyen, true",
    "nameLast, Berg|Okafor|Lund, true",
    "county, Jackson|Johnson|Lee, false",
    "drug_name, Aspirin|Heparin|Insulin, false",
    "saw_doctor, Yes|No|Unsure, false"
  })
  void namesOfPeopleAreLeftOutHoweverOftenTheyRecur(String header, String values, boolean names)
      throws IOException {
    String[] cells = values.split("\\|", -1);
    String job =
        draft(header + ",age,y", 120, i -> cells[i % 3] + "," + i % 53 + "," + i % 2, "--label y");
    assertThat(job.contains(cells[0])).isEqualTo(!names);
  }
}
