package io.tributary.cli.serve;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.Json;
import io.tributary.training.chat.ToolCall;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** One JSON object of a request. It remembers what was read, so that no key is passed over. */
final class Fields {
  private final JsonNode object;
  private final String prefix;
  private final Set<String> read = new HashSet<>();

  /** The path is the object's name in messages; empty for the whole body. */
  Fields(JsonNode object, String path) {
    if (!object.isObject()) {
      throw ApiException.invalid(path.isEmpty() ? "the body" : path, "must be a JSON object");
    }
    this.object = object;
    this.prefix = path.isEmpty() ? "" : path + ".";
  }

  String path(String key) {
    return prefix + key;
  }

  JsonNode json() {
    return object;
  }

  /** A null counts as a key that is left out. */
  Optional<JsonNode> any(String key) {
    read.add(key);
    return Optional.of(object.path(key)).filter(value -> !value.isNull() && !value.isMissingNode());
  }

  private Optional<JsonNode> typed(String key, Predicate<JsonNode> fits, String type) {
    Optional<JsonNode> value = any(key);
    if (value.isPresent() && !fits.test(value.get())) {
      throw ApiException.invalid(
          path(key),
          "is %s but must be %s".formatted(OneLine.of(value.get().toString(), 60), type));
    }
    return value;
  }

  Optional<String> text(String key) {
    return typed(key, JsonNode::isTextual, "a string").map(JsonNode::asText);
  }

  Optional<String> oneOf(String key, List<String> words) {
    return typed(key, value -> words.contains(value.asText()), "one of " + String.join(", ", words))
        .map(JsonNode::asText);
  }

  Optional<Boolean> flag(String key) {
    return typed(key, JsonNode::isBoolean, "true or false").map(JsonNode::asBoolean);
  }

  Optional<Double> number(String key, int min, int max) {
    return typed(
            key,
            value -> value.isNumber() && value.asDouble() >= min && value.asDouble() <= max,
            "a number from %d to %d".formatted(min, max))
        .map(JsonNode::asDouble);
  }

  Optional<Long> integer(String key, long min, long max) {
    return typed(
            key,
            value ->
                value.canConvertToExactIntegral()
                    && value.canConvertToLong()
                    && value.asLong() >= min
                    && value.asLong() <= max,
            "an integer from %d to %d".formatted(min, max))
        .map(JsonNode::asLong);
  }

  Optional<Integer> count(String key, int min, int max) {
    return integer(key, min, max).map(Long::intValue);
  }

  /** Reads a string, or a list of them. */
  Optional<List<String>> texts(String key) {
    return typed(
            key,
            value ->
                value.isTextual()
                    || (value.isArray() && value.valueStream().allMatch(JsonNode::isTextual)),
            "a string or a list of strings")
        .map(value ->
            value.isArray()
                ? value.valueStream().map(JsonNode::asText).toList()
                : List.of(value.asText()));
  }

  Optional<Fields> object(String key) {
    return any(key).map(value -> new Fields(value, path(key)));
  }

  Fields objectOrEmpty(String key) {
    return new Fields(any(key).orElseGet(Json.MAPPER::createObjectNode), path(key));
  }

  /** Chat completions put an object's details below its type, and the Responses API beside it. */
  Fields details(String type) {
    allowOnly("type", '"' + type + '"');
    return object(type).orElse(this);
  }

  /** None if the key is left out. */
  List<Fields> objects(String key) {
    JsonNode list = typed(key, JsonNode::isArray, "a list").orElseGet(Json.MAPPER::createArrayNode);
    return IntStream.range(0, list.size())
        .mapToObj(i -> new Fields(list.get(i), path(key) + "[" + i + "]"))
        .toList();
  }

  <T> T required(String key, BiFunction<Fields, String, Optional<T>> reader) {
    return reader
        .apply(this, key)
        .orElseThrow(() ->
            new ApiException(
                400, path(key), "missing_required_parameter", path(key) + " is missing: add it"));
  }

  /** Refuses a key unless it has the value that changes nothing, written as JSON. */
  void allowOnly(String key, String neutral) {
    JsonNode expected = ToolCall.parsed(neutral);
    if (any(key)
        .filter(value ->
            (value.isNumber() && expected.isNumber())
                ? value.asDouble() != expected.asDouble()
                : !value.equals(expected))
        .isPresent()) {
      throw new ApiException(
          400,
          path(key),
          "unsupported_value",
          "%s is supported only as %s, but is %s"
              .formatted(path(key), neutral, OneLine.of(object.get(key).toString(), 60)));
    }
  }

  /** Refuses the keys that were not read, except those that change no answer. */
  void refuseOthers(String... harmless) {
    read.addAll(List.of(harmless));
    object.forEachEntry((key, value) -> {
      if (!read.contains(key)
          && !value.isNull()
          && !(value.isContainerNode() && value.isEmpty() && !prefix.isEmpty())) {
        throw ApiException.unsupported(path(key), "leave it out");
      }
    });
  }

  /** Adds the keys that were not read to the note of a row's answer. */
  ObjectNode noteOthers(ObjectNode answer) {
    List<String> others =
        object.propertyStream().map(Map.Entry::getKey).filter(key -> !read.contains(key)).toList();
    String note = answer.path("note").asText();
    return others.isEmpty()
        ? answer
        : answer.put(
            "note",
            (note.isEmpty() ? "" : note + "; ")
                + "the model has not read "
                + OneLine.of(String.join(", ", others), 200));
  }

  /** Names the key in the error of the Java call that takes its value. */
  <T> T checked(String key, Supplier<T> change) {
    try {
      return change.get();
    } catch (UserErrorException e) {
      throw ApiException.invalid(path(key), "cannot be used: " + e.getMessage());
    }
  }
}
