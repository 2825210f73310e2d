package io.tributary.client.data.texts;

import com.fasterxml.jackson.core.JsonToken;
import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.FileLayout;
import io.tributary.client.data.Markup;
import io.tributary.client.data.conversations.ConversationFiles;
import io.tributary.client.data.conversations.ConversationRow;
import io.tributary.client.data.files.BadTextException;
import io.tributary.client.data.files.BinaryRows;
import io.tributary.client.data.files.FileListing;
import io.tributary.client.data.files.JsonRows;
import io.tributary.client.data.files.RowReader;
import io.tributary.client.data.files.RowRemarks;
import io.tributary.client.data.files.Rows;
import io.tributary.client.data.files.SourceKeys;
import io.tributary.client.data.files.UnreadColumns;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** Finds the texts and labels of a file: the whole file, or some columns of each of its rows. */
final class TextFiles {
  private final TextCollector into;
  private final DataSource source;
  private final RowReader rows;
  private final RowRemarks remarks = new RowRemarks();
  private final SiteColumn sites; // null at a real site

  public TextFiles(TextCollector into, SiteColumn sites) {
    this.sites = sites;
    this.into = into;
    this.source = into.source();
    this.rows =
        new RowReader(
            source,
            into.limits(),
            into.problems(),
            into::reject,
            into.damaged(),
            (file, line, person) -> into.addBlank(person));
  }

  /**
   * Reads a file's texts, in order. What concerns one row goes to the collector's problems.
   *
   * @throws BadTextException if the rest of the file cannot be made sense of
   */
  public void read(Path file) throws IOException {
    try {
      readRows(file);
    } finally {
      remarks.tell(file, into.problems());
    }
  }

  private void readRows(Path file) throws IOException {
    if (source.chat() != null) {
      List<String> beside =
          Stream.of(source.person(), sites == null ? null : sites.name())
              .filter(Objects::nonNull)
              .toList();
      ConversationFiles.read(
          file,
          source,
          rows,
          (in, line, row) -> {
            String text =
                StoredConversations.text(ConversationRow.read(row, source.chat(), beside, remarks));
            addRow(in, line, new AnnotatedText(text, null, Markup.NONE), person(row), site(row));
          });
      return;
    }
    switch (source.format()) {
      case SQL, IMAGES -> throw new IllegalStateException(source.format() + " holds no texts");
      case TEXT -> whole(file, null);
      case FOLDERS -> whole(file, FileListing.folder(SourceKeys.location(source), file));
      case CONLL ->
          rows.sentences(file, (in, line, sentence) -> addRow(in, line, sentence, null, null));
      case CSV -> {
        if (!rows.objectsWithLists(file, JsonTexts.keys(source), this::object)) {
          rows.cells(file, this::columns);
        }
      }
      case JSON_LINES -> rows.objects(file, this::object);
    }
  }

  private void object(Path file, long line, Map<String, JsonRows.Value> values)
      throws BadTextException {
    addRow(file, line, JsonTexts.of(source, values, remarks), person(values), site(values));
  }

  private void addRow(Path file, long line, AnnotatedText text, String person, String site) {
    boolean kept = into.addRow(file, line, text, person);
    if (sites == null) {
      return;
    }
    if (sites.option().equals(SiteColumn.OPTION) && (site == null || site.isBlank())) {
      into.problems()
          .unreadable(
              file,
              line,
              "the row has no site in %s, which %s names: fill it in, or remove the row"
                  .formatted(sites.name(), SiteColumn.OPTION));
    } else {
      sites.add(site == null ? "" : site, !kept);
    }
  }

  private String site(Map<String, JsonRows.Value> values) {
    JsonRows.Value value = sites == null ? null : JsonRows.value(values, sites.name());
    return value == null || value.kind() == JsonToken.VALUE_NULL ? null : value.text();
  }

  private void whole(Path file, String label) throws IOException {
    if (label == null) {
      UnreadColumns.ofPlainText(file).ifPresent(why -> into.problems().warn(file, why));
    }
    into.countRow();
    try {
      readWhole(file, label);
    } catch (IOException e) {
      if (!into.damaged().areBlanked()) {
        throw e;
      }
      into.damaged().note(file, 0);
      into.countEmpty();
    }
  }

  private void readWhole(Path file, String label) throws IOException {
    try (Reader reader = rows.wholeText(file)) {
      into.append(reader, label);
    } catch (BadTextException e) {
      BinaryRows.requireText(file, source); // names the format, if that is the cause
      throw e;
    }
  }

  /** How the files were read, but for plain texts in UTF-8. */
  public List<FileLayout> layouts() {
    return rows.layouts();
  }

  private Rows.Sink<String[]> columns(List<String> names) throws IOException {
    List<Integer> text = new ArrayList<>();
    for (String name : source.text()) {
      text.add(Rows.column(names, name, "data.text"));
    }
    LabelColumns labels = new LabelColumns(source, names);
    List<Integer> label = new ArrayList<>();
    for (String name : labels.names()) {
      label.add(Rows.column(names, name, "data.label"));
    }
    int person = source.person() == null ? -1 : Rows.column(names, source.person(), "data.person");
    int site = sites == null ? -1 : Rows.column(names, sites.name(), sites.option());
    return (file, line, cells) -> {
      List<String> texts = text.stream().map(at -> cells[at]).toList();
      try {
        AnnotatedText row = labels.row(texts, label.stream().map(at -> cells[at]).toList());
        addRow(file, line, row, person < 0 ? null : cells[person], site < 0 ? null : cells[site]);
      } catch (BadTextException e) {
        rows.refuse(file, line, e.getMessage());
      }
    };
  }

  private String person(Map<String, JsonRows.Value> values) throws BadTextException {
    if (source.person() != null && JsonRows.value(values, source.person()) == null) {
      throw new BadTextException(
          "the object has no key " + source.person() + ", which data.person names");
    }
    return source.person() == null
        ? null
        : String.valueOf(JsonRows.value(values, source.person()).text());
  }
}
