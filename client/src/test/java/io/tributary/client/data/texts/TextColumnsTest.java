package io.tributary.client.data.texts;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TextColumnsTest {
  @TempDir Path directory;

  private Optional<DataSource> detect(String name, String lines) throws IOException {
    return TextColumns.detect(
        DataSource.of(
            Files.writeString(directory.resolve(name), lines.replace('/', '\n')).toString()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a.csv | text/Fine. |",
        "a.csv | ,text,label/0,Fine.,good | good",
        "a.csv | review_id;text;sentiment/7;Fine.;good | good",
        "a.jsonl | {\"text\": \"Fine.\", \"label\": 1} | 1"
      })
  void textsWithAtMostALabelAndAnIdAreTexts(String name, String lines, String label)
      throws IOException {
    TextDataset read =
        DataReader.read(detect(name, lines).orElseThrow(), DataLimits.standard()).sound();
    assertThat(read.bytes()).asString(StandardCharsets.UTF_8).isEqualTo("Fine.");
    assertThat(read.label(0)).isEqualTo(label);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "text,age,label/Fine.,40,good",
        "text,paid/Fine.,3",
        "text,label/1.5,good/NA,bad",
        "body,label/Fine.,good",
        "text,label,class/Fine.,a,b",
        ""
      })
  void allElseStaysATable(String lines) throws IOException {
    assertThat(detect("a.csv", lines)).isEmpty();
  }
}
