package io.tributary.client.data.texts;

import com.fasterxml.jackson.core.JsonToken;
import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.conversations.ConversationFiles;
import io.tributary.client.data.files.ConllColumns;
import io.tributary.client.data.files.DamagedRecords;
import io.tributary.client.data.files.DataFiles;
import io.tributary.client.data.files.DataProblems;
import io.tributary.client.data.files.FileFormats;
import io.tributary.client.data.files.JsonRows;
import io.tributary.client.data.files.RowReader;
import io.tributary.client.data.files.SourceKeys;
import io.tributary.client.data.files.UnreadColumns;
import io.tributary.common.config.Kinds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The columns of a CSV or JSON Lines file as its first rows show them, and whether they plainly are
 * texts and not a table.
 */
public final class TextColumns {
  /** The column of the texts, unless another is named. */
  public static final String TEXT = "text";

  /** The column of their labels, unless another is named. */
  public static final String LABEL = "label";

  private static final int SAMPLED_ROWS = 1_000;
  private static final Pattern LABELS =
      Pattern.compile("(?i)labels?|class|category|sentiment|target");

  private final Set<String> names = new LinkedHashSet<>();
  private boolean words; // in the column TEXT
  private int rows;
  private final TaskColumns tasks = new TaskColumns();

  /** Ends a reading early. */
  private static final class SampleComplete extends IOException {}

  private TextColumns() {}

  /**
   * Fills in {@code data.text} and {@code data.label} if there is a column {@code text} with words
   * in it, and beside it at most a label and an id.
   *
   * @param stated of a file, or of a directory of files in one format
   * @return empty for all other data, and if the text's column is stated already
   */
  public static Optional<DataSource> detect(DataSource stated) {
    if (stated.text() != null
        || ConversationFiles.detect(stated).isPresent()
        || stated.columns() != null
        || stated.decimalComma() != null
        || !Files.exists(SourceKeys.location(stated))) {
      return Optional.empty();
    }
    List<Path> files = DataFiles.at(SourceKeys.location(stated));
    if (isConll(stated, files)) {
      return Optional.of(Kinds.with(stated, "format", DataFormat.CONLL));
    }
    List<DataFormat> formats =
        files.stream().map(file -> SourceKeys.formatOf(stated, file)).distinct().toList();
    if (formats.size() != 1 || !formats.get(0).hasRows()) {
      return Optional.empty();
    }
    TextColumns found = of(files.get(0), formats.get(0), stated);
    String label = stated.label() != null ? stated.label() : found.label();
    if (!found.areTexts(label)) {
      return Optional.empty();
    }
    Map<String, Object> keys = Kinds.parameters(stated);
    keys.put("format", formats.get(0));
    keys.put("text", found.text());
    keys.put("label", label);

    return Optional.of(Kinds.create(DataSource.class, keys));
  }

  /** Returns the columns of a file of rows, as far as its first rows show them. */
  public static Set<String> namesIn(Path file, DataSource stated) {
    return of(file, SourceKeys.formatOf(stated, file), stated).names();
  }

  /** Whether files of no stated format are CoNLL, by the ending or the content of the first. */
  static boolean isConll(DataSource stated, List<Path> files) {
    return stated.format() == null
        && !files.isEmpty()
        && stated.text() == null
        && stated.delimiter() == null
        && (stated.label() == null || stated.label().matches("[1-9]"))
        && (FileFormats.ofFile(files.get(0)) == DataFormat.CONLL
            || ConllColumns.isEvident(files.get(0)));
  }

  /** Looks at a file. What is wrong with it is left to the reading that follows. */
  static TextColumns of(Path file, DataFormat format, DataSource stated) {
    Map<String, Object> keys = stated.layoutKeys(format);
    keys.put("path", file.toString());
    if (SourceKeys.hasHeader(stated) || stated.text() != null) { // they help to find the header
      keys.put("text", Objects.requireNonNullElse(stated.text(), List.of(TEXT)));
      keys.put("label", stated.label());
    }
    RowReader reader =
        new RowReader(
            Kinds.create(DataSource.class, keys),
            DataLimits.standard(),
            new DataProblems(0),
            (in, line, problem) -> {},
            DamagedRecords.blanked(), // one damaged record must not hide the columns
            (in, line, person) -> {});
    TextColumns found = new TextColumns();
    try {
      if (format != DataFormat.CSV) {
        reader.objects(file, (in, line, row) -> found.sampleObject(row));
      } else if (!reader.objectsWithLists(
          file, TaskColumns.lists(stated), (in, line, row) -> found.sampleObject(row))) {
        reader.cells(
            file,
            header -> {
              found.names.addAll(header);
              int text = Vocabulary.ofNames(header).indexOf(TEXT);
              if (text < 0 && TaskColumns.pairIn(header).isEmpty()) {
                throw new SampleComplete();
              }
              return (in, line, cells) -> {
                for (int i = 0; i < cells.length; i++) {
                  found.tasks.sampleCell(header.get(i), cells[i]);
                }
                found.sample(text < 0 ? null : cells[text]);
              };
            });
      }
    } catch (IOException completeOrUnreadable) {
      return found;
    }
    return found;
  }

  private void sampleObject(Map<String, JsonRows.Value> row) throws SampleComplete {
    names.addAll(row.keySet());
    row.forEach(tasks::sample);
    JsonRows.Value text = JsonRows.value(row, TEXT);
    sample(text != null && text.kind() == JsonToken.VALUE_STRING ? text.text() : null);
  }

  private void sample(String text) throws SampleComplete {
    words |= text != null && !Words.isMissing(text.strip()) && !Numeral.of(text.strip()).isNumber();
    if (++rows == SAMPLED_ROWS || names.size() > DataLimits.standard().maxColumns()) {
      throw new SampleComplete();
    }
  }

  /**
   * Whether there is nothing but texts, this label, an id, and columns without a name such as
   * pandas' index.
   */
  boolean areTexts(String label) {
    if (areAnnotated()) {
      return true;
    }
    Vocabulary read =
        Vocabulary.ofNames(
            Stream.concat(
                    Stream.of(TEXT),
                    Stream.ofNullable(label)
                        .flatMap(any -> LabelColumns.named(label, names).stream()))
                .toList());
    List<String> others =
        names.stream().filter(name -> !name.isEmpty() && !read.contains(name)).toList();
    return words
        && !TEXT.equals(label)
        && others.size() <= 1
        && others.stream().allMatch(UnreadColumns.IDS.asMatchPredicate());
  }

  /** The first column with a usual name of labels, or null. */
  String label() {
    return labelOf(text())
        .filter(any -> areAnnotated())
        .or(() -> names.stream().filter(LABELS.asMatchPredicate()).findFirst())
        .orElse(null);
  }

  /** Whether they plainly are tagged words, texts with spans, or pairs. */
  boolean areAnnotated() {
    return tasks.areEvident(names, UnreadColumns.IDS.asMatchPredicate());
  }

  /** The columns of the text, by their usual names. */
  List<String> text() {
    return tasks.text(names);
  }

  /** The column of the tags, spans, labels or numbers of these text columns. */
  Optional<String> labelOf(List<String> text) {
    return tasks.label(text, names);
  }

  /** Empty if no row could be read. */
  Set<String> names() {
    return names;
  }

  boolean has(String name) {
    return Vocabulary.ofNames(names).contains(name);
  }
}
