package io.tributary.client.data.files;

import io.tributary.client.data.DataLimits;
import io.tributary.common.config.UserErrorException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Finds out that files are beyond the limits, far more quickly than by parsing them. */
public final class RowCount {
  private static final int PIECE = 1 << 16;

  /** Titles, headers and footers are no rows. */
  private static final int OTHER_LINES = 1_000;

  private RowCount() {}

  /**
   * Returns a lower bound of the rows. It counts only if the files' beginnings suggest too many.
   */
  public static long atLeast(List<Path> files, DataLimits limits) {
    long bytes = files.stream().mapToLong(file -> file.toFile().length()).sum();
    if (bytes > Math.max(limits.maxBytes(), limits.maxFileBytes()) + PIECE) {
      throw UserErrorException.failed(
          "the data's files have %d bytes but the bound is %d: name less data"
              .formatted(bytes, Math.max(limits.maxBytes(), limits.maxFileBytes())));
    }
    List<Path> plain =
        files.stream()
            .filter(file ->
                file.toString().matches("(?is).*\\.(csv|tsv|jsonl)")
                    && file.toFile().length() > PIECE)
            .toList();
    if (plain.stream()
            .mapToDouble(file -> (double) lines(file, 0) * file.toFile().length() / PIECE)
            .sum()
        < 0.8 * limits.maxRows()) {
      return 0;
    }
    long rows = 0;
    for (Path file : plain) {
      rows += Math.max(0, lines(file, limits.maxRows() - rows + OTHER_LINES + 1) - OTHER_LINES);
    }
    return rows;
  }

  /**
   * Counts the lines with content that end outside of quotes, in whole pieces until it has enough.
   */
  private static long lines(Path file, long enough) {
    boolean quotes = !FileFormats.ending(file).equals("jsonl");
    boolean quoted = false;
    boolean content = false;
    long lines = 0;
    try (InputStream in = Files.newInputStream(file)) {
      byte[] piece;
      do {
        piece = in.readNBytes(PIECE);
        for (byte each : piece) {
          quoted ^= quotes && each == '"';
          content |= each < 0 || each >= 'A' || (each >= '0' && each <= '9');
          if (each == '\n' && !quoted && content) {
            lines++;
            content = false;
          }
        }
      } while (piece.length == PIECE && lines < enough);
      return lines;
    } catch (IOException toldByTheReading) {
      return 0;
    }
  }
}
