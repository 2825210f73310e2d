package io.tributary.client.data.texts;

import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Markup;
import io.tributary.client.data.files.BadTextException;
import io.tributary.client.data.files.BoundedLines;
import io.tributary.client.data.files.ConllColumns;
import io.tributary.client.data.files.DataErrors;
import io.tributary.client.data.files.DataFiles;
import io.tributary.client.data.files.DataProblems;
import io.tributary.client.data.files.JsonRows;
import io.tributary.client.data.files.RowReader;
import io.tributary.client.data.files.RowRemarks;
import io.tributary.client.data.files.Rows;
import io.tributary.client.data.files.SourceKeys;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import java.io.IOException;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The texts of some files one after the other, for a tagger's predictions: sentences of CoNLL,
 * rows, or lines of plain text.
 */
public final class TextRows {
  /**
   * One text.
   *
   * @param fields its row as it came, in values that JSON can hold
   * @param text with its tags or spans in the job's words, if the row has any
   */
  public record Row(Map<String, Object> fields, AnnotatedText text) {}

  private final DataSource source;
  private final RowRemarks remarks = new RowRemarks();
  private final Rows.Sink<Row> sink;

  private TextRows(DataSource source, Rows.Sink<Row> sink) {
    this.source = source;
    this.sink = sink;
  }

  /**
   * Reads each file by its own format.
   *
   * @throws UserErrorException naming file and line of the first row that is none
   */
  public static void read(DataSource stated, Consumer<DataProblem> warnings, Rows.Sink<Row> sink) {
    DataProblems problems = new DataProblems(DataLimits.standard().maxProblems());
    for (Path file : DataFiles.at(SourceKeys.location(stated))) {
      try {
        new TextRows(sourceOf(stated, file), sink).readFile(file, problems);
      } catch (BadTextException e) {
        throw DataErrors.failed(file + " " + e.getMessage(), e);
      } catch (IOException e) {
        throw DataErrors.unreadable(file, e);
      }
    }
    problems.kept().forEach(warnings);
  }

  private static DataSource sourceOf(DataSource stated, Path file) {
    DataFormat format =
        ConllColumns.isEvident(file) ? DataFormat.CONLL : SourceKeys.formatOf(stated, file);
    Map<String, Object> keys = stated.layoutKeys(format);
    keys.put("path", file.toString());
    if (format.hasRows()) {
      TextColumns found = TextColumns.of(file, format, stated);
      List<String> text = stated.text() != null ? stated.text() : found.text();
      String label =
          stated.label() != null && found.has(stated.label())
              ? stated.label()
              : found.labelOf(text).filter(any -> found.areAnnotated()).orElse(null);
      keys.put("text", text);
      keys.put("label", label);
      keys.put("labels", label == null ? null : stated.labels());
    } else if (format == DataFormat.CONLL) {
      keys.put("labels", stated.labels());
      if (Stream.concat(
              Stream.ofNullable(stated.label()),
              Stream.ofNullable(stated.text()).flatMap(List::stream))
          .allMatch(column -> column.matches("[1-9][0-9]?"))) {
        keys.put("text", stated.text());
        keys.put("label", stated.label());
      }
    }
    try {
      return Kinds.create(DataSource.class, keys);
    } catch (IllegalArgumentException e) {
      throw UserErrorException.usage(file + ": " + e.getMessage(), e);
    }
  }

  private void readFile(Path file, DataProblems warnings) throws IOException {
    RowReader rows =
        new RowReader(source, DataLimits.standard(), warnings, TextRows::refuse).keepingEmptyRows();
    switch (source.format()) {
      case CONLL ->
          rows.sentences(
              file,
              (in, line, text) -> emit(in, line, Map.of(TextColumns.TEXT, text.text()), text));
      case JSON_LINES -> rows.objects(file, this::object);
      case CSV -> {
        if (!rows.objectsWithLists(file, JsonTexts.keys(source), this::object)) {
          rows.cells(file, this::columns);
        }
      }
      default -> lines(file, rows.text(file, "text"));
    }
    remarks.tell(file, warnings);
  }

  private static void refuse(Path file, long line, String problem) {
    throw UserErrorException.failed(file + ", line " + line + ": " + problem);
  }

  private void emit(Path file, long line, Map<String, Object> fields, AnnotatedText text)
      throws IOException {
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(text.text())
        || text.text().indexOf('\0') >= 0) {
      refuse(
          file, line, "the text holds a NUL or half a character: give --encoding, or mend the row");
    }
    sink.row(
        file,
        line,
        new Row(
            fields,
            new AnnotatedText(
                text.text(),
                text.label(),
                Markups.renamed(text.markup(), own -> SourceKeys.tagFor(source, own)))));
  }

  private void object(Path file, long line, Map<String, JsonRows.Value> object) throws IOException {
    Map<String, Object> fields = new LinkedHashMap<>();
    object.forEach((key, value) -> fields.put(key, value.json()));
    emit(file, line, fields, JsonTexts.of(source, object, remarks));
  }

  private Rows.Sink<String[]> columns(List<String> names) throws IOException {
    List<Integer> text = new ArrayList<>();
    for (String name : source.text()) {
      text.add(Rows.column(names, name, "--text"));
    }
    return (file, line, cells) -> {
      Map<String, Object> fields = new LinkedHashMap<>();
      for (int i = 0; i < cells.length; i++) {
        fields.putIfAbsent(names.get(i), cells[i]);
      }
      emit(
          file,
          line,
          fields,
          AnnotatedText.ofColumns(text.stream().map(at -> cells[at]).toList(), null, Markup.NONE));
    };
  }

  private void lines(Path file, Reader in) throws IOException {
    int most = DataLimits.standard().maxRowChars();
    try (BoundedLines lines = new BoundedLines(in, most)) {
      String line = lines.next();
      for (long number = 1; line != null; number++, line = lines.next()) {
        if (lines.tooLong()) {
          refuse(file, number, "the line is longer than " + most + " characters: split it");
        }
        emit(
            file,
            number,
            Map.of(TextColumns.TEXT, line),
            new AnnotatedText(line, null, Markup.NONE));
      }
    }
  }
}
