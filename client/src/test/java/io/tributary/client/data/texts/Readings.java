package io.tributary.client.data.texts;

import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Short ways to write a file of data, read it, and see what came of it. */
public final class Readings {
  public static final DataLimits LIMITS = DataLimits.forHeap(1L << 30);

  private Readings() {}

  /** Row limits that a test reaches. */
  public static DataLimits small(int maxRows, int maxRowChars, int maxProblems) {
    return new DataLimits(
        1 << 20, 1L << 30, 100, 8, 1 << 20, maxRows, maxRowChars, 10, 5, 20, maxProblems);
  }

  public static DataSource csv(Path file, String text, String label) {
    return DataSource.builder()
        .path(file.toString())
        .format(DataFormat.CSV)
        .text(List.of(text))
        .label(label)
        .build();
  }

  public static DataSource jsonLines(Path file, String text, String label) {
    return DataSource.builder()
        .path(file.toString())
        .format(DataFormat.JSON_LINES)
        .text(List.of(text))
        .label(label)
        .build();
  }

  static DataSource folders(Path directory, Map<String, String> labels, String encoding) {
    return DataSource.builder()
        .path(directory.toString())
        .format(DataFormat.FOLDERS)
        .labels(labels)
        .encoding(encoding)
        .build();
  }

  public static DataReading read(DataSource source) {
    return DataReader.read(source, LIMITS);
  }

  public static Path write(Path file, String text) {
    return write(file, text.getBytes(StandardCharsets.UTF_8));
  }

  public static Path write(Path file, byte[] bytes) {
    try {
      Files.createDirectories(file.getParent());
      return Files.write(file, bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Each text, after its label and a colon if it has one. */
  public static List<String> texts(DataReading reading) {
    TextDataset dataset = reading.dataset();
    if (dataset == null) {
      return List.of();
    }
    return dataset.texts().stream()
        .map(text ->
            (text.label() == null ? "" : text.label() + ":")
                + new String(
                    dataset.bytes(),
                    (int) text.start(),
                    (int) text.end() - (int) text.start(),
                    StandardCharsets.UTF_8))
        .toList();
  }

  /** Line and message of each problem. */
  public static List<String> problems(DataReading reading) {
    return reading.problems().stream()
        .map(problem -> (problem.line() == null ? "" : problem.line() + " ") + problem.message())
        .toList();
  }
}
