package io.tributary.client.data;

import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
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
  private final Rows rows;
  private final SiteColumn sites; // null at a real site

  TextFiles(TextCollector into, SiteColumn sites) {
    this.sites = sites;
    this.into = into;
    this.source = into.source();
    this.rows =
        new Rows(
            source,
            into.limits(),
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
    switch (source.format()) {
      case SQL, IMAGES -> throw new IllegalStateException(source.format() + " holds no texts");
      case TEXT -> whole(file, null);
      case FOLDERS -> whole(file, DataFiles.folder(source.location(), file));
      case CSV -> rows.csv(file, this::columns);
      case JSON_LINES ->
          rows.jsonLines(
              file,
              (in, line, values) ->
                  addRow(in, line, text(values), label(values), person(values), site(values)));
    }
  }

  private void addRow(Path file, long line, String text, String label, String person, String site) {
    into.addRow(file, line, text, label, person);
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
      sites.add(site, text.isBlank());
    }
  }

  private String site(Map<String, Rows.Value> values) {
    Rows.Value value = sites == null ? null : values.get(sites.name());
    return value == null || value.kind() == JsonToken.VALUE_NULL ? null : value.text();
  }

  private void whole(Path file, String label) throws IOException {
    into.countRow();
    long size = Files.size(file);
    if (size == 0) {
      into.countEmpty();
    } else if (source.encoding() == TextEncoding.UTF_8) {
      try (InputStream in = Files.newInputStream(file)) {
        into.appendUtf8(in, (int) size, label);
      }
    } else {
      try (Reader reader = rows.open(file)) {
        into.appendDecoded(reader, label);
      }
    }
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

  private String text(Map<String, Rows.Value> values) throws BadTextException {
    List<String> parts = new ArrayList<>();
    for (String name : source.text()) {
      Rows.Value value = values.get(name);
      if (value == null) {
        throw new BadTextException("the object has no key " + name + ", which data.text names");
      }
      if (value.kind() == JsonToken.VALUE_STRING) {
        parts.add(value.text());
      } else if (value.kind() != JsonToken.VALUE_NULL) {
        throw new BadTextException(
            name + " is " + nameOf(value.kind()) + ": data.text must name a text in quotes");
      }
    }
    return joined(parts.stream());
  }

  private String person(Map<String, Rows.Value> values) throws BadTextException {
    if (source.person() != null && !values.containsKey(source.person())) {
      throw new BadTextException(
          "the object has no key " + source.person() + ", which data.person names");
    }
    return source.person() == null ? null : String.valueOf(values.get(source.person()).text());
  }

  /** A label may be a number or a truth value, taken as it is written. */
  private String label(Map<String, Rows.Value> values) throws BadTextException {
    if (source.label() == null) {
      return null;
    }
    Rows.Value value = values.get(source.label());
    if (value == null || value.kind() == JsonToken.VALUE_NULL) {
      throw new BadTextException(
          "the object has no label in key " + source.label() + ": fill it in, or remove the line");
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
