package io.tributary.client.data.tables;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.texts.TextRows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which rows are answered, and which are trained on. */
class EmptyAndHiddenRowsTest {
  private static final Path FILES = Path.of("src/test/resources/io/tributary/client/data/formats");

  @TempDir Path directory;

  private static List<String> answered(DataSource source) {
    List<String> rows = new ArrayList<>();
    new TableStream(source, DataLimits.standard())
        .forEachPart(2, (_, part) -> part.forEach(cells -> rows.add(String.join("|", cells))));
    return rows;
  }

  private static int trainedOn(DataSource source) {
    return Table.read(source, DataLimits.standard()).rows();
  }

  private DataSource file(String name, String lines) throws IOException {
    return DataSource.of(
        Files.writeString(directory.resolve(name), lines.replace('/', '\n')).toString());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '!',
      textBlock =
          """
          a.csv   ! a,b/,/1,2/,//3,4/,//                     ! |/1|2/|/3|4/|      ! 2
          a.csv   ! Ward 3,/,/a,b/1,2/ , /3,4/5,6/           ! 1|2/|/3|4/5|6      ! 3
          a.csv   ! a/1//""/4//                              ! 1///4/             ! 2
          a.csv   ! a,b/1,2/2,4/Subtotal,6/3,1/4,1/          ! 1|2/2|4/|/3|1/4|1  ! 4
          a.jsonl ! {"a":1,"b":2}/{}//{"a":null}/{"a":3}/    ! 1|2/|/|/3|         ! 2
          """)
  void anEmptyRowIsAnsweredButNotTrainedOn(String name, String lines, String rows, int filled)
      throws IOException {
    DataSource source = file(name, lines);
    assertThat(String.join("/", answered(source))).isEqualTo(rows);
    assertThat(trainedOn(source)).isEqualTo(filled);
  }

  @Test
  void parquetHasRowsOfNulls() {
    DataSource source = DataSource.of(FILES.resolve("pandas.parquet").toString());
    assertThat(answered(source)).hasSize(60).element(1).isEqualTo("|||");
    assertThat(trainedOn(source)).isEqualTo(40);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '!',
      value = {"a.txt ! one//two/", "a.csv ! id,text/1,one/,//3,two/"})
  void anEmptyTextIsTagged(String name, String lines) throws IOException {
    List<String> texts = new ArrayList<>();
    TextRows.read(file(name, lines), _ -> {}, (_, _, row) -> texts.add(row.text().text()));
    assertThat(texts).containsExactly("one", "", "two");
  }

  @Test
  void aSheetHasEmptyRowsUpToItsLastValue() throws IOException {
    DataSource source =
        workbook(row(2, "", 35), row(4, "", 88), "<row r='5' hidden='1'/><row r='9'/>").build();
    assertThat(answered(source)).containsExactly("35|35", "|", "88|88");
    assertThat(trainedOn(source)).isEqualTo(2);
  }

  @Test
  void hiddenRowsAreAnErrorUntilTheSourceSaysWhatTheyAre() throws IOException {
    DataSource.Builder filtered =
        workbook(row(2, "", 35), row(3, "hidden='1'", 51), row(4, "hidden='0'", 88));
    assertThatThrownBy(() -> trainedOn(filtered.build()))
        .hasMessageContainingAll("row 3 is hidden", "data.hidden-rows");
    assertThat(trainedOn(filtered.hiddenRows(true).build())).isEqualTo(3);
    assertThat(trainedOn(filtered.hiddenRows(false).build())).isEqualTo(2);
    assertThat(answered(filtered.build())).containsExactly("35|35", "88|88");
  }

  private static String row(int line, String attributes, int value) {
    return "<row r='%d' %s><c r='A%1$d'><v>%3$d</v></c><c r='B%1$d'><v>%3$d</v></c></row>"
        .formatted(line, attributes, value);
  }

  private DataSource.Builder workbook(String... rows) throws IOException {
    String sheet =
        "<worksheet><sheetData><row r='1'><c r='A1' t='str'><v>a</v></c><c r='B1' t='str'><v>b</v></c></row>"
            + String.join("", rows)
            + "</sheetData></worksheet>";
    Path file = directory.resolve("a.xlsx");
    try (ZipFile from = new ZipFile(FILES.resolve("placeholder.xlsx").toFile());
        ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(file))) {
      for (ZipEntry entry : from.stream().toList()) {
        out.putNextEntry(new ZipEntry(entry.getName()));
        out.write(
            entry.getName().endsWith("sheet1.xml")
                ? sheet.getBytes(UTF_8)
                : from.getInputStream(entry).readAllBytes());
      }
    }
    return DataSource.builder().path(file.toString());
  }
}
