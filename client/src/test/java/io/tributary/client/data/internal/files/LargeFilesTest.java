package io.tributary.client.data.internal.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.DataLimits;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LargeFilesTest {
  @Property(tries = 20, seed = "99")
  void aTextPassesWholeAndABadByteIsFoundWhereverPiecesEnd(@ForAll long seed) throws IOException {
    Random random = new Random(seed);
    byte[] text =
        random
            .ints(500, 0, 4)
            .mapToObj(List.of("a", "é", "語", "😀")::get)
            .collect(Collectors.joining())
            .getBytes(StandardCharsets.UTF_8);
    int piece = random.nextInt(40);
    ByteBuffer copy = ByteBuffer.allocate(text.length);

    assertThat(Utf8Check.copy(new ByteArrayInputStream(text), piece, copy::put))
        .isEqualTo(text.length);
    assertThat(copy.array()).isEqualTo(text);

    int bad = random.ints(0, text.length).filter(at -> text[at] == 'a').findFirst().orElseThrow();
    text[bad] = (byte) 0xE9;
    assertThatThrownBy(() -> Utf8Check.copy(new ByteArrayInputStream(text), piece, any -> {}))
        .hasMessageContaining("byte " + bad + " (0xe9)");
  }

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
