package io.tributary.client.data.formats;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class BinaryTablesTest {
  private static final Path FILES = Path.of("src/test/resources/io/tributary/client/data/formats");

  @TempDir Path directory;

  private static List<String> lines(Path file, String sheet) throws IOException {
    List<String> lines = new ArrayList<>();
    try (CellRows rows = BinaryTables.open(file, sheet).orElseThrow()) {
      for (Optional<List<String>> row = rows.next(); row.isPresent(); row = rows.next()) {
        lines.add(String.join("|", row.get()));
      }
    }
    return lines;
  }

  private static List<String> lines(String name) throws IOException {
    return lines(FILES.resolve(name), null);
  }

  private Path file(byte[] bytes) throws IOException {
    return Files.write(directory.resolve("data.csv"), bytes);
  }

  private static void assertRefused(Path file, String cause) {
    assertThatThrownBy(() -> lines(file, null))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(cause);
  }

  @ParameterizedTest
  @ValueSource(strings = {"snappy", "gzip", "zstd", "lz4", "v2", "pandas", "polars", "duckdb"})
  void shouldReadParquetOfEveryWriterAndCodec(String name) throws IOException {
    assertThat(String.join("\n", lines(name + ".parquet")))
        .isEqualTo("n|x|s|b" + "\n1|0.1|März|true\n|||\n-3|2|1,234|false".repeat(20));
  }

  @Test
  void shouldReadLogicalTypesOfParquet() throws IOException {
    assertThat(lines("types.parquet"))
        .containsExactly(
            "decimal|date|stamp|time|u32|u64|half|single|lab.na|none",
            "-12.5|1969-04-03|1969-04-03T12:30:05|12:30:05|4294967295|18446744073709551615|-1.5|0.1|140|");
    assertThat(lines("int96.parquet")).containsExactly("stamp", "1969-04-03T12:30:05");
  }

  @ParameterizedTest
  @ValueSource(strings = {"cells.xlsx", "cells-1904.xlsx"})
  void shouldReadTheTableBesideNotesAndHiddenSheets(String name) throws IOException {
    assertThat(lines(name))
        .containsExactly(
            "Title",
            "",
            "1234.5|010|1969-04-03|1969-04-03T12:30:05|12:30:05|true|2469||#DIV/0!|a\rb",
            "7|||||||||");
    try (CellRows rows = BinaryTables.open(FILES.resolve(name), null).orElseThrow()) {
      assertThat(rows.description()).contains("sheet \"Patients\" (not read: \"Notes\", \"Old\")");
      for (int i = 0; i < 3; i++) {
        assertThat(rows.next()).isPresent();
      }
      assertThat(IntStream.range(0, 12).filter(rows::isNumber)).containsExactly(0, 6);
    }
  }

  @Test
  void shouldReadZeroAndEmptyTextAsResultsOnceAWorkbookIsCalculated() throws IOException {
    assertThat(
            lines(
                calculated("<c r='A1' t='str'><f>x</f><v></v></c><c r='B1'><f>x</f><v>0</v></c>"),
                null))
        .containsExactly("|0");
    assertRefused(
        calculated("<c r='A1'><f>x</f><v>2</v></c><c r='B1'><f>x</f><v/></c>"),
        "B1 was never calculated");
  }

  private Path calculated(String cells) throws IOException {
    Path file = file(Files.readAllBytes(FILES.resolve("partly-calculated.xlsx")));
    try (FileSystem zip = FileSystems.newFileSystem(file)) {
      for (String name : List.of("xl/workbook.xml", "xl/worksheets/sheet1.xml")) {
        Path part = zip.getPath(name);
        Files.writeString(
            part,
            Files.readString(part)
                .replace("fullCalcOnLoad=\"1\"", "")
                .replaceFirst("<c .*</c>", cells));
      }
    }
    return file;
  }

  @Test
  void shouldReadTheStatedSheet() throws IOException {
    assertThat(lines(FILES.resolve("years.xlsx"), "2024")).hasSize(4);
    assertThatThrownBy(() -> lines(FILES.resolve("years.xlsx"), "2025"))
        .hasMessageContaining("\"2023\", \"2024\"");
  }

  @ParameterizedTest
  @CsvSource({
    "years.xlsx,data.sheet",
    "placeholder.xlsx,A1 was never calculated",
    "partly-calculated.xlsx,B1 was never calculated",
    "uncalculated.xlsx,A1 was never calculated",
    "brotli.parquet,BROTLI",
    "table.sav,SPSS",
    "table.sas7bdat,proc export",
    "table.por,SPSS",
    "table.dta,Stata",
    "table.xpt,SAS transport"
  })
  void shouldNameTheCauseWhateverTheFileIsCalled(String name, String cause) throws IOException {
    assertRefused(file(Files.readAllBytes(FILES.resolve(name))), cause);
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "windows-1252", "UTF-16", "UTF-16LE", "UTF-16BE", "UTF-32LE"})
  void shouldLeaveTextAlone(String encoding) throws IOException {
    for (String text : List.of("", "PAR1,PAR2\n1,2\n", "PARENT,PK\nMärz,年齢\n".repeat(999))) {
      byte[] bytes = text.getBytes(Charset.forName(encoding));
      assertThat(BinaryTables.open(file(bytes), null)).isEmpty();
      assertThat(BinaryTables.open(gzip(bytes), null)).isEmpty();
    }
  }

  @Test
  void shouldRecogniseBinaryFilesInsideGzipToo() throws IOException {
    byte[] noise = new byte[5000];
    new Random(1).nextBytes(noise);
    assertRefused(file(noise), "binary file");
    assertRefused(gzip(noise), "binary file");
    assertRefused(gzip("RDX3\nX\n".getBytes(StandardCharsets.UTF_8)), "write.csv");
  }

  private Path gzip(byte[] bytes) throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (OutputStream out = new GZIPOutputStream(packed)) {
      out.write(bytes);
    }
    return file(packed.toByteArray());
  }

  @Test
  @Tag("slow")
  void shouldRefuseWorkbooksBeyondTheLimits() throws IOException {
    assertRefused(workbook("<row/>".repeat(1 << 14), 1500), "for each packed one");
    assertRefused(
        workbook("<row>" + "<c/>".repeat(20_000) + "<c><v>1</v></c></row>", 1), "16384 columns");
    assertRefused(
        workbook("<row><c><v>" + "1".repeat(9 << 20) + "</v></c></row>", 1), "in one row");
    assertRefused(
        workbook("<row><c><v>" + "1".repeat(1 << 20) + "</v></c></row>", 1), "in one number");
    assertRefused(workbook("<a>", 100), "nesting");
    assertRefused(workbook("<row r='2000000000'/>", 1), "1048576 rows");
    assertRefused(workbook("<row><c r='ZZZZZZ1'/></row>", 1), "16384 columns");
    assertRefused(workbook("<row><c t='s'><v>2000000000</v></c></row>", 1), "damaged");
  }

  private Path workbook(String rows, int times) throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (ZipFile from = new ZipFile(FILES.resolve("placeholder.xlsx").toFile());
        ZipOutputStream out = new ZipOutputStream(packed)) {
      for (ZipEntry entry : from.stream().toList()) {
        out.putNextEntry(new ZipEntry(entry.getName()));
        if (entry.getName().endsWith("sheet1.xml")) {
          out.write("<worksheet><sheetData>".getBytes(StandardCharsets.UTF_8));
          for (int i = 0; i < times; i++) {
            out.write(rows.getBytes(StandardCharsets.UTF_8));
          }
          out.write("</sheetData></worksheet>".getBytes(StandardCharsets.UTF_8));
        } else {
          from.getInputStream(entry).transferTo(out);
        }
      }
    }
    return file(packed.toByteArray());
  }

  @ParameterizedTest
  @ValueSource(strings = {"cells.xlsx", "zstd.parquet", "v2.parquet"})
  @Tag("slow")
  void shouldRefuseCutFilesAndSurviveChangedBytes(String name) throws IOException {
    byte[] whole = Files.readAllBytes(FILES.resolve(name));
    Random random = new Random(7);
    for (int i = 0; i < 100; i++) {
      int at = 16 + random.nextInt(whole.length - 16);
      assertRefused(file(Arrays.copyOf(whole, at)), "cut short");
      byte[] changed = whole.clone();
      changed[at] = (byte) random.nextInt();
      try {
        assertThat(lines(file(changed), null)).isNotEmpty();
      } catch (IOException e) {
        assertThat(e).hasNoCause().hasMessageContaining(": ");
      }
    }
  }
}
