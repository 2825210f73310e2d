package io.tributary.client.data.files;

import io.tributary.client.data.DataFormat;
import io.tributary.client.data.formats.BinaryTables;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.stream.Stream;

/** Tells a file's format from its name, or from its first bytes. */
public final class FileFormats {
  private FileFormats() {}

  /** Whether a directory has CoNLL files at its top, and nothing else. */
  static boolean holdsOnlyConll(Path directory) {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries
          .filter(entry -> !FileListing.hidden(entry))
          .map(entry -> ofFile(entry) == DataFormat.CONLL && Files.isRegularFile(entry))
          .reduce(Boolean::logicalAnd)
          .orElse(false);
    } catch (IOException e) {
      return false; // whoever reads it says why
    }
  }

  /** Whether a file is named as JSON, which may be JSON Lines or one list. */
  public static boolean isJson(Path file) {
    return file.toString().matches("(?is).*\\.json(\\.gz)?");
  }

  /** The format of what is at a path, unless it is stated: by directory and ending. */
  public static DataFormat at(Path path) {
    if (ImageFiles.areAt(path)) {
      return DataFormat.IMAGES;
    }
    if (Files.isDirectory(path)) {
      return DataFormat.FOLDERS;
    }
    return ofFile(path);
  }

  /** The format that a file's ending stands for, pictures aside. */
  public static DataFormat ofFile(Path file) {
    String ending = ending(Path.of(file.toString().replaceFirst("(?i)\\.gz$", "")));
    return switch (ending) {
      case "csv", "tsv" -> DataFormat.CSV;
      case "sql" -> DataFormat.SQL;
      case "conll", "conllu", "iob", "iob2", "bio" -> DataFormat.CONLL;
      case "jsonl", "ndjson" -> DataFormat.JSON_LINES;
      default -> BinaryTables.endings().contains(ending) ? DataFormat.CSV : DataFormat.TEXT;
    };
  }

  /** What follows the last dot of a file's name, in lower case; empty without a dot. */
  public static String ending(Path file) {
    String name = String.valueOf(file.getFileName());
    int dot = name.lastIndexOf('.');
    return dot < 0 ? "" : name.substring(dot + 1).toLowerCase(Locale.ROOT);
  }
}
