package io.tributary.training.chat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.training.chat.ArgumentGrammar.Json;
import io.tributary.training.grammar.FreeText;
import io.tributary.training.grammar.Grammar;
import io.tributary.training.grammar.JsonSchema;
import io.tributary.training.jinja.PythonJson;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Where calls may stand in an answer, and how they are taken out of it. */
@NullMarked
final class CallForm {
  /** A shorter mark, such as a bracket, is common in texts. */
  private static final int SHORTEST_MARK = 3;

  private final CallNotation notation;
  private final String mark;
  private final boolean single;
  private final Map<String, JsonSchema> tools;

  CallForm(CallNotation notation, List<Tool> offered, AnswerRules rules) {
    this.notation = notation;
    mark = notation.mark();
    single = rules.singleCall() || !notation.several();
    Map<String, JsonNode> parameters = new LinkedHashMap<>();
    rules.allowed(offered).forEach(tool -> parameters.put(tool.name(), tool.parameters()));
    tools = JsonSchema.ofTools(parameters);
  }

  List<String> unbound() {
    return tools.values().stream()
        .flatMap(schema -> schema.unsupported().stream())
        .distinct()
        .sorted()
        .toList();
  }

  /** Allows calls, and nothing else. */
  Grammar alone() {
    Supplier<Grammar> then =
        () -> single ? Grammar.lastSpaces() : Grammar.either(Grammar.lastSpaces(), alone());
    return Grammar.spaces(Grammar.literal(mark, Grammar.later(() -> afterMark(then))));
  }

  /** Allows any text in which each call fits its tool. */
  Grammar inText() {
    if (mark.length() >= SHORTEST_MARK) {
      return FreeText.until(
          mark, true, () -> afterMark(single ? Grammar::lastSpaces : this::inText));
    }
    Grammar answer = FreeText.until(MarkedTokenizer.MARK, true, () -> Grammar.NOTHING);
    for (String beginning : beginnings()) {
      answer = Grammar.ifBegins(beginning, alone().after(beginning), answer);
    }
    return answer;
  }

  /** Without a mark of their own, calls begin an answer, and only a tool's name tells them. */
  private List<String> beginnings() {
    return tools.keySet().stream()
        .map(name -> notation.head() + name)
        .map(named -> named + CallNotation.shared(notation.first(), notation.empty().last()))
        .toList();
  }

  private Grammar afterMark(Supplier<Grammar> then) {
    return new CallGrammar(notation, tools, single, then, (_, _, _) -> {}).afterMark();
  }

  /** Returns where the first call begins, or may yet begin in an unfinished text; else its end. */
  private int start(String text, boolean whole) {
    if (mark.length() >= SHORTEST_MARK) {
      int at = text.indexOf(mark);
      return at >= 0 ? at : whole ? text.length() : before(mark, text).length();
    }
    return beginnings().stream()
            .anyMatch(each -> text.startsWith(each) || (!whole && each.startsWith(text)))
        ? 0
        : text.length();
  }

  /** Returns what is sure to begin the text of an answer that goes on. */
  Reply settled(String answer) {
    return Reply.of(answer.substring(0, start(answer, false)).strip());
  }

  /** Takes the calls out of a text. One that was cut off is left out, with its markup. */
  Reply read(String answer, boolean whole) {
    StringBuilder text = new StringBuilder();
    List<ToolCall> calls = new ArrayList<>();
    String rest = answer;
    while (!rest.isEmpty()) {
      int at = start(rest, whole);
      text.append(rest, 0, at);
      rest =
          at < rest.length() && rest.startsWith(mark, at)
              ? afterCalls(rest.substring(at + mark.length()), calls)
              : "";
    }
    String said = whole && calls.isEmpty() ? text.toString() : text.toString().strip();
    return new Reply("", said, said, calls);
  }

  /** Adds the calls that follow a mark, and returns the text after them. */
  private String afterCalls(String text, List<ToolCall> calls) {
    Map<Integer, Map.Entry<String, Json>> found = new TreeMap<>();
    Grammar rest =
        new CallGrammar(
                notation,
                tools,
                single,
                () -> Grammar.END,
                (index, name, arguments) -> found.put(index, Map.entry(name, arguments)))
            .afterMark();
    byte[] bytes = text.getBytes(UTF_8);
    int end = bytes.length;
    for (int at = 0; at < bytes.length && rest.fits(); at++) {
      rest = rest.after(bytes[at] & 0xff);
      end = rest.mayEnd() ? at + 1 : end;
    }
    for (Map.Entry<String, Json> call : found.values()) {
      JsonNode arguments = ToolCall.parsed(call.getValue().text());
      if (arguments.isObject()) {
        calls.add(new ToolCall(call.getKey(), PythonJson.dumps(arguments)));
      }
    }
    return new String(bytes, end, bytes.length - end, UTF_8);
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
