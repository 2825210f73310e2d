package io.tributary.client.data.conversations;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.tributary.client.data.ChatColumns;
import io.tributary.client.data.cells.Vocabulary;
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
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the messages of one row, whatever shape it has. */
public final class ConversationRow {
  private static final Map<String, Role> ROLES =
      Stream.of(
              Map.entry(Role.SYSTEM, "system developer"),
              Map.entry(Role.USER, "user human"),
              Map.entry(Role.ASSISTANT, "assistant gpt model " + ToolFields.CALL_ROLE),
              Map.entry(Role.TOOL, "tool function observation ipython"))
          .flatMap(role ->
              Stream.of(role.getValue().split(" ")).map(name -> Map.entry(name, role.getKey())))
          .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue));

  /** Keys that change what a conversation means, so that it must not be read without them. */
  static final List<String> UNSUPPORTED =
      List.of("tools", "tool_calls", "function_call", "reasoning_content", "thinking", "history");

  /** The same for what a model of texts cannot read. */
  static final List<String> MEDIA =
      List.of("image", "images", "image_url", "audio", "audios", "video", "videos");

  /** Keys of a row or a message that are false where an answer must not be learned. */
  private static final List<String> VERDICTS = List.of("label", "kto_tag", "loss", "train");

  private final Map<String, JsonRows.Value> row;
  private final List<Message> messages = new ArrayList<>();
  private List<Tool> tools = List.of();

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
        ChatColumnNames.among(stated, row.keySet())
            .orElseThrow(() -> new BadTextException("the row " + hasNone(row.keySet())));
    List<Message> messages = messages(row, columns, remarks);
    if (stated.prompt() == null
        && columns.prompt() != null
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
    return messages;
  }

  public static List<Message> messages(
      Map<String, JsonRows.Value> row, ChatColumns columns, RowRemarks remarks)
      throws BadTextException {
    ConversationRow read = new ConversationRow(row);
    try {
      read.addAll(columns, remarks);
    } catch (IllegalArgumentException e) {
      throw new BadTextException(String.valueOf(e.getMessage()));
    }
    return Message.withTools(read.messages, read.tools);
  }

  /** Leaves out the columns that {@link #heed} remarks on. */
  static List<String> unread(Collection<String> names, ChatColumns columns, List<String> beside) {
    return UnreadColumns.among(
        names,
        Stream.of(
                ChatColumnNames.names(columns),
                ChatColumnNames.rejected(columns, names).stream().toList(),
                beside,
                ToolFields.COLUMNS,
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
    Optional<String> rejected = ChatColumnNames.rejected(columns, row.keySet());
    if (columns.messages() != null) {
      addList(columns.messages(), true);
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
      messages.add(0, Message.of(Role.SYSTEM, system));
    }
    ofMessages.forEach(remarks::add);
    Vocabulary read = Vocabulary.ofNames(ChatColumnNames.names(columns));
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
    if (ToolFields.COLUMNS.contains(key) && ToolFields.areTools(key, value)) {
      tools = ToolFields.tools(value);
    } else if (UNSUPPORTED.contains(key) || MEDIA.contains(key)) {
      if (value.isContainerNode()) {
        requireEmpty(key, value);
      } else if (!word.isEmpty() && !word.equals("[]")) {
        remarks.add(
            column
                + " is not read, so the answers are learned without it: take away the rows that need it");
      }
    } else if (VERDICTS.contains(key)) {
      if (isFalse(value)) {
        messages.replaceAll(message -> message.learnedIf(false));
      }
      remarkOn(column, value).ifPresent(remarks::add);
    }
  }

  private static Optional<String> remarkOn(String verdict, JsonNode value) {
    String word = value.asText().strip();
    if (isFalse(value)) {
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

  private static boolean isFalse(JsonNode value) {
    return value.asText().strip().equalsIgnoreCase("false");
  }

  /** The chosen answer is a text, a message, some messages, or the whole conversation. */
  private void addPreferred(ChatColumns columns, String rejected) throws BadTextException {
    String column = columns.completion();
    JsonNode chosen = listIfAny(cell(column));
    if (!isMessage(chosen) && chosen.valueStream().noneMatch(ConversationRow::isMessage)) {
      if (ChatColumnNames.lacksPrompt(columns)) {
        addAfterSharedBeginning(content(chosen, column), content(cell(rejected), rejected));
      } else if (!addFinishedConversation(columns)) {
        addPair(columns);
      }
      return;
    }
    List<Message> ending =
        messagesOf(
            chosen.isArray() ? chosen : Json.MAPPER.createArrayNode().add(chosen), column, true);
    int answer = ending.stream().map(Message::role).toList().lastIndexOf(Role.USER) + 1;
    if (!ChatColumnNames.lacksPrompt(columns)) {
      addPrompt(columns);
    }
    if (answer > 0) {
      boolean hasSystem = ending.get(0).role() == Role.SYSTEM;
      messages.removeIf(message -> hasSystem || message.role() != Role.SYSTEM);
    }
    for (int i = 0; i < ending.size(); i++) {
      Message message = ending.get(i);
      messages.add(message.learnedIf(i >= answer));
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
    messages.add(Message.of(Role.USER, chosen.substring(0, end).strip()));
    messages.add(Message.of(Role.ASSISTANT, chosen.substring(end).strip()));
  }

  /** A cell of a table holds messages as JSON. */
  private static JsonNode listIfAny(JsonNode cell) {
    JsonNode parsed = cell.isTextual() ? parsed(cell.asText()) : cell;
    return parsed.isArray() && isMessage(parsed.path(0)) ? parsed : cell;
  }

  private void addPrompt(ChatColumns columns) throws BadTextException {
    String column = columns.prompt().get(0);
    JsonNode first = cell(column);
    if (columns.prompt().size() == 1 && first.path("messages").isArray()) { // OpenAI's preferences
      tools = first.hasNonNull("tools") ? ToolFields.tools(first.get("tools")) : tools;
      messages.addAll(messagesOf(first.get("messages"), column, false));
    } else if (columns.prompt().size() == 1
        && (first.isArray()
            || (ChatColumnNames.LISTS.contains(column) && listIfAny(first).isArray()))) {
      addList(column, false);
    } else {
      List<String> parts = new ArrayList<>();
      for (String name : columns.prompt()) {
        parts.add(content(cell(name), name));
      }
      parts.removeIf(String::isBlank);
      if (!parts.isEmpty()) {
        messages.add(Message.of(Role.USER, String.join("\n\n", parts)));
      }
    }
  }

  private void addPair(ChatColumns columns) throws BadTextException {
    addPrompt(columns);
    JsonNode answer = cell(columns.completion());
    boolean followsMessages = answer.isArray() && cell(columns.prompt().get(0)).isArray();
    if (answer.isContainerNode()
        && !followsMessages
        && !isMessage(answer)
        && answer.valueStream().noneMatch(ConversationRow::isMessage)) {
      messages.add(Message.of(Role.ASSISTANT, asJson(answer)));
    } else if (answer.isArray()) {
      addList(columns.completion(), true);
    } else {
      messages.add(Message.of(Role.ASSISTANT, content(answer, columns.completion())));
    }
  }

  private static boolean isMessage(JsonNode node) {
    return (node.has("role") && node.has("content"))
        || Stream.of("role", "from")
            .anyMatch(key ->
                ROLES.containsKey(node.path(key).asText().strip().toLowerCase(Locale.ROOT))
                    && (node.size() == 1
                        || node.has("value")
                        || node.has("content")
                        || node.has("tool_calls")));
  }

  /** With the spaces of Python's json.dumps, which is the JSON that pretrained models know best. */
  private static String asJson(JsonNode value) {
    if (value.isObject()) {
      return value
          .propertyStream()
          .map(field -> TextNode.valueOf(field.getKey()) + ": " + asJson(field.getValue()))
          .collect(Collectors.joining(", ", "{", "}"));
    }
    return value.isArray()
        ? value.valueStream().map(ConversationRow::asJson).toList().toString()
        : value.toString();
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
    messages.addAll(messagesOf(list, column, learned));
  }

  private List<Message> messagesOf(JsonNode list, String column, boolean learned)
      throws BadTextException {
    List<Message> read = new ArrayList<>();
    for (int i = 0; i < list.size(); i++) {
      read.add(message(list.get(i), "message " + (i + 1) + " of " + column, learned));
    }
    return read;
  }

  /** A cell of a table holds its list as JSON. */
  private static JsonNode parsed(String cell) {
    try {
      return Json.MAPPER
          .reader()
          .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .readTree(cell);
    } catch (JsonProcessingException e) {
      return TextNode.valueOf(cell);
    }
  }

  private Message message(JsonNode message, String where, boolean learned) throws BadTextException {
    String roleKey = message.has("role") ? "role" : "from";
    String contentKey = message.has("content") ? "content" : "value";
    String name = message.path(roleKey).asText();
    Role role = ROLES.get(name.strip().toLowerCase(Locale.ROOT));
    if (role == null) {
      throw new BadTextException(
          "%s has %s: it must be system, user, assistant or tool"
              .formatted(
                  where,
                  name.isEmpty() ? "no role" : "the role " + DataErrors.shown(List.of(name))));
    }
    for (String key : UNSUPPORTED) {
      if (role != Role.ASSISTANT || !ToolFields.CALL_KEYS.contains(key)) {
        requireEmpty(key, message.path(key));
      }
    }
    for (String key : MEDIA) {
      requireEmpty(key, message.path(key));
    }
    double weight = message.hasNonNull("weight") ? message.get("weight").asDouble(-1) : 1;
    if (weight != 0 && weight != 1) {
      throw new BadTextException(
          "the weight of " + where + " must be 1, or 0 for an answer that is not learned");
    }
    if (role == Role.ASSISTANT && learned && weight == 1) {
      VERDICTS.stream()
          .sorted()
          .flatMap(key -> remarkOn("a message's " + key, message.path(key)).stream())
          .forEach(ofMessages::add);
    }
    nameUnread(
        message,
        key ->
            VERDICTS.contains(key)
                || List.of(roleKey, contentKey, "weight").contains(key)
                || (role == Role.TOOL ? ToolFields.RESULT_KEYS : ToolFields.CALL_KEYS)
                    .contains(key));
    JsonNode content = message.path(contentKey);
    List<ToolCall> calls = ToolFields.calls(message);
    if (name.strip().equalsIgnoreCase(ToolFields.CALL_ROLE)) {
      calls = ToolFields.callsIn(content);
      content = TextNode.valueOf("");
    } else if (!calls.isEmpty() && content.isMissingNode()) {
      content = TextNode.valueOf("");
    } else if (role == Role.TOOL) {
      content = ToolFields.result(content);
    }
    // Some formats wrap a message's text in an object.
    if (role == Role.ASSISTANT
        && content.isObject()
        && !content.has("text")
        && !content.has("parts")) {
      content = TextNode.valueOf(asJson(content));
    }
    for (JsonNode part : content) {
      nameUnread(part, List.of("type", "text")::contains);
    }
    return new Message(
        role,
        content(content, "the content of " + where),
        learned
            && weight == 1
            && VERDICTS.stream().map(message::path).noneMatch(ConversationRow::isFalse),
        calls,
        List.of());
  }

  /** Another tool may mark a bad answer by any key. Parquet gives null for one that is absent. */
  private void nameUnread(JsonNode object, Predicate<String> isRead) {
    List<String> unread =
        object
            .propertyStream()
            .filter(entry -> !isRead.test(entry.getKey()) && !isEmpty(entry.getValue()))
            .map(Map.Entry::getKey)
            .toList();
    if (!unread.isEmpty()) {
      ofMessages.add(
          "a message has keys that are not read: %s. To keep an answer from being learned, give it weight: 0"
              .formatted(DataErrors.shown(unread)));
    }
  }

  private static boolean isEmpty(JsonNode value) {
    return value.isEmpty() && value.asText("").isEmpty();
  }

  private static void requireEmpty(String key, JsonNode value) throws BadTextException {
    if (!isEmpty(value)) {
      throw new BadTextException(
          key
              + " is not supported: "
              + (MEDIA.contains(key)
                  ? "the model reads only text, so take this row away, or remove the key if the answer does not need it"
                  : "write it into the content of the messages, or remove it"));
    }
  }

  private static String content(JsonNode value, String where) throws BadTextException {
    boolean parts =
        value.isArray() && value.valueStream().allMatch(part -> part.path("text").isTextual());
    if (!parts && !value.isTextual() && !value.isNull() && !value.isIntegralNumber()) {
      throw new BadTextException(where + " is missing or no text: write a text in quotes");
    }
    String text =
        parts
            ? value
                .valueStream()
                .map(part -> part.get("text").asText())
                .collect(Collectors.joining())
            : value.asText("");
    if (text.indexOf('\0') >= 0) {
      throw new BadTextException(
          where + " holds a NUL character: state data.encoding, or mend the row");
    }
    return text;
  }
}
