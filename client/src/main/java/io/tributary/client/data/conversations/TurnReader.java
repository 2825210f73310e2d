package io.tributary.client.data.conversations;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.tributary.client.data.conversations.Turn.Call;
import io.tributary.client.data.conversations.Turn.Place;
import io.tributary.common.config.OneLine;
import io.tributary.common.store.Json;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.chat.ToolCall;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads one message or item of a row or a request, in any format of docs/reference/tools.md. The
 * formats have different keys, so none needs to be detected, and they may be mixed.
 */
public final class TurnReader {
  /** Keys of a row or a message that are false where an answer must not be learned. */
  static final List<String> VERDICTS = List.of("label", "kto_tag", "loss", "train");

  /** What a model of texts cannot read. */
  static final List<String> MEDIA =
      List.of("image", "images", "image_url", "audio", "audios", "video", "videos");

  static final String ONLY_TEXT =
      "the model reads only text, so remove it if the answer does not need it, or else the whole conversation";

  /** ShareGPT's role of a message that holds calls in place of a text. */
  private static final String CALL_ROLE = "function_call";

  private static final Map<String, Role> ROLES =
      Stream.of(
              Map.entry(Role.SYSTEM, "system developer"),
              Map.entry(Role.USER, "user human"),
              Map.entry(Role.ASSISTANT, "assistant gpt model " + CALL_ROLE),
              Map.entry(Role.TOOL, "tool function observation ipython"))
          .flatMap(role ->
              Stream.of(role.getValue().split(" ")).map(name -> Map.entry(name, role.getKey())))
          .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue));

  private static final List<String> ITEMS =
      List.of("message", "reasoning", "function_call", "function_call_output");
  private static final List<String> TEXTS = List.of("text", "input_text", "output_text");
  private static final List<String> CALLS = List.of("tool_calls", "function_call");
  private static final List<String> THOUGHTS =
      List.of("reasoning_content", "reasoning", "thinking");
  private static final List<String> WEIGHTS = List.of("weight", "loss_weight");

  /** Keys of a message or a part that are read, or that only say where it was stored. */
  private static final Set<String> KNOWN =
      Stream.of(
              CALLS,
              THOUGHTS,
              WEIGHTS,
              VERDICTS,
              List.of(
                  "role name from content value text refusal tool_call_id type id status cache_control annotations parsed logprobs citations"
                      .split(" ")))
          .flatMap(List::stream)
          .collect(Collectors.toUnmodifiableSet());

  private final JsonNode entry;
  private final Place place;
  private final Consumer<Place> unread;
  private final List<Turn> turns = new ArrayList<>();
  private final List<Call> calls = new ArrayList<>();
  private final StringBuilder reasoning = new StringBuilder();
  private final StringBuilder text = new StringBuilder();

  private TurnReader(JsonNode entry, Place place, Consumer<Place> unread) {
    this.entry = entry;
    this.place = place;
    this.unread = unread;
  }

  /**
   * Returns an entry's turns: one, but for a user's message that holds results.
   *
   * @param name of the entry, for errors
   * @param unread is told each key with a value that is passed over
   * @throws Turn.UnplacedException for whatever no conversation has a place for
   */
  public static List<Turn> read(JsonNode entry, String name, Consumer<Place> unread) {
    TurnReader reader = new TurnReader(entry, new Place(name, ""), unread);
    reader.readEntry();
    return reader.turns;
  }

  /** Tells a message from other JSON, such as an answer that is an object. */
  static boolean isOne(JsonNode node) {
    return (node.has("role") && node.has("content"))
        || (ITEMS.contains(node.path("type").asText())
            && (node.has("call_id") || node.has("summary")))
        || Stream.of("role", "from")
            .anyMatch(key ->
                ROLES.containsKey(node.path(key).asText().strip().toLowerCase(Locale.ROOT))
                    && (node.size() == 1
                        || node.has("value")
                        || node.has("content")
                        || node.has("tool_calls")));
  }

  private void readEntry() {
    boolean isMessage = entry.hasNonNull("role") || entry.hasNonNull("from");
    switch (isMessage ? "message" : entry.path("type").asText("message")) {
      case "message" -> readMessage();
      case "reasoning" -> { // a summary is not what the model wrote
        reasoning.append(text(entry.path("content"), place.at("content"), true));
        addTurn(Role.ASSISTANT, true, true);
      }
      case "function_call" -> {
        addCall(entry, "call_id", place.at("arguments"));
        addTurn(Role.ASSISTANT, true, true);
      }
      case "function_call_output" -> addResult(entry, "output", "call_id");
      default ->
          throw place
              .at("type")
              .error(
                  "is %s but must be one of %s: remove it, or else the whole conversation"
                      .formatted(shown(entry, "type"), String.join(", ", ITEMS)));
    }
  }

  private void readMessage() {
    String roleKey = entry.has("from") && !entry.hasNonNull("role") ? "from" : "role";
    String contentKey = entry.has("value") && !entry.hasNonNull("content") ? "value" : "content";
    String name = entry.path(roleKey).asText("").strip().toLowerCase(Locale.ROOT);
    Role role = ROLES.get(name);
    if (role == null) {
      throw name.isEmpty()
          ? place.error("has no role: it must be system, user, assistant or tool")
          : place
              .at(roleKey)
              .error(
                  "is %s but must be system, user, assistant or tool"
                      .formatted(shown(entry, roleKey)));
    }
    requireKnownKeys(role);
    JsonNode content = entry.path(contentKey);
    if (role == Role.TOOL
        && content.path(0).path("type").asText().equals("text")
        && content.path(0).has("value")) {
      // LlamaFactory has a part for each result.
      content.forEach(
          part -> turns.add(Turn.result(textOfPart(part, place.at(contentKey)), "", place)));
      return;
    } else if (role == Role.TOOL) {
      addResult(entry, contentKey, "tool_call_id");
      return;
    }
    for (String key : THOUGHTS) { // gateways repeat one thought under several keys
      if (reasoning.isEmpty()) {
        reasoning.append(text(entry.path(key), place.at(key), true));
      }
    }
    CALLS.stream()
        .filter(key -> !isEmpty(entry.path(key)))
        .forEach(key -> addCalls(entry.get(key), key));
    if (name.equals(CALL_ROLE)) {
      addCalls(content, contentKey);
    } else if (content.isArray()) {
      content.forEach(part -> readPart(part, role, place.at(contentKey)));
    } else if (role == Role.ASSISTANT
        && content.isObject()
        && !content.has("text")
        && !content.has("parts")) {
      text.append(checked(place.at(contentKey), () -> asJson(content)));
    } else {
      boolean mayLack = !calls.isEmpty() || !reasoning.isEmpty() || entry.hasNonNull("refusal");
      text.append(text(content, place.at(contentKey), mayLack));
    }
    text.append(text(entry.path("refusal"), place.at("refusal"), true));
    if (turns.isEmpty() || !text.isEmpty()) {
      addTurn(role, isLearned(), entry.hasNonNull("type") || name.equals(CALL_ROLE));
    }
  }

  private void requireKnownKeys(Role role) {
    entry.forEachEntry((key, value) -> {
      if (isEmpty(value)) {
        return; // Parquet gives null for a key that is absent
      } else if (MEDIA.contains(key)) {
        throw place.at(key).error("is not supported: " + ONLY_TEXT);
      } else if (key.equals("tools") || key.equals("history")) {
        throw place.at(key).error("is not supported: move it out of the message");
      } else if (role != Role.ASSISTANT && (CALLS.contains(key) || THOUGHTS.contains(key))) {
        throw place.at(key).error("is not supported: only the assistant thinks and calls tools");
      } else if (!KNOWN.contains(key)) {
        unread.accept(place.at(key));
      }
    });
  }

  private boolean isLearned() {
    boolean learned = VERDICTS.stream().map(entry::path).noneMatch(TurnReader::isFalse);
    for (String key : WEIGHTS) {
      double weight = entry.hasNonNull(key) ? entry.get(key).asDouble(-1) : 1;
      if (weight != 0 && weight != 1) {
        throw place.at(key).error("must be 1, or 0 for an answer that is not learned");
      }
      learned &= weight == 1;
    }
    return learned;
  }

  /** Anthropic's blocks, and the parts of OpenAI and LlamaFactory. */
  private void readPart(JsonNode part, Role role, Place where) {
    String type = part.path("type").asText("text");
    switch (role + " " + type) {
      case "assistant tool_use" -> {
        ObjectNode call = Json.MAPPER.createObjectNode().put("id", part.path("id").asText(""));
        call.set("name", part.get("name"));
        call.set("arguments", part.get("input"));
        addCall(call, "id", where);
      }
      case "assistant tool_call" -> addCalls(part.path("value"), where.key());
      case "assistant thinking", "assistant reasoning" ->
          reasoning.append(text(firstOf(part, "thinking", "value", "text"), where, false));
      case "assistant redacted_thinking" -> {} // it is encrypted
      case "assistant refusal" -> text.append(text(part.path("refusal"), where, false));
      case "user tool_result" -> addResult(part, "content", "tool_use_id");
      default -> {
        text.append(textOfPart(part, where));
        part.forEachEntry((key, value) -> {
          if (!KNOWN.contains(key) && !isEmpty(value)) {
            unread.accept(place.at(key));
          }
        });
      }
    }
  }

  private static String textOfPart(JsonNode part, Place where) {
    String type = part.path("type").asText("text");
    if (!TEXTS.contains(type) && !type.equals("reasoning_text")) {
      throw where.error(
          "has a part of the type %s, which cannot stand there: %s"
              .formatted(shown(part, "type"), ONLY_TEXT));
    }
    JsonNode words = firstOf(part, "text", "value");
    return text(words.isContainerNode() ? Json.MAPPER.missingNode() : words, where, false);
  }

  /** Reads a string, or a list of parts. */
  static String text(JsonNode value, Place where, boolean mayLack) {
    if (value.isArray()) {
      return value.valueStream().map(part -> textOfPart(part, where)).collect(Collectors.joining());
    } else if (!(value.isTextual() || value.isNull() || value.isIntegralNumber())
        && !(mayLack && value.isMissingNode())) {
      throw where.error("is missing or no text: write a text in quotes");
    }
    return value.asText("");
  }

  private static JsonNode firstOf(JsonNode part, String... keys) {
    return Stream.of(keys)
        .filter(part::hasNonNull)
        .map(part::get)
        .findFirst()
        .orElse(Json.MAPPER.missingNode());
  }

  /** Reads one call or a list of them, which tables and ShareGPT hold in a string. */
  private void addCalls(JsonNode value, String key) {
    JsonNode stated = value.isTextual() ? ToolCall.parsed(value.asText()) : value;
    for (JsonNode call : stated.isArray() ? stated : List.of(stated)) {
      addCall(call, "id", place.at(key));
    }
  }

  private void addCall(JsonNode call, String idKey, Place where) {
    calls.add(new Call(call.path(idKey).asText(""), checked(where, () -> ToolCall.of(call))));
  }

  /** A result that is no text, nor parts of one, is written as JSON. */
  private void addResult(JsonNode holder, String key, String idKey) {
    JsonNode content = holder.path(key);
    String firstType = content.path(0).path("type").asText();
    boolean isText =
        content.isTextual()
            || content.isMissingNode()
            || TEXTS.contains(firstType)
            || List.of("image", "input_image", "image_url").contains(firstType);
    String result =
        isText
            ? text(content, place.at(key), idKey.equals("tool_use_id"))
            : checked(place.at(key), () -> ToolCall.written(content, "a result"));
    turns.add(Turn.result(result, holder.path(idKey).asText(""), place.at(idKey)));
  }

  private void addTurn(Role role, boolean learned, boolean isItem) {
    turns.add(
        new Turn(role, reasoning.toString(), text.toString(), calls, "", learned, isItem, place));
  }

  static <T> T checked(Place where, Supplier<T> reading) {
    try {
      return reading.get();
    } catch (IllegalArgumentException e) {
      throw where.error("cannot be used: " + e.getMessage());
    }
  }

  /** With the spaces of Python's json.dumps, which is the JSON that pretrained models know best. */
  static String asJson(JsonNode value) {
    ToolCall.requireShallow(value, "an answer");
    if (value.isObject()) {
      return value
          .propertyStream()
          .map(field -> TextNode.valueOf(field.getKey()) + ": " + asJson(field.getValue()))
          .collect(Collectors.joining(", ", "{", "}"));
    }
    return value.isArray()
        ? value.valueStream().map(TurnReader::asJson).toList().toString()
        : value.toString();
  }

  static boolean isFalse(JsonNode value) {
    return value.asText().strip().equalsIgnoreCase("false");
  }

  static boolean isEmpty(JsonNode value) {
    return value.isEmpty() && value.asText("").isBlank();
  }

  private static String shown(JsonNode object, String key) {
    return OneLine.of(object.path(key).asText(), 40);
  }
}
