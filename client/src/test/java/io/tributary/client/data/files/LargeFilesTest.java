package io.tributary.client.data.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.data.DataLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LargeFilesTest {
  @ParameterizedTest
  @CsvSource({"20000, false", "22000, true"})
  void tooManyRowsAreFoundWithoutCountingLinesWithinQuotes(
      int rows, boolean tooMany, @TempDir Path directory) throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("a.csv"), "text,label\n" + "\"two\nlines\",a\n\n".repeat(rows));

    assertThat(
            RowCount.atLeast(List.of(file), DataLimits.builder().maxRows(20_000).build()) > 20_000)
        .isEqualTo(tooMany);
  }
}
