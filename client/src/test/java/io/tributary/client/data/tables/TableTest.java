package io.tributary.client.data.tables;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteTable;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.job.JobSpec;
import io.tributary.training.table.ScaledRows;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TableTest {
  private static final String JOB =
      "{name: t, rounds: 1, round: {cohort: 1}, local: {learning-rate: 1, steps: 1}, model:"
          + " {preset: mlp}, data: {held-out-share: 0.3, features: [{name: weight, range: [0, 100],"
          + " gap: 75}, {name: pain, values: [no, yes]}], label: {name: disease, classes: [0,"
          + " 1]}}}";
  private static final String HEAD = "weight,pain,disease\n";

  @TempDir Path directory;

  private Table table(String name, String content, String keys, DataLimits limits)
      throws IOException {
    Path file = Files.writeString(directory.resolve(name), content);
    return Table.read(
        ConfigReader.readYamlText(
            "{path: '%s', %s}".formatted(file, keys).getBytes(StandardCharsets.UTF_8),
            DataSource.class,
            "data"),
        limits);
  }

  private static TableExamples examples(Table table, String job) {
    return new SiteTable(table, null).examples(JobSpec.fromYaml(job), problem -> {});
  }

  private TableExamples examples(String content, String keys) throws IOException {
    return examples(
        table(content.startsWith("{") ? "t.jsonl" : "t.csv", content, keys, DataLimits.standard()),
        JOB);
  }

  private static List<String> listed(ScaledRows rows) {
    float[] row = new float[3];
    return IntStream.range(0, rows.count())
        .mapToObj(r -> {
          rows.source().read(r, row);
          return Arrays.toString(row);
        })
        .toList();
  }

  private static String rows(int from, int to) {
    return IntStream.range(from, to)
        .mapToObj(i -> i / 100.0 + ",no," + i % 2 + "\n")
        .collect(Collectors.joining());
  }

  @Test
  void everyWayToWriteATableGivesTheSameRows() throws IOException {
    for (TableExamples each :
        List.of(
            examples(HEAD + "25,yes,1\n,no,0\n30,,1\n30,no,\n", ""),
            examples(
                "\uFEFFdisease; pain ;weight\r\n1.0;yes;25,0\r\n;;\r\n0;no;NA\r\n",
                "decimal-comma: true"),
            examples(
"""
{"pain":"yes","disease":1,"weight":25}
{"disease":0,"pain":"no","more":[]}
""",
                ""),
            examples(
                "10\tJ\till\n-1.0\tN\twell\n",
                "header: false, label: 3, labels: {ill: 1, well: 0}, columns: {weight: {name: 1,"
                    + " factor: 2, offset: 5, gaps: [-1]}, pain: {name: 2, values: {J: yes, N:"
                    + " no}}}"))) {
      assertThat(
              listed(
                  each.reading()
                      .understood()
                      .scaled(each.reading().usable(), each.config().features())))
          .containsExactly("[-0.5, 1.0, 1.0]", "[0.5, 0.0, 0.0]");
    }
  }

  @Test
  void rowsBeyondMemoryAreTheSameRows() throws IOException {
    String wide = (HEAD + rows(0, 9_000)).replace("\n", ",x,y,z\n");
    Table spilled = table("t.csv", wide, "", DataLimits.forHeap(450_000)); // room for 3,072 rows
    assertThat(listed(examples(spilled, JOB).training()))
        .hasSizeGreaterThan(6_000)
        .isEqualTo(listed(examples(wide, "").training()));
    assertThat(spilled.line(5_000)).isEqualTo(5_002);
    assertThat(spilled.texts(0).apply(5_001)).isEqualTo("50.01");
    assertThatThrownBy(() -> table("t.csv", wide, "", DataLimits.forHeap(100_000)))
        .hasMessageContaining("raise -Xmx");
  }

  @Test
  void aRowStaysOnItsSideWhenOthersComeBeforeIt() throws IOException {
    TableExamples before = examples(HEAD + rows(0, 200), "");
    TableExamples after = examples(HEAD + rows(200, 300) + rows(0, 200), "");
    assertThat(listed(after.heldOut()))
        .containsAll(listed(before.heldOut()))
        .doesNotContainAnyElementsOf(listed(before.training()))
        .hasSizeBetween(65, 115);
  }

  @Test
  void aStratifiedSplitHoldsOutItsShareOfEachClassWhateverTheSeed() throws IOException {
    Table table =
        table("t.csv", HEAD + rows(0, 40) + "7,no,1\n".repeat(80), "", DataLimits.standard());
    for (int seed = 0; seed < 5; seed++) {
      String job = JOB.replace("data: {", "seed: " + seed + ", data: {stratified: true, ");
      List<String> held = listed(examples(table, job).heldOut());
      assertThat(held).hasSize(36).filteredOn(row -> row.endsWith("0.0]")).hasSize(6);
    }
  }

  @Test
  void equalRowsAreOnBothSides() throws IOException {
    assertThat(examples(HEAD + rows(0, 2).repeat(500), "").heldOut().count()).isBetween(250, 350);
  }

  @Test
  void aSiteScalesByItsTrainingRowsAlone() throws IOException {
    TableExamples examples =
        examples(
            table("t.csv", HEAD + rows(0, 100), "", DataLimits.standard()),
            JOB.replace("range: [0, 100]", "scale: site"));
    double[] values =
        listed(examples.training()).stream()
            .mapToDouble(row -> Double.parseDouble(row.substring(1, row.indexOf(','))))
            .toArray();
    assertThat(Arrays.stream(values).sum()).isCloseTo(0, within(1e-4));
    assertThat(Arrays.stream(values).map(value -> value * value).sum())
        .isCloseTo(values.length - 1.0, within(1e-3));
  }

  @Test
  void theSiteLearnsFileLineAndRemedyAndTheCoordinatorNoWordOfIt() throws IOException {
    TableExamples bad =
        examples(
            "wieght,pain,disease\n" + rows(0, 20) + "1,Yess,0\n" + "1,no,secret\n".repeat(12), "");
    assertThat(bad.reading().problems().toString())
        .contains(
            "did you mean wieght?",
            "t.csv line 22: pain has \"Yess\"",
            "line 23: disease has \"secret\"",
            "data.columns.disease.values");
    assertThat(bad.reading().proposals())
        .contains("weight: {name: wieght}", "pain: {name: pain, values: {Yess: yes}}");
    assertThat(bad.check().missingColumns()).containsExactly("weight");
    assertThat(bad.check().unknownValues()).isEqualTo(Map.of("pain", 0L, "disease", 12L));
    assertThat(bad.check().toString()).doesNotContain("wieght", "Yess", "secret", "t.csv");
  }

  @Test
  void anotherUnitWarnsButOneRowRefusesAndOneClassServes() throws IOException {
    TableExamples grams = examples(HEAD + "70000,no,0\n80000,no,1\n".repeat(6), "");
    assertThat(grams.check().refusal()).isNull();
    assertThat(grams.check().otherUnits()).containsExactly("weight");
    assertThat(grams.reading().problems().toString()).contains("line 2", "another unit", "factor");
    assertThat(examples(HEAD + rows(0, 1), "").check().refusal()).contains("fewer than 10");
    assertThat(examples(HEAD + rows(0, 1).repeat(20), "").check().refusal()).isNull();
  }

  @Test
  void whatOnlyJavaTakesForANumberIsNone() throws IOException {
    for (String cell : List.of("3d", "0x1p2", "Infinity", "1e99", "\"1,5\"", "<5", "-")) {
      assertThat(examples(HEAD + rows(0, 20) + cell + ",no,1\n", "").check().unknownValues())
          .as(cell)
          .containsKey("weight");
    }
  }

  @Test
  void noJobGetsAReportOnASingleRow() throws IOException {
    assertThat(
            examples(
                    table("t.csv", HEAD + rows(0, 100), "", DataLimits.standard()),
                    JOB.replace("0.3", "0.01"))
                .heldOut()
                .count())
        .isEqualTo(10);
  }
}
