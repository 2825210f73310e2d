package io.tributary.client.data.formats;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Opens Excel workbooks and Parquet files, whatever their files are called. */
public final class BinaryTables {
  private BinaryTables() {}

  /**
   * The endings of binary tables, in lower case and without the dot. Those that {@link #open}
   * answers with advice on exporting are among them.
   */
  public static Set<String> endings() {
    return Set.of(
        "xlsx",
        "xlsm",
        "parquet",
        "pq",
        "sas7bdat",
        "xls",
        "xlsb",
        "ods",
        "sav",
        "zsav",
        "por",
        "dta",
        "xpt",
        "rds",
        "rda",
        "rdata",
        "feather",
        "arrow");
  }

  /**
   * The rows of a binary table, or nothing if the file is text, with or without gzip.
   *
   * @param sheet of a workbook, or null for the one that holds the table
   * @throws IOException here and from the rows, with a message for users that can follow the file's
   *     name and a colon
   */
  public static Optional<CellRows> open(Path file, String sheet) throws IOException {
    if (Files.exists(file) && !Files.isRegularFile(file)) {
      return Optional.empty(); // what is read from a pipe is gone
    }
    FileKind kind = FileKind.of(file);
    return switch (kind) {
      case TEXT -> Optional.empty();
      case ZIP ->
          Optional.of(
              GuardedRows.open("workbook or zip archive", () -> WorkbookRows.open(file, sheet)));
      case PARQUET ->
          Optional.of(
              GuardedRows.open("Parquet file", () -> ParquetRows.open(file, list -> false)));

      default -> throw kind.refusal();
    };
  }

  /**
   * The rows of a Parquet file with those of its lists that are wanted; nothing for a file that has
   * no such list.
   */
  public static Optional<CellRows> withLists(Path file, Predicate<String> wanted)
      throws IOException {
    if (!Files.isRegularFile(file) || FileKind.of(file) != FileKind.PARQUET) {
      return Optional.empty();
    }
    GuardedRows rows = GuardedRows.open("Parquet file", () -> ParquetRows.open(file, wanted));
    if (!rows.hasLists()) {
      rows.close();
      return Optional.empty();
    }
    return Optional.of(rows);
  }
}
