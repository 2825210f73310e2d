package io.tributary.client.data.tables;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.data.texts.Readings;
import io.tributary.client.data.texts.TokenizedTexts;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Word;
import io.tributary.common.model.Feature;
import io.tributary.common.model.TextModelConfig;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FileFormsTest {
  private static final Feature X = Feature.builder().name("x").scale(Feature.Scale.SITE).build();

  @TempDir Path directory;

  private static DataSource source(Path path, String keys) {
    return ConfigReader.readYamlText(
        "{path: '%s', %s}"
            .formatted(path, Objects.toString(keys, ""))
            .getBytes(StandardCharsets.UTF_8),
        DataSource.class,
        "data");
  }

  /** A tilde ends a line. */
  private Path file(String name, String lines) {
    return Readings.write(directory.resolve(name), lines.replace('~', '\n'));
  }

  private static TableReading reading(Path path, String keys) {
    Table table = Table.read(source(path, keys), Readings.LIMITS);
    return new TableReading(table, IntStream.range(0, table.rows()), List.of(X), null).understood();
  }

  private static String numbers(TableReading reading) {
    float[] cell = new float[1];
    return IntStream.of(reading.usable())
        .mapToObj(row -> {
          reading.read(row, cell);
          return Word.of(cell[0]);
        })
        .collect(Collectors.joining(" "));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          x;y~1.234;0,5~987;1                   |                      | 1234 987
          x;y~1.005;0.5~1.020;1                 |                      | 1.005 1.02
          x,y~"1,234",0.5~987,1                 |                      | 1234 987
          x;y~1,234;a~987;b                     | decimal-comma: false | 1234 987
          x;y~1,234;0.5~987;1                   | columns: {x: {decimal-comma: true}} | 1.234 987
          x;y~1'234.5;a~1,23,456;b~1 234;c      |                      | 1234.5 123456 1234
          y, x~"a, b", 1~c, 2                   |                      | 1 2
          y,x~a,1,~b,2,                         |                      | 1 2
          ,,x~a,b,1~c,d,2                       |                      | 1 2
          By,Ann,~,,~y,z,x~a,b,1~c,d,2          |                      | 1 2
          "A" study~y,x~a,1~Source: us          | header-line: 2, footer-rows: 1 | 1
          y,x~a,1~b,2~c,3~Total:,6~Mean,2       |                      | 1 2 3
          y,x~total,1~partial,2~none,3~total,6  |                      | 1 2 3 6
          y,x~p1,1~p2,3~Mean,2~SD,1             |                      | 1 3
              y,x~a,1~b,3~Mean,2~SD,1               |                      | 1 3
              y,x~a,1~b,2~Total,3~Source: us        |                      | 1 2
              y,x~a,1~b,2~,~Made by us,             |                      | 1 2
              y,x~p1,1~p2,2~Subtotal,3~p3,4         |                      | 1 2 4
              y,x~Partial,60~Wedge,70~Total,65      |                      | 60 70 65
              y,x~a,1~b,2~c,3~d,4~e,5~,15           |                      | 1 2 3 4 5
              y,x~a,1~b,2~c,3~d,4~e,5~,6            |                      | 1 2 3 4 5 6
              y,x~a,1~b,2~Total,3                   | footer-rows: 0       | 1 2 3
          y,x~",1~b,2~",3                       | quotes: false        | 1 2 3
          X,x~1,2                               | columns: {X: {factor: 5}} | 2
          y,x~a,999.0~b,Unknown~c,3             | missing-values: [999, unknown] | 3
          y,x~a,03/02/1970~b,1970-01-11         | columns: {x: {dates: day-first}} | 33 10
          y,x~a,03/02/1970~b,19700111           | columns: {x: {dates: month-first}} | 60 10
          """)
  void theFileOrAKeySettlesTheForm(String lines, String keys, String expected) {
    assertThat(numbers(reading(file("t.csv", lines), keys))).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          x;y~987;a~1.234;b~650;c               | line 3: x has .*thousands.*decimal-comma
          x,y~987,a~"1,234",b                   | line 3: x has .*thousands.*decimal-comma
          x;y~1.005;a~1,01;b~1.020;c            | line 2: x has .*ambiguous
          x;y~1.5;a~2.5;b~1,234;c               | line 4: x has .*ambiguous
          x;y~1.5;a~2.5;b~1,5;c                 | line 4: x has .*decimal point
          x,y~03/04/2020,a                      | line 2: x has .*data.columns.x.dates
          x,y,z~1,",a~2,b,c~3,d,e~4,",f         | line 2: a quote in column y .*line 5.*data.quotes
          """)
  void anAmbiguityNamesLineColumnAndKey(String lines, String message) {
    assertThatThrownBy(() -> reading(file("t.csv", lines), ""))
        .hasMessageFindingMatch("t.csv " + message);
  }

  @Test
  void eachFileOfADirectoryHasItsOwnFormAndLitterIsSkipped() {
    file("a.csv", "x,y~1.234,0.5");
    file("b.csv", "Y;X~0,5;1.234");
    file("Thumbs.db", "\0");
    file("~$a.xlsx", "\0");
    assertThat(numbers(reading(directory, "format: csv"))).isEqualTo("1.234 1234");
  }

  @Test
  void aStoredNumberHasNoThousandsSeparator() {
    assertThat(
            numbers(
                reading(
                    file("t.jsonl", "{\"x\": 1.234}~{\"x\": \"1.234\"}"), "decimal-comma: true")))
        .isEqualTo("1.234 1234");
  }

  @Test
  void aMistypedEntryIsToldFromOneForAnotherJob() {
    Table table =
        Table.read(
            source(file("t.csv", "weight,H~1,2"), "columns: {wieght: {gaps: [0]}, height: H}"),
            Readings.LIMITS);
    assertThat(table.mistyped(List.of("weight"))).isEqualTo(Map.of("weight", "wieght"));
    assertThat(table.decisions().withoutJob()).singleElement().asString().contains("wieght");
  }

  @Test
  void excelsUnicodeTextIsATable() {
    assertThat(
            numbers(
                reading(
                    Readings.write(
                        directory.resolve("a.txt"),
                        "x\ty\n1\ta\n".getBytes(StandardCharsets.UTF_16)),
                    "")))
        .isEqualTo("1");
  }

  @Test
  @Tag("slow")
  void gzipThatExplodesOrIsCutOffIsRefused() throws IOException {
    Path file = directory.resolve("t.csv.gz");
    byte[] lines = "\n".repeat(1 << 20).getBytes(StandardCharsets.UTF_8);
    try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(file))) {
      for (int i = 0; i < 65; i++) {
        out.write(lines);
      }
    }
    assertThatThrownBy(() -> reading(file, "")).hasMessageContaining("250 times its size");
    Files.write(file, Arrays.copyOf(Files.readAllBytes(file), 100));
    assertThatThrownBy(() -> reading(file, "")).hasMessageContaining("cut off");
  }

  @Test
  void labelsOfTextsFollowTheRulesOfTables() {
    Path file =
        file(
            "t.jsonl",
            Stream.of("1.0", "\"YES\"", "null", "NaN", "\" \"", "\"other\"")
                    .map(label -> "{\"Text\": \"a\", \"label\": " + label + "}~")
                    .collect(Collectors.joining())
                + "{\"text\": \"b\"}");
    TokenizedTexts texts =
        ((SiteTexts) SiteData.read(source(file, "text: text, label: label"), null))
            .by(TextModelConfig.BYTES)
            .orElseThrow();
    assertThat(texts.labelsBeside(List.of("1", "yes"))).containsOnlyKeys("other");
    assertThat(texts.textsByLabel()).containsOnlyKeys("1.0", "YES", "NaN", "other");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"x;y~35.000;a~72.000;b | 200000", "x;y~1.202;20,5~1.177;21,5 | 3"})
  void aDoubtfulSeparatorThatTheJobsRangeSpeaksAgainstIsRefused(String lines, double most) {
    Table table = Table.read(source(file("t.csv", lines), ""), Readings.LIMITS);
    TableReading reading =
        new TableReading(
            table,
            IntStream.range(0, 2),
            List.of(Feature.builder().name("x").range(List.of(0.0, most)).build()),
            null);
    assertThatThrownBy(reading::understood).hasMessageFindingMatch("line 2: x has .*decimal-comma");
    assertThat(reading.check().refusal()).isNotNull();
  }

  @Test
  void aStatedFooterThatTakesARowOfDataNamesItsLine() {
    assertThat(reading(file("t.csv", "y,x~a,1~b,2~,~Made by us,"), "footer-rows: 2").problems())
        .singleElement()
        .asString()
        .contains("line 3", "may be data");
  }

  @Test
  void aSecondNameForAColumnIsNoTypingError() {
    Table table =
        Table.read(
            source(
                file("t.csv", "weight,y~1,2"), "columns: {weight2: {name: weight, factor: 2.2}}"),
            Readings.LIMITS);
    assertThat(table.mistyped(List.of("weight"))).isEmpty();
  }
}
