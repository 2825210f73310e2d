package io.tributary.client.data.conversations;

import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.data.ChatColumns;
import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.files.BadTextException;
import io.tributary.client.data.files.DamagedRecords;
import io.tributary.client.data.files.DataFiles;
import io.tributary.client.data.files.DataProblems;
import io.tributary.client.data.files.FileFormats;
import io.tributary.client.data.files.JsonRows;
import io.tributary.client.data.files.RowReader;
import io.tributary.client.data.files.Rows;
import io.tributary.client.data.files.SourceKeys;
import io.tributary.client.data.files.UnpackedBytes;
import io.tributary.client.data.formats.BinaryTables;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.training.chat.ToolCall;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Tells files of conversations from tables and texts, and reads their rows. */
public final class ConversationFiles {
  private static final int HEAD_BYTES = 64 << 10;
  private static final int SAMPLED_FILES = 3;
  private static final int SAMPLED_ROWS = 20;
  private static final Pattern JSON_ARRAY = Pattern.compile("[^\\[{]{0,20}\\[\\s*\\{");
  private static final Pattern CHAT_KEY =
      Pattern.compile("\"(messages|conversations|instruction|completion|preferred_output)\"\\s*:");

  /** Ends a reading early. */
  private static final class Verdict extends IOException {
    final boolean conversations;

    Verdict(boolean conversations) {
      this.conversations = conversations;
    }
  }

  private ConversationFiles() {}

  /**
   * The source with its format and {@code data.chat}, if it states that key or plainly holds
   * conversations.
   */
  public static Optional<DataSource> detect(DataSource stated) {
    if (Stream.of(
                stated.image(),
                stated.text(),
                stated.label(),
                stated.labels(),
                stated.columns(),
                stated.decimalComma())
            .anyMatch(Objects::nonNull)
        || (stated.format() != null && !stated.format().hasRows())
        || (stated.chat() == null
            && (!Files.exists(SourceKeys.location(stated))
                || FileFormats.at(SourceKeys.location(stated)) == DataFormat.IMAGES))) {
      return Optional.empty();
    }
    List<Path> files = DataFiles.at(SourceKeys.location(stated));
    List<Path> withRows = files.stream().filter(file -> format(file, stated).hasRows()).toList();
    Map<String, Object> keys = Kinds.parameters(stated);
    keys.putIfAbsent("chat", ChatColumns.USUAL);
    keys.putIfAbsent(
        "format",
        withRows.stream().anyMatch(file -> format(file, stated) == DataFormat.CSV)
            ? DataFormat.CSV
            : DataFormat.JSON_LINES);
    if (stated.chat() == null
        && (2 * withRows.size() < files.size()
            || withRows.stream().limit(SAMPLED_FILES).noneMatch(file -> holdsSome(file, stated)))) {
      return Optional.empty();
    }
    try {
      return Optional.of(Kinds.create(DataSource.class, keys));
    } catch (IllegalArgumentException e) {
      throw UserErrorException.usage(e.getMessage(), e);
    }
  }

  /** By its ending; a stated format holds for other endings. */
  public static DataFormat format(Path file, DataSource source) {
    DataFormat found =
        FileFormats.isJson(file) ? DataFormat.JSON_LINES : SourceKeys.formatOf(source, file);
    return found == DataFormat.TEXT && source.format() != null ? source.format() : found;
  }

  private static boolean holdsSome(Path file, DataSource stated) {
    try {
      String head = head(file);
      if (JSON_ARRAY.matcher(head).lookingAt() && CHAT_KEY.matcher(head).find()) {
        return true;
      }
      // Opening a table as rows takes a pass over all of it.
      if (!BinaryTables.endings().contains(FileFormats.ending(file))
          && Stream.of(
                  ChatColumnNames.LISTS,
                  ChatColumnNames.PROMPTS,
                  ChatColumnNames.LOGGED.keySet(),
                  ChatColumnNames.PREFERENCES.values())
              .flatMap(Collection::stream)
              .noneMatch(head::contains)) {
        return false;
      }
      AtomicInteger seen = new AtomicInteger();
      RowReader rows =
          new RowReader(
              stated,
              DataLimits.standard(),
              new DataProblems(0),
              (in, line, problem) -> {},
              DamagedRecords.blanked(),
              (in, line, person) -> {});
      rows(
          file,
          stated,
          ChatColumns.USUAL,
          rows,
          (in, line, row) -> {
            boolean is =
                ChatColumnNames.among(ChatColumns.USUAL, row)
                    .filter(columns -> isOne(row, columns))
                    .isPresent();
            if (is || seen.incrementAndGet() == SAMPLED_ROWS) {
              throw new Verdict(is);
            }
          });
      return false;
    } catch (IOException e) {
      return e instanceof Verdict verdict
          && verdict.conversations; // what else is wrong, the reading says
    }
  }

  /** Its ASCII in lower case, whatever the encoding. */
  private static String head(Path file) throws IOException {
    try (InputStream in = UnpackedBytes.of(file)) {
      return new String(in.readNBytes(HEAD_BYTES), StandardCharsets.ISO_8859_1)
          .replace("\0", "")
          .toLowerCase(Locale.ROOT);
    }
  }

  /**
   * A table may have such names too, as a survey has questions and answers: the more other columns,
   * the more must the row look like prose.
   */
  private static boolean isOne(Map<String, JsonRows.Value> row, ChatColumns columns) {
    JsonRows.Value first = JsonRows.value(row, ChatColumnNames.names(columns).get(0));
    long others =
        row.keySet().stream().filter(name -> !name.isEmpty()).count()
            - ChatColumnNames.names(columns).size();
    if (first == null) {
      return false;
    }
    if (ChatColumnNames.rejected(columns, row.keySet()).isPresent()) {
      JsonRows.Value chosen = JsonRows.value(row, columns.completion());
      return isProse(first)
          || isProse(chosen)
          || (chosen != null && chosen.kind().isStructStart())
          || (others == 1
              && !ChatColumnNames.lacksPrompt(columns)
              && !Numeral.of(first.cell().strip()).isNumber());
    }
    if (first.kind() == JsonToken.START_ARRAY) {
      return first.tree().path(0).isObject();
    }
    if (columns.messages() != null) {
      return JSON_ARRAY.matcher(first.cell()).lookingAt();
    }
    JsonRows.Value answer = JsonRows.value(row, columns.completion());
    if (columns.prompt().contains(ChatColumnNames.REQUEST)) {
      return Exchanges.isRequest(Exchanges.body(json(first)));
    } else if (answer != null
        && (json(answer).path(0).has("arguments") || TurnReader.isOne(json(answer).path(0)))) {
      return true;
    }
    boolean telling =
        columns.completion().equals("completion") || columns.prompt().contains("instruction");
    if (others <= 1) {
      return isProse(first) || (telling && !Numeral.of(first.cell().strip()).isNumber());
    }
    return telling
        && isProse(first)
        && answer != null
        && !Numeral.of(answer.cell().strip()).isNumber();
  }

  private static JsonNode json(JsonRows.Value value) {
    return value.tree() != null ? value.tree() : ToolCall.parsed(value.cell());
  }

  private static boolean isProse(JsonRows.Value value) {
    return value != null
        && value.kind() == JsonToken.VALUE_STRING
        && value.text().strip().codePoints().anyMatch(c -> c == ' ' || Character.isIdeographic(c));
  }

  /** Reads the rows of a file as objects, whatever its format. */
  public static void read(
      Path file, DataSource source, RowReader rows, Rows.Sink<Map<String, JsonRows.Value>> sink)
      throws IOException {
    String head = head(file);
    if (format(file, source) == DataFormat.JSON_LINES
        && !head.isBlank()
        && !rows.blanksDamagedRows()) {
      if (FileFormats.ending(file).equals("jsonl") && JSON_ARRAY.matcher(head).lookingAt()) {
        throw new BadTextException(
            "begins with a list, but JSON Lines has an object on each line: if it is one list, rename it to .json");
      }
      if (!head.contains("{")) {
        throw new BadTextException("is no JSON Lines, but lies among conversations: move it away");
      }
    }
    rows(file, source, source.chat(), rows, sink);
  }

  /**
   * Says which columns of the first row are its prompt and its answer, if these are conversations.
   */
  public static Optional<String> roles(DataSource stated) {
    DataSource source = detect(stated).orElse(null);
    List<Path> files = source == null ? List.of() : DataFiles.at(SourceKeys.location(source));
    if (source == null || files.isEmpty()) {
      return Optional.empty();
    }
    List<String> names = new ArrayList<>();
    try {
      read(
          files.get(0),
          source,
          new RowReader(
              source, DataLimits.standard(), new DataProblems(0), (in, line, problem) -> {}),
          (in, line, row) -> {
            names.addAll(row.keySet());
            throw new Verdict(true);
          });
      return Optional.empty();
    } catch (IOException firstRowOrUnreadable) {
      return ChatColumnNames.among(source.chat(), names)
          .map(columns ->
              OneLine.of(
                  "In %s, %s."
                      .formatted(
                          files.get(0).getFileName(),
                          ChatColumnNames.roles(
                              columns,
                              ConversationRow.unread(
                                  names, columns, Stream.ofNullable(source.person()).toList())))));
    }
  }

  private static void rows(
      Path file,
      DataSource source,
      ChatColumns stated,
      RowReader rows,
      Rows.Sink<Map<String, JsonRows.Value>> sink)
      throws IOException {
    rows(
        file,
        source,
        stated,
        rows,
        (in, line, names) -> {
          for (String name :
              ChatColumnNames.names(
                  ChatColumnNames.among(stated, names)
                      .orElseThrow(() -> new BadTextException(ConversationRow.hasNone(names))))) {
            int unusedFound = Rows.column(names, name, "data.chat");
          }
        },
        sink);
  }

  public static void rows(
      Path file,
      DataSource source,
      ChatColumns stated,
      RowReader rows,
      Rows.Sink<List<String>> header,
      Rows.Sink<Map<String, JsonRows.Value>> sink)
      throws IOException {
    if (format(file, source) == DataFormat.JSON_LINES) {
      rows.objects(file, sink);
      return;
    }
    List<String> lists =
        Stream.of(
                ChatColumnNames.LISTS,
                ChatColumnNames.PROMPTS,
                ChatColumnNames.COMPLETIONS,
                List.copyOf(ChatColumnNames.PREFERENCES.keySet()),
                List.copyOf(ChatColumnNames.PREFERENCES.values()),
                ChatColumnNames.names(stated),
                List.copyOf(ChatColumnNames.LOGGED.keySet()),
                List.copyOf(ChatColumnNames.LOGGED.values()),
                ConversationRow.TOOL_COLUMNS,
                ConversationRow.UNSUPPORTED,
                TurnReader.MEDIA)
            .flatMap(List::stream)
            .toList();
    if (rows.objectsWithLists(file, lists, sink)) {
      return;
    }
    rows.cells(
        file,
        names -> {
          header.row(file, 1, names);
          return (in, line, cells) -> {
            Map<String, JsonRows.Value> row = new LinkedHashMap<>();
            for (int i = 0; i < cells.length; i++) {
              row.put(names.get(i), new JsonRows.Value(JsonToken.VALUE_STRING, cells[i], null));
            }
            try {
              sink.row(in, line, row);
            } catch (BadTextException e) {
              rows.refuse(in, line, e.getMessage());
            }
          };
        });
  }
}
