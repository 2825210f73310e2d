package io.tributary.client.data.conversations;

import static io.tributary.client.data.conversations.TurnReader.MEDIA;
import static io.tributary.client.data.conversations.TurnReader.VERDICTS;

import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.tributary.client.data.ChatColumns;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.conversations.Turn.Place;
import io.tributary.client.data.files.BadTextException;
import io.tributary.client.data.files.DataErrors;
import io.tributary.client.data.files.JsonRows;
import io.tributary.client.data.files.RowRemarks;
import io.tributary.client.data.files.UnreadColumns;
import io.tributary.common.store.Json;
import io.tributary.training.chat.Message;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.chat.Tool;
import io.tributary.training.chat.ToolCall;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Finds the messages of one row, whatever shape it has. */
public final class ConversationRow {
  public static final List<String> TOOL_COLUMNS = List.of("tools", "functions");

  /** Columns that change what a conversation means, so that it must not be read without them. */
  static final List<String> UNSUPPORTED =
      List.of("tools", "tool_calls", "function_call", "reasoning_content", "thinking", "history");

  private final Map<String, JsonRows.Value> row;
  private final List<Turn> messages = new ArrayList<>();
  private List<Tool> tools = List.of();

  /** Whether it has a request, which is all that the model saw, whatever else was logged. */
  private boolean isLogged;

  /** What is remarked of single messages, each once for the row. */
  private final Set<String> ofMessages = new LinkedHashSet<>();

  private ConversationRow(Map<String, JsonRows.Value> row) {
    this.row = row;
  }

  /**
   * Reads a row to train on, and remarks on what is not learned as its author may expect.
   *
   * @param beside the columns that are read for another purpose, such as the person's
   */
  public static List<Message> read(
      Map<String, JsonRows.Value> row, ChatColumns stated, List<String> beside, RowRemarks remarks)
      throws BadTextException {
    ChatColumns columns =
        ChatColumnNames.among(stated, row)
            .orElseThrow(() -> new BadTextException("the row " + hasNone(row.keySet())));
    ConversationRow read = new ConversationRow(row);
    List<Message> messages = read.messages(columns, remarks);
    if (stated.prompt() == null
        && columns.prompt() != null
        && !read.isLogged
        && row.size() > ChatColumnNames.names(columns).size()) {
      List<String> unread = unread(row.keySet(), columns, beside);
      if (!unread.isEmpty()) {
        remarks.add(
            ChatColumnNames.roles(columns, unread)
                + ". Name all that an answer depends on by data.chat (--prompt-column and --completion-column)");
      }
    }
    messages.stream()
        .flatMap(message -> message.calls().stream())
        .flatMap(call -> call.misfit(Message.toolsOf(messages)).stream())
        .distinct()
        .forEach(misfit -> remarks.add(misfit + ". The row is learned as it is"));
    if (!Message.useTools(messages)
        && messages.stream()
            .anyMatch(each -> each.learned() && each.content().contains("</tool_call>"))) {
      remarks.add(
          "an answer has <tool_call> tags, but the row has no tools, so they are learned as text");
    }
    return messages;
  }

  public static List<Message> messages(
      Map<String, JsonRows.Value> row, ChatColumns columns, RowRemarks remarks)
      throws BadTextException {
    return new ConversationRow(row).messages(columns, remarks);
  }

  private List<Message> messages(ChatColumns columns, RowRemarks remarks) throws BadTextException {
    try {
      addAll(columns, remarks);
      for (Turn turn : messages) {
        if (turn.text().indexOf('\0') >= 0) { // as in UTF-16 that is read as UTF-8
          throw turn.place()
              .at("")
              .error("holds a NUL character: set data.encoding, or mend the row");
        }
      }
      return Dialogue.of(messages, tools);
    } catch (IllegalArgumentException e) {
      throw new BadTextException(String.valueOf(e.getMessage()));
    }
  }

  /** Leaves out the columns that {@link #heed} remarks on. */
  static List<String> unread(Collection<String> names, ChatColumns columns, List<String> beside) {
    return UnreadColumns.among(
        names,
        Stream.of(
                ChatColumnNames.names(columns),
                ChatColumnNames.rejected(columns, names).stream().toList(),
                beside,
                TOOL_COLUMNS,
                UNSUPPORTED,
                MEDIA,
                VERDICTS)
            .flatMap(List::stream));
  }

  static String hasNone(Collection<String> names) {
    return "has neither messages, nor prompt and completion, nor instruction and output, but only %s: name the columns by data.chat (--prompt-column and --completion-column)"
        .formatted(DataErrors.shown(names));
  }

  private void addAll(ChatColumns columns, RowRemarks remarks) throws BadTextException {
    Vocabulary read = Vocabulary.ofNames(ChatColumnNames.names(columns));
    for (String column : TOOL_COLUMNS) {
      if (JsonRows.value(row, column) != null && !read.contains(column)) {
        readTools(column);
      }
    }
    Optional<String> rejected = ChatColumnNames.rejected(columns, row.keySet());
    if (columns.messages() != null) {
      addList(columns.messages(), true);
      if (JsonRows.value(row, ChatColumnNames.RESPONSE) != null
          && Exchanges.body(cell(ChatColumnNames.RESPONSE)).isObject()
          && !messages.isEmpty()
          && messages.getLast().role().asks()) { // the row itself is the request
        addResponse(ChatColumnNames.RESPONSE);
      }
    } else if (rejected.isPresent()) {
      addPreferred(columns, rejected.get());
      remarks.add(
          "these are preferences: the answers in %s are learned, and those in %s are not used"
              .formatted(columns.completion(), rejected.get()));
    } else {
      addPair(columns);
    }
    String system =
        columns.system() == null ? "" : content(cell(columns.system()), columns.system());
    if (!system.isBlank()
        && messages.stream().noneMatch(message -> message.role() == Role.SYSTEM)) {
      messages.add(0, Turn.of(Role.SYSTEM, system, columns.system()));
    }
    ofMessages.forEach(remarks::add);
    for (String key : row.keySet()) {
      if (!read.contains(key)) {
        heed(key, remarks);
      }
    }
  }

  /** Looks at a column beside the conversation. */
  private void heed(String column, RowRemarks remarks) throws BadTextException {
    // Parquet has a struct's fields as columns, such as image.bytes.
    String key = column.strip().toLowerCase(Locale.ROOT).replaceFirst("\\.(bytes|path|url)$", "");
    JsonNode value = cell(column);
    String word = value.asText().strip();
    boolean isSetting = key.equals("thinking") && value.has("type"); // of Anthropic's requests
    if (isSetting || (TOOL_COLUMNS.contains(key) && !tools.isEmpty())) {
      return;
    } else if (UNSUPPORTED.contains(key) || MEDIA.contains(key)) {
      if (!value.isEmpty()) {
        throw new BadTextException(
            key
                + " is not supported: "
                + (MEDIA.contains(key)
                    ? TurnReader.ONLY_TEXT
                    : "write it into the messages, or remove it"));
      } else if (!word.isEmpty() && !word.equals("[]")) {
        remarks.add(
            column
                + " is not read, so the answers are learned without it: take away the rows that need it");
      }
    } else if (VERDICTS.contains(key)) {
      if (TurnReader.isFalse(value)) {
        messages.replaceAll(message -> message.learnedIf(false));
      }
      remarkOn(column, value).ifPresent(remarks::add);
    }
  }

  private static Optional<String> remarkOn(String verdict, JsonNode value) {
    String word = value.asText().strip();
    if (TurnReader.isFalse(value)) {
      return Optional.of(
          verdict
              + " is false, so their answers are not learned. If it does not mark bad answers, rename it");
    }
    // These may as well be classes that the answers name.
    return word.matches("(?i)0(\\.0)?|-1|no|bad|rejected")
        ? Optional.of(
            "%s is %s, but their answers are learned: if they are bad ones, write false there"
                .formatted(verdict, word))
        : Optional.empty();
  }

  /** The chosen answer is a text, a message, some messages, or the whole conversation. */
  private void addPreferred(ChatColumns columns, String rejected) throws BadTextException {
    String column = columns.completion();
    JsonNode chosen = listIfAny(cell(column));
    if (!TurnReader.isOne(chosen) && chosen.valueStream().noneMatch(TurnReader::isOne)) {
      if (ChatColumnNames.lacksPrompt(columns)) {
        addAfterSharedBeginning(content(chosen, column), content(cell(rejected), rejected));
      } else if (!addFinishedConversation(columns)) {
        addPair(columns);
      }
      return;
    }
    List<Turn> ending =
        turnsOf(
            chosen.isArray() ? chosen : Json.MAPPER.createArrayNode().add(chosen), column, true);
    int answer = ending.stream().map(Turn::role).toList().lastIndexOf(Role.USER) + 1;
    if (!ChatColumnNames.lacksPrompt(columns)) {
      addPrompt(columns, false);
    }
    if (answer > 0) {
      boolean hasSystem = ending.get(0).role() == Role.SYSTEM;
      messages.removeIf(message -> hasSystem || message.role() != Role.SYSTEM);
    }
    for (int i = 0; i < ending.size(); i++) {
      messages.add(ending.get(i).learnedIf(i >= answer));
    }
  }

  /** Returns false, and adds nothing, unless the row's messages end with an answer already. */
  private boolean addFinishedConversation(ChatColumns columns) throws BadTextException {
    String column = columns.prompt().get(0);
    if (!ChatColumnNames.LISTS.contains(column)) {
      return false;
    }
    addList(column, true);
    if (messages.isEmpty() || messages.get(messages.size() - 1).role() != Role.ASSISTANT) {
      messages.clear();
    }
    return !messages.isEmpty();
  }

  private void addAfterSharedBeginning(String chosen, String rejected) throws BadTextException {
    int end = Arrays.mismatch(chosen.toCharArray(), rejected.toCharArray());
    end = end < 0 ? chosen.length() : end;
    while (end > 0 && end < chosen.length() && !Character.isWhitespace(chosen.charAt(end))) {
      end--; // both answers may begin with the same letters
    }
    if (chosen.substring(0, end).isBlank()) {
      throw new BadTextException(
          "the row has no prompt, and its two answers do not begin with one: add a column prompt");
    }
    messages.add(Turn.of(Role.USER, chosen.substring(0, end).strip(), "chosen"));
    messages.add(Turn.of(Role.ASSISTANT, chosen.substring(end).strip(), "chosen"));
  }

  /** A cell of a table holds messages as JSON. */
  private static JsonNode listIfAny(JsonNode cell) {
    JsonNode parsed = cell.isTextual() ? parsed(cell.asText()) : cell;
    return parsed.isArray() && TurnReader.isOne(parsed.path(0)) ? parsed : cell;
  }

  /** The answers in a prompt are learned only if it is a logged request. */
  private void addPrompt(ChatColumns columns, boolean learned) throws BadTextException {
    String column = columns.prompt().get(0);
    JsonNode first = cell(column);
    if (isRequest(columns)) {
      addRequest(Exchanges.body(first), column, learned);
    } else if (columns.prompt().size() == 1
        && (first.isArray()
            || ((learned || ChatColumnNames.LISTS.contains(column))
                && listIfAny(first).isArray()))) {
      addList(column, learned);
    } else {
      List<String> parts = new ArrayList<>();
      for (String name : columns.prompt()) {
        parts.add(content(cell(name), name));
      }
      parts.removeIf(String::isBlank);
      if (!parts.isEmpty()) {
        messages.add(Turn.of(Role.USER, String.join("\n\n", parts), column));
      }
    }
  }

  private boolean isRequest(ChatColumns columns) throws BadTextException {
    String column = columns.prompt().get(0);
    JsonNode first = cell(column);
    return columns.prompt().size() == 1
        && (first.isObject() || column.equals(ChatColumnNames.REQUEST))
        && Exchanges.isRequest(Exchanges.body(first));
  }

  private void addRequest(JsonNode request, String column, boolean learned) {
    JsonNode offered = Exchanges.part(request, TOOL_COLUMNS.toArray(String[]::new));
    tools = offered.isNull() ? tools : Tool.listOf(json(offered));
    String system = content(Exchanges.part(request, "system", "instructions"), column);
    if (!system.isBlank()) {
      messages.add(Turn.of(Role.SYSTEM, system, column));
    }
    JsonNode list = Exchanges.part(request, "messages", "input");
    messages.addAll(
        list.isArray()
            ? turnsOf(list, column, learned)
            : List.of(Turn.of(Role.USER, content(list, column), column)));
  }

  private void addPair(ChatColumns columns) throws BadTextException {
    String column = columns.completion();
    JsonNode answer = cell(column);
    JsonNode json = tools.isEmpty() && !column.equals("output") ? answer : json(answer);
    boolean hasItems = json.path(0).has("type") && TurnReader.isOne(json.path(0));
    isLogged = hasItems || isRequest(columns);
    addPrompt(columns, isLogged);
    boolean followsMessages = answer.isArray() && cell(columns.prompt().get(0)).isArray();
    if (hasItems) {
      messages.addAll(turnsOf(json, column, true));
    } else if (isLogged && (column.equals(ChatColumnNames.RESPONSE) || answer.isObject())) {
      addResponse(column);
    } else if (TurnReader.isOne(answer)) {
      messages.addAll(turnsOf(Json.MAPPER.createArrayNode().add(answer), column, true));
    } else if (!tools.isEmpty() && areCalls(json)) {
      JsonNode calls =
          Json.MAPPER
              .createObjectNode()
              .put("role", "assistant")
              .putNull("content")
              .set("tool_calls", json);
      messages.addAll(TurnReader.read(calls, column, _ -> {}));
    } else if (answer.isContainerNode()
        && !followsMessages
        && !TurnReader.isOne(answer)
        && answer.valueStream().noneMatch(TurnReader::isOne)) {
      messages.add(Turn.of(Role.ASSISTANT, TurnReader.asJson(answer), column));
    } else if (answer.isArray()) {
      addList(column, true);
    } else {
      messages.add(Turn.of(Role.ASSISTANT, content(answer, column), column));
    }
  }

  private void addResponse(String column) throws BadTextException {
    boolean failed =
        Stream.of("status", "status_code")
            .map(key -> JsonRows.value(row, key))
            .anyMatch(status -> status != null && status.cell().matches("[45]\\d\\d"));
    JsonNode response = Exchanges.body(cell(column));
    List<Turn> answer =
        (failed || TurnReader.isEmpty(cell(column)) || Exchanges.isUnfinished(response))
            ? List.of()
            : turnsOf(Exchanges.answer(response), column, true);
    if (answer.isEmpty()) {
      ofMessages.add("the response has failed or was cut off, so it is not learned");
    }
    messages.addAll(answer);
  }

  /** xLAM's answer is a list of calls, which is empty if no tool fits. */
  private static boolean areCalls(JsonNode answer) {
    return answer.isArray()
        && answer.valueStream().allMatch(call -> call.has("name") && call.has("arguments"));
  }

  /** Tables and ShareGPT hold JSON in strings. */
  private static JsonNode json(JsonNode value) {
    return value.isTextual() ? ToolCall.parsed(value.asText()) : value;
  }

  /** A column of that name may as well hold a hammer, or a list of words. */
  private void readTools(String column) throws BadTextException {
    JsonNode value = cell(column);
    JsonNode list = json(value);
    if (list.path(0).isObject() || value.asText().strip().startsWith("[{")) {
      tools = Tool.listOf(list);
    }
  }

  private JsonNode cell(String name) throws BadTextException {
    JsonRows.Value value = JsonRows.value(row, name);
    if (value == null) {
      throw new BadTextException("the object has no key " + name + ", which data.chat names");
    }
    boolean missing =
        value.kind() == JsonToken.VALUE_NULL
            || (value.kind().isNumeric() && "NaN".equals(value.text()));
    return value.kind().isScalarValue()
        ? TextNode.valueOf(missing ? "" : value.text())
        : value.tree();
  }

  private void addList(String column, boolean learned) throws BadTextException {
    JsonNode list = cell(column);
    if (list.isTextual()) {
      list = parsed(list.asText());
    }
    if (!list.isArray() && !list.isMissingNode()) {
      throw new BadTextException(
          column + " must be a JSON list such as [{\"role\": \"user\", \"content\": \"Hello\"}]");
    }
    messages.addAll(turnsOf(list, column, learned));
  }

  private List<Turn> turnsOf(JsonNode list, String column, boolean learned) {
    List<Turn> read = new ArrayList<>();
    for (int i = 0; i < list.size(); i++) {
      JsonNode entry = list.get(i);
      List<String> unread = new ArrayList<>();
      for (Turn turn :
          TurnReader.read(
              entry, "message " + (i + 1) + " of " + column, at -> unread.add(at.key()))) {
        read.add(turn.learnedIf(learned));
        if (turn.role() == Role.ASSISTANT && learned && entry.path("weight").asInt(1) == 1) {
          VERDICTS.stream()
              .filter(entry::has)
              .sorted()
              .flatMap(key -> remarkOn("a message's " + key, entry.path(key)).stream())
              .forEach(ofMessages::add);
        }
      }
      if (!unread.isEmpty()) { // another tool may mark a bad answer by any key
        ofMessages.add(
            "a message has keys that are not read: %s. To keep an answer from being learned, give it weight: 0"
                .formatted(DataErrors.shown(unread)));
      }
    }
    return read;
  }

  /** A cell of a table holds its list as JSON. */
  private static JsonNode parsed(String cell) {
    JsonNode json = ToolCall.parsed(cell);
    return json.isMissingNode() && !cell.isBlank() ? TextNode.valueOf(cell) : json;
  }

  private static String content(JsonNode value, String column) {
    return TurnReader.text(value, new Place(column, ""), false);
  }
}
