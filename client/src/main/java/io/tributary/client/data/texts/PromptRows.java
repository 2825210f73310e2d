package io.tributary.client.data.texts;

import com.fasterxml.jackson.core.JsonToken;
import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.ChatColumns;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Markup;
import io.tributary.client.data.conversations.ChatColumnNames;
import io.tributary.client.data.conversations.ConversationFiles;
import io.tributary.client.data.conversations.ConversationRow;
import io.tributary.client.data.files.BadTextException;
import io.tributary.client.data.files.DataErrors;
import io.tributary.client.data.files.DataFiles;
import io.tributary.client.data.files.DataProblems;
import io.tributary.client.data.files.JsonRows;
import io.tributary.client.data.files.RowReader;
import io.tributary.client.data.files.RowRemarks;
import io.tributary.client.data.files.SourceKeys;
import io.tributary.client.data.files.UnreadColumns;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.usage.Require;
import io.tributary.training.chat.Message;
import io.tributary.training.chat.Message.Role;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Streams the rows that a language model is to answer. They are read as for training, but need no
 * answers.
 */
public final class PromptRows {
  /** Stands for the answer's column where a command names only the prompt's. */
  public static final String NO_ANSWER = "(no answer)";

  /** What the rows hold. */
  public enum Shape {
    CONVERSATIONS,
    TEXTS,
    LINES
  }

  /**
   * A row as it came, and its messages without the last answer. A text is one message, and an empty
   * row has none.
   */
  public record Row(Map<String, JsonRows.Value> fields, List<Message> messages) {}

  private final DataSource source;
  private final ChatColumns stated;
  private final Set<String> names = new LinkedHashSet<>();
  private final Set<String> read = new LinkedHashSet<>();
  private final Set<Shape> shapes = EnumSet.noneOf(Shape.class);
  private long count;
  private long empty;
  private boolean hasTools;

  /** Passes over all rows, so that a bad one is found before hours of generation. */
  public PromptRows(DataSource source, Consumer<DataProblem> warnings) {
    this.source = source;
    this.stated = Objects.requireNonNullElse(source.chat(), ChatColumns.USUAL);
    int maxColumns = DataLimits.standard().maxColumns();
    pass(
            row -> {
              count++;
              empty += row.messages().isEmpty() ? 1 : 0;
              hasTools |= !Message.toolsOf(row.messages()).isEmpty();
              names.addAll(row.fields().keySet());
              Require.that(
                  names.size() <= maxColumns,
                  "the rows have more than "
                      + maxColumns
                      + " different keys: give all the same ones");
            })
        .forEach(warnings);
    Require.that(count > empty, source.path() + " has no rows: name another --data");
    Require.that(
        shapes.size() == 1,
        source.path() + " has both prompts and plain texts: answer each kind by itself");
  }

  public long count() {
    return count;
  }

  /** How many of the rows ask nothing. */
  public long empty() {
    return empty;
  }

  public boolean hasTools() {
    return hasTools;
  }

  public List<String> names() {
    return List.copyOf(names);
  }

  public Shape shape() {
    return shapes.iterator().next();
  }

  /** Says which columns the model gets, and which it does not. */
  public String roles() {
    if (hasTools) {
      names.stream().filter(ConversationRow.TOOL_COLUMNS::contains).forEach(read::add);
    }
    List<String> unread = UnreadColumns.among(names, read.stream());
    return DataErrors.shown(read)
        + (unread.isEmpty() ? "" : "; not read: " + DataErrors.shown(unread));
  }

  public void forEach(Consumer<Row> sink) {
    var unusedToldBefore = pass(sink);
  }

  private List<DataProblem> pass(Consumer<Row> sink) {
    DataProblems problems = new DataProblems(DataLimits.standard().maxProblems());
    for (Path file : DataFiles.at(SourceKeys.location(source))) {
      try {
        if (ConversationFiles.format(file, source).hasRows()) {
          RowReader rows =
              new RowReader(
                      source,
                      DataLimits.builder().maxFileBytes(1L << 60).build(),
                      problems,
                      PromptRows::refuse)
                  .keepingEmptyRows();
          ConversationFiles.rows(
              file,
              source,
              stated,
              rows,
              (in, line, header) -> {},
              (in, line, row) ->
                  sink.accept(new Row(row, isEmpty(row) ? List.of() : messages(row))));
        } else {
          shapes.add(Shape.LINES);
          TextRows.read(
              Kinds.with(source, "path", file.toString()),
              problem -> problems.warn(file, problem.message()),
              (in, line, row) ->
                  sink.accept(
                      new Row(
                          Map.of(TextColumns.TEXT, cell(row.text().text())),
                          row.text().text().isBlank()
                              ? List.of()
                              : List.of(Message.of(Role.USER, row.text().text())))));
        }
      } catch (BadTextException e) {
        throw DataErrors.failed(file + " " + e.getMessage(), e);
      } catch (IOException e) {
        throw DataErrors.unreadable(file, e);
      }
    }
    return problems.kept();
  }

  private static void refuse(Path file, long line, String problem) {
    throw UserErrorException.failed(file + ", line " + line + ": " + problem);
  }

  private static boolean isEmpty(Map<String, JsonRows.Value> row) {
    return row.values().stream().allMatch(value -> value.tree() == null && value.cell().isBlank());
  }

  private List<Message> messages(Map<String, JsonRows.Value> row) throws BadTextException {
    ChatColumns preference =
        ChatColumnNames.among(stated, row.keySet())
            .filter(any -> source.text() == null)
            .filter(found ->
                ChatColumnNames.rejected(found, row.keySet()).isPresent()
                    && ChatColumnNames.lacksPrompt(found))
            .orElse(null);
    if (preference != null) {
      shapes.add(Shape.CONVERSATIONS);
      read.addAll(ChatColumnNames.names(preference));
      return withoutLastAnswer(ConversationRow.messages(row, preference, new RowRemarks()));
    }
    Map<String, JsonRows.Value> unanswered = new LinkedHashMap<>(row);
    String answer =
        Objects.requireNonNullElse(stated.completion(), ChatColumnNames.COMPLETIONS.get(0));
    unanswered.put(answer, cell(""));
    ChatColumns columns =
        source.text() != null ? null : ChatColumnNames.among(stated, unanswered).orElse(null);
    if (columns == null) {
      return List.of(Message.of(Role.USER, text(row)));
    }
    shapes.add(Shape.CONVERSATIONS);
    ChatColumnNames.names(columns).stream().filter(name -> !name.equals(answer)).forEach(read::add);
    return withoutLastAnswer(ConversationRow.messages(unanswered, columns, new RowRemarks()));
  }

  private static List<Message> withoutLastAnswer(List<Message> messages) {
    int last = messages.size() - 1;
    return last >= 0 && messages.get(last).role() == Role.ASSISTANT
        ? messages.subList(0, last)
        : messages;
  }

  private String text(Map<String, JsonRows.Value> row) throws BadTextException {
    shapes.add(Shape.TEXTS);
    List<String> parts = new ArrayList<>();
    for (String name : Objects.requireNonNullElse(source.text(), List.of(TextColumns.TEXT))) {
      JsonRows.Value value = JsonRows.value(row, name);
      if (value == null || !value.kind().isScalarValue()) {
        throw new BadTextException(
            "the row has no prompt, and no column \"%s\" with a text: name one of its columns (%s) by --prompt-column, or by --text to continue it"
                .formatted(name, DataErrors.shown(row.keySet())));
      }
      read.add(name);
      parts.add(value.cell());
    }
    return AnnotatedText.ofColumns(parts, null, Markup.NONE).text();
  }

  private static JsonRows.Value cell(String text) {
    return new JsonRows.Value(JsonToken.VALUE_STRING, text, null);
  }
}
