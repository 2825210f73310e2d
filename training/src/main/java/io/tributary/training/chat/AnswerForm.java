package io.tributary.training.chat;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.store.Json;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.grammar.FreeText;
import io.tributary.training.grammar.Grammar;
import io.tributary.training.grammar.JsonSchema;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** What an answer may look like, given its tools and its schema, and how its calls are found. */
@NullMarked
final class AnswerForm {
  /** How a call begins in a format that has no mark for it. */
  private static final String BARE_CALL = "{\"name\"";

  private final ChatFormat.Tools format;
  private final String opening;
  private final String closing;

  AnswerForm(ChatFormat.Tools format) {
    this.format = format;
    this.opening = format.calls().before().strip();
    this.closing = format.calls().after().strip();
  }

  /** Lets a model that thinks write its think block first. */
  static Grammar afterThought(Grammar answer, boolean thinks) {
    return thinks
        ? Grammar.anyOf(List.of(answer, FreeText.until(ChatText.THINK_END, () -> answer)))
        : answer;
  }

  /** Allows any text in which each call fits its tool; with a schema, calls or that JSON. */
  Grammar grammar(JsonSchema call, AnswerRules rules) {
    boolean single = rules.singleCall() || format.calls().between() == null;
    if (rules.requiresCall()) {
      return onlyCalls(call, single);
    }
    return rules
        .schema()
        .map(own -> Grammar.anyOf(List.of(own.before(Grammar.END), onlyCalls(call, single))))
        .orElseGet(() -> textWithCalls(call, single));
  }

  JsonSchema schemaOfCalls(List<Tool> tools) {
    Map<String, JsonSchema> schemas = new LinkedHashMap<>();
    for (Tool tool : tools) {
      try {
        schemas.put(tool.name(), tool.arguments());
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException(
            "in the tool " + OneLine.of(tool.name()) + ", " + e.getMessage(), e);
      }
    }
    return JsonSchema.ofCalls(schemas, format.argumentsKey());
  }

  private Grammar onlyCalls(JsonSchema call, boolean single) {
    Grammar more = (read, rest) -> onlyCalls(call, false).read(read, rest);
    Grammar after = single ? Grammar.END : Grammar.anyOf(List.of(Grammar.END, more));
    return Grammar.spaces(Grammar.literal(opening, call.before(Grammar.literal(closing, after))));
  }

  /** What a call begins with. */
  String mark() {
    return opening.isEmpty() ? BARE_CALL : opening;
  }

  private Grammar textWithCalls(JsonSchema call, boolean single) {
    return FreeText.unless(
        mark(),
        () -> {
          Grammar one =
              call.before(
                  Grammar.literal(closing, single ? Grammar.END : textWithCalls(call, false)));
          return opening.isEmpty()
              ? Grammar.anyOf(one.after(BARE_CALL.getBytes(StandardCharsets.UTF_8)))
              : one;
        });
  }

  /** Splits an answer into its text and its calls. What is no whole call stays text. */
  Message parsed(String answer) {
    String mark = mark();
    StringBuilder text = new StringBuilder();
    List<ToolCall> calls = new ArrayList<>();
    int done = 0;
    int at = answer.indexOf(mark, Math.max(0, answer.indexOf(ChatText.THINK_END)));
    for (; at >= 0; at = answer.indexOf(mark, Math.max(done, at + 1))) {
      int start = at + opening.length();
      try (JsonParser parser = Json.MAPPER.createParser(answer.substring(start).toCharArray())) {
        JsonNode json =
            Json.MAPPER
                .reader()
                .without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                .readTree(parser);
        String rest = answer.substring(start + (int) parser.currentLocation().getCharOffset());
        if (json != null
            && json.has(format.argumentsKey())
            && rest.stripLeading().startsWith(closing)) {
          calls.add(ToolCall.of(json));
          text.append(answer, done, at);
          done = answer.length() - rest.stripLeading().length() + closing.length();
        }
      } catch (IOException | IllegalArgumentException noCall) {
        // It stays in the text.
      }
    }
    text.append(answer, done, answer.length());
    return new Message(
        Role.ASSISTANT, calls.isEmpty() ? answer : text.toString().strip(), true, calls, List.of());
  }
}
