package io.tributary.client.data;

import com.fasterxml.jackson.core.JsonToken;
import io.tributary.client.data.cells.Vocabulary;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the texts and labels of a file: the whole file, or some columns of each of its rows. */
final class TextFiles {
  private final TextCollector into;
  private final DataSource source;
  private final RowReader rows;
  private final SiteColumn sites; // null at a real site

  TextFiles(TextCollector into, SiteColumn sites) {
    this.sites = sites;
    this.into = into;
    this.source = into.source();
    this.rows =
        new RowReader(
            source,
            into.limits(),
            into.problems(),
            (file, line, problem) -> {
              into.countRow();
              into.problems().unreadable(file, line, problem);
            });
  }

  /**
   * Reads a file's texts, in order. What concerns one row goes to the collector's problems.
   *
   * @throws BadTextException if the rest of the file cannot be made sense of
   */
  void read(Path file) throws IOException {
    if (source.chat() != null) {
      ConversationFiles.read(
          file,
          source,
          rows,
          (in, line, row) ->
              addRow(
                  in,
                  line,
                  ConversationRow.text(row, source.chat()),
                  null,
                  person(row),
                  site(row)));
      return;
    }
    switch (source.format()) {
      case SQL, IMAGES -> throw new IllegalStateException(source.format() + " holds no texts");
      case TEXT -> whole(file, null);
      case FOLDERS -> whole(file, DataFiles.folder(source.location(), file));
      case CSV -> rows.cells(file, this::columns);
      case JSON_LINES ->
          rows.objects(
              file,
              (in, line, values) ->
                  addRow(in, line, text(values), label(values), person(values), site(values)));
    }
  }

  private void addRow(Path file, long line, String text, String label, String person, String site) {
    boolean kept = into.addRow(file, line, text, label, person);
    if (sites == null) {
      return;
    }
    if (site == null || site.isBlank()) {
      into.problems()
          .unreadable(
              file,
              line,
              "the row has no site in %s, which %s names: fill it in, or remove the row"
                  .formatted(sites.name(), SiteColumn.OPTION));
    } else {
      sites.add(site, !kept);
    }
  }

  private String site(Map<String, JsonRows.Value> values) {
    JsonRows.Value value = sites == null ? null : value(values, sites.name());
    return value == null || value.kind() == JsonToken.VALUE_NULL ? null : value.text();
  }

  private void whole(Path file, String label) throws IOException {
    into.countRow();
    long size = Files.size(file);
    if (size == 0) {
      into.countEmpty();
    } else if (!readAsUtf8(file, size, label)) {
      try (Reader reader = rows.text(file, "text")) {
        into.appendDecoded(reader, label);
      }
    }
  }

  /** Most files are UTF-8, and need no detection. */
  private boolean readAsUtf8(Path file, long size, String label) throws IOException {
    if (!source.encoding().charset().equals(StandardCharsets.UTF_8)) {
      return false;
    }
    try (InputStream in = Files.newInputStream(file)) {
      into.appendUtf8(in, (int) size, label);
      return true;
    } catch (BadTextException e) {
      BinaryRows.requireText(file, source);
      if (!UnpackedBytes.isGzip(file)
          && EncodingDetector.of(file, source.encoding(), size) == TextEncoding.UTF_8) {
        throw e;
      }
      return false;
    }
  }

  /** How the files were read, but for plain texts in UTF-8. */
  List<FileLayout> layouts() {
    return rows.layouts();
  }

  /** What an object holds under a key, however that is spelled; or null. */
  static JsonRows.Value value(Map<String, JsonRows.Value> object, String key) {
    if (object.containsKey(key)) {
      return object.get(key);
    }
    int at = Vocabulary.ofNames(object.keySet()).indexOf(key);
    return at < 0 ? null : List.copyOf(object.values()).get(at);
  }

  private Rows.Sink<String[]> columns(List<String> names) throws IOException {
    List<Integer> text = new ArrayList<>();
    for (String name : source.text()) {
      text.add(Rows.column(names, name, "data.text"));
    }
    int label = source.label() == null ? -1 : Rows.column(names, source.label(), "data.label");
    int person = source.person() == null ? -1 : Rows.column(names, source.person(), "data.person");
    int site = sites == null ? -1 : Rows.column(names, sites.name(), SiteColumn.OPTION);
    return (file, line, cells) ->
        addRow(
            file,
            line,
            joined(text.stream().map(at -> cells[at])),
            label < 0 ? null : cells[label],
            person < 0 ? null : cells[person],
            site < 0 ? null : cells[site]);
  }

  private static String joined(Stream<String> parts) {
    return parts.filter(part -> !part.isBlank()).collect(Collectors.joining("\n"));
  }

  private String text(Map<String, JsonRows.Value> values) throws BadTextException {
    List<String> parts = new ArrayList<>();
    for (String name : source.text()) {
      JsonRows.Value value = value(values, name);
      if (value == null) {
        throw new BadTextException("the object has no key " + name + ", which data.text names");
      }
      if (value.kind() == JsonToken.VALUE_STRING) {
        parts.add(value.text());
      } else if (value.kind() != JsonToken.VALUE_NULL && !"NaN".equals(value.text())) {
        throw new BadTextException(
            name + " is " + nameOf(value.kind()) + ": data.text must name a text in quotes");
      }
    }
    return joined(parts.stream());
  }

  private String person(Map<String, JsonRows.Value> values) throws BadTextException {
    if (source.person() != null && value(values, source.person()) == null) {
      throw new BadTextException(
          "the object has no key " + source.person() + ", which data.person names");
    }
    return source.person() == null ? null : String.valueOf(value(values, source.person()).text());
  }

  /** A label may be a number or a truth value, taken as it is written. */
  private String label(Map<String, JsonRows.Value> values) throws BadTextException {
    if (source.label() == null) {
      return null;
    }
    JsonRows.Value value = value(values, source.label());
    if (value == null || value.kind() == JsonToken.VALUE_NULL) {
      return "";
    }
    if (!value.kind().isScalarValue()) {
      throw new BadTextException(
          source.label() + " is " + nameOf(value.kind()) + ": data.label must name one word");
    }
    return value.text();
  }

  private static String nameOf(JsonToken kind) {
    return switch (kind) {
      case START_OBJECT -> "an object";
      case START_ARRAY -> "a list";
      case VALUE_TRUE, VALUE_FALSE -> "true or false";
      default -> "a number";
    };
  }
}
