package io.tributary.training.chat;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.store.Json;
import io.tributary.training.grammar.FreeText;
import io.tributary.training.grammar.Grammar;
import io.tributary.training.grammar.JsonSchema;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** How a model writes calls of its tools, and how they are found in its answer. */
@NullMarked
final class CallForm {
  /** How a call begins in a format that has no mark for it. */
  private static final String BARE_CALL = "{\"name\"";

  private final String opening;
  private final String closing;
  private final String mark;
  private final boolean single;
  private final JsonSchema call;

  CallForm(ChatFormat.Tools format, List<Tool> offered, AnswerRules rules) {
    opening = format.calls().before().strip();
    closing = format.calls().after().strip();
    mark = opening.isEmpty() ? BARE_CALL : opening;
    single = rules.singleCall() || format.calls().between() == null;
    Map<String, JsonNode> tools = new LinkedHashMap<>();
    rules.allowed(offered).forEach(tool -> tools.put(tool.name(), tool.parameters()));
    call = JsonSchema.ofCalls(tools, format.argumentsKey());
  }

  List<String> unbound() {
    return call.unsupported();
  }

  /** Allows calls, and nothing else. */
  Grammar alone() {
    Grammar call =
        Grammar.later(
            () -> afterMark(single ? Grammar.END : Grammar.either(Grammar.lastSpaces(), alone())));
    return Grammar.spaces(Grammar.literal(mark, call));
  }

  /** Allows any text in which each call fits its tool. */
  Grammar inText() {
    return FreeText.until(mark, true, () -> afterMark(single ? Grammar.END : inText()));
  }

  private Grammar afterMark(Grammar then) {
    Grammar whole = call.before(Grammar.literal(closing, then));
    return opening.isEmpty() ? whole.after(BARE_CALL) : whole;
  }

  /** Takes the calls out of a text. One that was cut off is left out, with its markup. */
  Reply read(String answer, boolean whole) {
    StringBuilder text = new StringBuilder();
    List<ToolCall> calls = new ArrayList<>();
    String rest = answer;
    for (int at = rest.indexOf(mark); at >= 0; at = rest.indexOf(mark)) {
      text.append(rest, 0, at);
      rest = rest.substring(at + opening.length());
      try (JsonParser parser = Json.MAPPER.createParser(rest.toCharArray())) {
        JsonNode json =
            Json.MAPPER
                .reader()
                .without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                .readTree(parser);
        calls.add(ToolCall.of(json == null ? Json.MAPPER.missingNode() : json));
        rest = rest.substring((int) parser.currentLocation().getCharOffset());
        rest =
            rest.stripLeading().startsWith(closing)
                ? rest.stripLeading().substring(closing.length())
                : "";
      } catch (IOException | IllegalArgumentException cutOff) {
        rest = "";
      }
    }
    String said = text + (whole ? rest : before(mark, rest));
    said = whole && calls.isEmpty() ? said : said.strip();
    return new Reply("", said, said, calls);
  }

  /** Returns a text without an end that may become a mark. */
  static String before(String mark, String text) {
    int end = Math.max(0, text.length() - mark.length());
    while (!mark.startsWith(text.substring(end))) {
      end++;
    }
    return text.substring(0, end);
  }
}
