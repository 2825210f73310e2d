package io.tributary.client.data.site;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.SiteConfig;
import io.tributary.client.agent.LogCapture;
import io.tributary.client.agent.SiteTrainers;
import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.files.DamagedRecords;
import io.tributary.client.data.tables.NumericSource;
import io.tributary.client.data.tables.NumericTable;
import io.tributary.client.data.texts.TextDataset;
import io.tributary.client.train.LocalTrainer;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Requirement;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A character of these files is one byte. */
@NullMarked
class DamagedRecordsTest {
  private static final String UMLAUT = new String("\u00fc".getBytes(UTF_8), ISO_8859_1);
  private static final String ROWS = "x,y\n" + "1,a\n2,b\n".repeat(20);
  private static final String PRIVACY = "privacy: {protect: record, epsilon: 1, delta: 1.0e-5}";

  private final Path directory;

  DamagedRecordsTest(@TempDir Path directory) {
    this.directory = directory;
  }

  private DataSource source(String name, String bytes, String keys) throws IOException {
    Path file = Files.writeString(directory.resolve(name), bytes, ISO_8859_1);
    return ConfigReader.readYamlText(
        "{path: '%s', %s}".formatted(file, keys).getBytes(UTF_8), DataSource.class, "data");
  }

  private static SiteData read(DataSource source) {
    return SiteData.readWithBlanks(
        source, null, DataLimits.builder().maxRowChars(20_000).build(), null);
  }

  private static int records(SiteData data) {
    return ((SiteTexts) data).records().count();
  }

  private static List<AnnotatedText> texts(SiteData data) {
    TextDataset texts = ((SiteTexts) data).texts();
    return IntStream.range(0, texts.textCount()).mapToObj(texts::annotated).toList();
  }

  @Test
  void whateverOneLineHoldsTheOtherRecordsAreReadAndCountedAsBefore() throws IOException {
    for (int seed = 0; seed < 400; seed++) {
      Random random = new Random(seed);
      boolean json = seed % 4 == 0;
      boolean header = !json && random.nextInt(4) > 0;
      String letter = List.of("u", UMLAUT, "\u00fc").get(random.nextInt(3));
      String delimiter = json ? "," : List.of(",", ";", "\t").get(random.nextInt(3));
      String end = List.of("\n", "\r\n", "\r").get(random.nextInt(3));
      String spare = header && random.nextInt(4) == 0 ? "," : "";
      List<String> shapes =
          json
              ? List.of("{'who': 'p%d', 't': '%s', 'y': 'a'}")
              : List.of(
                  "p%d,%s,a",
                  "'p%d','%s','a'", "p%d,'%s, ''so'' far',b", "p%d,'%s" + end + "more',b");
      List<String> rows = new ArrayList<>();
      int count = seed % 25 == 1 ? 1_500 : 12;
      int victim = List.of(0, count - 1, random.nextInt(count)).get(random.nextInt(3));
      for (int row = 0; row < count; row++) {
        String shape = shapes.get(random.nextInt(Math.min(shapes.size(), row == victim ? 3 : 4)));
        rows.add(
            (shape.formatted(row, "gr" + letter + "n " + row) + spare)
                .replace('\'', '"')
                .replace(",", delimiter));
      }
      String top =
          !header
              ? ""
              : (random.nextBoolean() ? "" : "Export" + end)
                  + "who,t,y".replace(",", delimiter)
                  + end;
      String keys =
          (json || header ? "text: t, label: y" : "header: false, text: '2', label: '3'")
              + (letter.equals("\u00fc") ? ", encoding: windows-1252" : "");
      String name = json ? "a.jsonl" : "a.csv";
      List<AnnotatedText> others =
          new ArrayList<>(
              texts(SiteData.read(source(name, top + String.join(end, rows), keys), null)));
      others.remove(victim);

      rows.set(victim, damaged(rows.get(victim), delimiter, random));
      SiteData after = read(source(name, top + String.join(end, rows), keys));

      assertThat(texts(after)).as("seed %d", seed).containsSubsequence(others);
      assertThat(records(after)).as("seed %d", seed).isEqualTo(count);
    }
  }

  private static String damaged(String row, String delimiter, Random random) {
    List<String> strays =
        List.of(
            "",
            "\"",
            delimiter,
            delimiter + "\"",
            UMLAUT,
            "\u00e4",
            "\u0081",
            "\0",
            "x".repeat(100_000));
    int at = random.nextInt(row.length() + 1);
    return row.substring(0, at)
        + strays.get(random.nextInt(strays.size()))
        + (at > 2 && random.nextBoolean() ? "" : row.substring(at));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a,b,p7,c | 4",
        "a,p7,b,c | 4",
        "p7,c | 4",
        "\"a,p7,c | 4",
        "a,b,p1,c | 3",
        "a, | 3"
      })
  void thePersonOfADamagedRowCountsOnce(String row, int persons) throws IOException {
    SiteData data =
        read(
            source(
                "a.csv",
                "t,who,y\n" + row + "\na,p1,c\na,p2,c\na,p3,c\n",
                "text: t, label: y, person: who"));
    assertThat(records(data)).isEqualTo(persons);
    assertThat(data.persons().toArray()).doesNotHaveDuplicates();
  }

  @Test
  void anOpenQuoteThatALaterRowClosesSwallowsNoRow() throws IOException {
    for (String closing : List.of("nail 5\",b", "nail,5\"")) {
      SiteData data =
          read(
              source(
                  "a.csv",
                  "t,y\n\"open,a\n" + "text,a\n".repeat(8) + closing,
                  "text: t, label: y"));
      assertThat(texts(data)).hasSize(9);
      assertThat(records(data)).isEqualTo(10);
    }
  }

  @Test
  void aDamagedSentenceFileOrRowOfNumbersKeepsItsPlace() throws IOException {
    assertThat(
            records(read(source("a.conll", "Al B-PER\nis O\n\n".repeat(4) + "Bo\nis O x\n", ""))))
        .isEqualTo(5);

    Path folder = Files.createDirectory(directory.resolve("notes"));
    for (String text : List.of("a", "b\0", "ccc")) {
      Files.writeString(folder.resolve(text.length() + ".txt"), text);
    }
    SiteData notes = read(DataSource.of(folder.toString()));
    assertThat(texts(notes)).extracting(AnnotatedText::text).containsExactly("a", "ccc");
    assertThat(records(notes)).isEqualTo(3);

    NumericTable numbers =
        NumericTable.readWithBlanks(
            new NumericSource(source("n.csv", ROWS + "1,,a\nhigh,a\n", "").path(), null, null),
            null);
    assertThat(numbers.count()).isEqualTo(42);
    assertThat(numbers.everyRow(List.of("a", "b")).answers(41)[0]).isNaN();
  }

  @Test
  void aFileThatIsWrongAsAWholeIsStillAnError() {
    assertThatThrownBy(() -> read(source("a.csv", "x,y\n1,a\n" + "1\n".repeat(9), "")))
        .hasMessageContaining("line 3");
    assertThatThrownBy(
            () -> read(source("a.csv", "x,y\n" + "1,\u00e3\u00f0\u00e8\u00ef\n".repeat(9), "")))
        .hasMessageContaining("is not UTF-8 in line 2");
    assertThatThrownBy(() ->
            read(
                source(
                    "a.json", "[{\"t\": \"a\"}, {\"t\": \"b\"}, {t}, {\"t\": \"c\"}]", "text: t")))
        .hasMessageContaining("no valid JSON");
  }

  private static JobSpec job(String keys) {
    return JobSpec.fromYaml(
        "{name: j, rounds: 1, round: {cohort: 1}, local: {steps: 1, batch-size: 1, learning-rate: 1}, model: {preset: logistic-regression}, data: {features: [{name: x, range: [0, 9]}], label: {name: y, classes: [a, b]}}, %s}"
            .formatted(keys));
  }

  @Test
  void onlyASiteUnderPrivacyStartsWithADamagedRowAndOnlyAPrivateJobReadsIt() throws IOException {
    SiteConfig site =
        Kinds.with(
            SiteConfig.local(1, directory, directory),
            "data",
            source("a.csv", ROWS + "1,a,\"\n", ""));
    assertThatThrownBy(() -> SiteTrainers.open(site)).hasMessageContaining("line 42");

    try (LogCapture log = new LogCapture(DamagedRecords.class.getName());
        LocalTrainer trainer =
            SiteTrainers.open(
                Kinds.with(
                    site,
                    "policy",
                    Kinds.with(site.policy(), "require", Requirement.DIFFERENTIAL_PRIVACY)))) {
      assertThat(trainer.records(job(PRIVACY)).records().count()).isEqualTo(41);
      assertThatThrownBy(() -> trainer.plan(job(""))).hasMessageContaining("cannot be read now");
      assertThatThrownBy(() -> trainer.check(job(""), plan -> {}))
          .hasMessageContaining("cannot be read now");
      assertThat(log.lines().toString()).contains("1 of the records as blank", "a.csv line 42");
    }
  }
}
