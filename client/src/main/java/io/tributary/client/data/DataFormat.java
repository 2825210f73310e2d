package io.tributary.client.data;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.tributary.client.data.formats.BinaryTables;
import io.tributary.common.model.KebabCase;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** In what shape a site keeps its texts; {@code data.format} of its file. */
public enum DataFormat {
  /** Each file is one text without a label, whatever folder it lies in. */
  @JsonProperty("text")
  TEXT,
  /** Each file is one text; the folder that it lies in is its label. */
  @JsonProperty("folders")
  FOLDERS,
  /** Each row of a file with columns is one text: CSV (RFC 4180), a workbook or Parquet. */
  @JsonProperty("csv")
  CSV,
  /** Each line of a file is one JSON object with one text. */
  @JsonProperty("json-lines")
  JSON_LINES,
  /** A file with one query, whose answer is the table. */
  @JsonProperty("sql")
  SQL,
  /** Pictures in folders by label, or IDX files. */
  @JsonProperty("images")
  IMAGES,
  /** Each sentence of a file is one text, with a word and its tag on each line. */
  @JsonProperty("conll")
  CONLL;

  /** The format of what is at a path, unless it is stated: by directory and ending. */
  public static DataFormat at(Path path) {
    if (Pictures.areAt(path)) {
      return IMAGES;
    }
    if (Files.isDirectory(path)) {
      return FOLDERS;
    }
    return ofFile(path);
  }

  /** Whether a directory has CoNLL files at its top, and nothing else. */
  static boolean holdsOnlyConll(Path directory) {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries
          .filter(entry -> !DataFiles.hidden(entry))
          .map(entry -> ofFile(entry) == CONLL && Files.isRegularFile(entry))
          .reduce(Boolean::logicalAnd)
          .orElse(false);
    } catch (IOException e) {
      return false; // whoever reads it says why
    }
  }

  /** Whether a file is named as JSON, which may be JSON Lines or one list. */
  static boolean isJson(Path file) {
    return file.toString().matches("(?is).*\\.json(\\.gz)?");
  }

  /** The format that a file's ending stands for, pictures aside. */
  static DataFormat ofFile(Path file) {
    String ending = ending(Path.of(file.toString().replaceFirst("(?i)\\.gz$", "")));
    return switch (ending) {
      case "csv", "tsv" -> CSV;
      case "sql" -> SQL;
      case "conll", "conllu", "iob", "iob2", "bio" -> CONLL;
      case "jsonl", "ndjson" -> JSON_LINES;
      default -> BinaryTables.endings().contains(ending) ? CSV : TEXT;
    };
  }

  /**
   * Whether a file of another ending is Excel's "Text (Tab delimited)" or "Unicode Text". Plain
   * text may have tabs too, so the site must name columns, or the file be UTF-16 unannounced.
   */
  static boolean isTabbedText(DataSource source) {
    if (!Files.isRegularFile(source.location())) {
      return false;
    }
    try (InputStream in = UnpackedBytes.of(source.location())) {
      byte[] head = in.readNBytes(16 << 10);
      TextEncoding encoding = EncodingDetector.byBeginning(head).orElse(TextEncoding.UTF_8);
      List<String> lines = new String(head, encoding.charset()).lines().toList();
      return (source.text() != null
              || source.label() != null
              || source.columns() != null
              || (encoding != TextEncoding.UTF_8 && source.encoding() == TextEncoding.AUTO))
          && 2 * lines.stream().filter(line -> line.strip().contains("\t")).count() > lines.size();
    } catch (IOException e) {
      return false; // whoever reads it says why
    }
  }

  /** What follows the last dot of a file's name, in lower case; empty without a dot. */
  static String ending(Path file) {
    String name = String.valueOf(file.getFileName());
    int dot = name.lastIndexOf('.');
    return dot < 0 ? "" : name.substring(dot + 1).toLowerCase(Locale.ROOT);
  }

  /** Whether texts are chosen from named columns or keys. */
  boolean hasColumns() {
    return this != TEXT && this != FOLDERS && this != CONLL;
  }

  @Override
  public String toString() {
    return KebabCase.of(this);
  }
}
