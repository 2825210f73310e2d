package io.tributary.client.data.texts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.common.config.UserErrorException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

final class TextDatasetTest {
  @TempDir private Path directory;

  private Path write(String name, String text) throws IOException {
    return write(name, text.getBytes(UTF_8));
  }

  private Path write(String name, byte[] bytes) throws IOException {
    Path file = directory.resolve(name);
    Files.createDirectories(file.getParent());
    return Files.write(file, bytes);
  }

  private static TextDataset read(Path path, long maxBytes, long heapBytes) {
    DataLimits standard = DataLimits.forHeap(heapBytes);
    DataLimits limits =
        new DataLimits(
            maxBytes,
            heapBytes,
            standard.maxFiles(),
            standard.maxDepth(),
            standard.maxFileBytes(),
            standard.maxRows(),
            standard.maxRowChars(),
            standard.maxColumns(),
            standard.maxLabels(),
            standard.maxLabelChars(),
            standard.maxProblems());
    return DataReader.read(DataSource.ofTexts(path), limits).sound();
  }

  private static String text(TextDataset dataset) {
    return new String(dataset.bytes(), UTF_8);
  }

  @Test
  void readsOneFileAsItIs() throws Exception {
    TextDataset dataset = TextDataset.read(write("one.txt", "naïve café\n"));

    assertThat(text(dataset)).isEqualTo("naïve café\n");
    assertThat(dataset.textCount()).isEqualTo(1);
    assertThat(dataset.byteCount()).isEqualTo(13);
  }

  @Test
  void joinsFilesInOrderOfTheirRelativePaths() throws Exception {
    write("b.txt", "second");
    write("a/z.txt", "first");
    write("c.txt", "");
    write("d/a.txt", "third");

    TextDataset dataset = TextDataset.read(directory);

    assertThat(text(dataset)).isEqualTo("first\nsecond\nthird");
    assertThat(dataset.textCount()).isEqualTo(3);
  }

  @Test
  void leavesOutWhatStartsWithADot() throws Exception {
    write("seen.txt", "seen");
    write(".hidden.txt", "hidden");
    write(".git/config", "hidden too");

    assertThat(text(TextDataset.read(directory))).isEqualTo("seen");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs symbolic links")
  void doesNotFollowLinkedDirectories() throws Exception {
    write("texts/a.txt", "inside");
    Files.createSymbolicLink(directory.resolve("texts/loop"), directory.resolve("texts"));

    assertThat(text(TextDataset.read(directory.resolve("texts")))).isEqualTo("inside");
  }

  @Test
  void namesFileAndLineOfTheFirstByteThatIsNotUtf8() throws Exception {
    write("good.txt", "good");
    byte[] latin1 = new byte[20_000];
    Arrays.fill(latin1, (byte) 'a');
    latin1[0] = (byte) 0xC3; // a sound character of UTF-8
    latin1[1] = (byte) 0xA9;
    latin1[16_000] = '\n';
    latin1[16_385] = (byte) 0xE9;
    Path bad = write("latin1.txt", latin1);

    assertThatThrownBy(() -> TextDataset.read(directory))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining(bad.toString())
        .hasMessageContaining("is not UTF-8 in line 2");
  }

  @Test
  void refusesAnEmptyDirectory() {
    assertThatThrownBy(() -> TextDataset.read(directory))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("holds no text")
        .hasMessageContaining("put texts there");
  }

  @Test
  void refusesAnEmptyFile() throws Exception {
    Path empty = write("empty.txt", "");

    assertThatThrownBy(() -> TextDataset.read(empty))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("is empty");
  }

  @Test
  void refusesAPathThatDoesNotExist() {
    assertThatThrownBy(() -> TextDataset.read(directory.resolve("nowhere")))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("nowhere does not exist");
  }

  @Test
  void refusesMoreBytesThanItsBound() throws Exception {
    write("a.txt", "12345");
    write("b.txt", "6789");

    assertThat(read(directory, 10, 1_000).byteCount()).isEqualTo(10);
    assertThatThrownBy(() -> read(directory, 9, 1_000))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("holds 10 bytes of text but the bound is 9");
  }

  @Test
  void theHeapBoundsTheNumberOfTextsAndNotTheirLength() throws Exception {
    Path file = write("a.txt", "1234567890".repeat(100));
    write("b.txt", "1");

    assertThat(read(file, 2_000, 256).byteCount()).isEqualTo(1_000);
    assertThatThrownBy(() -> read(directory, 2_000, 256))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("texts that a heap of 256 bytes has room for")
        .hasMessageContaining("raise -Xmx among Java's options");
  }

  @Test
  @Timeout(300)
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs /dev/zero")
  void refusesADeviceWithoutReadingIt() {
    assertThatThrownBy(() -> TextDataset.read(Path.of("/dev/zero")))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("/dev/zero is neither a directory nor a regular file");
  }
}
