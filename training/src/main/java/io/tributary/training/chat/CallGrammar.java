package io.tributary.training.chat;

import static io.tributary.training.chat.ArgumentGrammar.before;
import static io.tributary.training.chat.ArgumentGrammar.exact;
import static io.tributary.training.grammar.Grammar.NOTHING;
import static io.tributary.training.grammar.Grammar.either;

import io.tributary.training.chat.ArgumentGrammar.Json;
import io.tributary.training.chat.ArgumentGrammar.Terminator;
import io.tributary.training.chat.CallNotation.Ending;
import io.tributary.training.chat.CallNotation.Kind;
import io.tributary.training.grammar.Grammar;
import io.tributary.training.grammar.JsonSchema;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The grammar of calls in a model's notation. It both binds an answer and reads it. */
final class CallGrammar {
  private static final int ID_LENGTH = 9;

  /** Is told each whole call. A later one replaces one with the same index. */
  interface Listener {
    void called(int index, String name, Json arguments);
  }

  private record Call(int index, String name) {}

  private final CallNotation notation;
  private final Map<String, JsonSchema> tools;
  private final boolean single;
  private final Supplier<Grammar> afterCalls;
  private final Listener listener;
  private final String quote;
  private final ArgumentGrammar values;

  CallGrammar(
      CallNotation notation,
      Map<String, JsonSchema> tools,
      boolean single,
      Supplier<Grammar> afterCalls,
      Listener listener) {
    this.notation = notation;
    this.tools = tools;
    this.single = single;
    this.afterCalls = afterCalls;
    this.listener = listener;
    this.quote =
        notation.kind() == Kind.TAGS
            ? ""
            : notation.beforeString().substring(notation.afterKey().length());
    this.values = new ArgumentGrammar(notation.kind() == Kind.GEMMA ? quote : "");
  }

  Grammar afterMark() {
    return delimiter(notation.head().substring(notation.mark().length()), () -> named(0));
  }

  private Grammar named(int index) {
    return tools.entrySet().stream()
        .map(tool ->
            exact(
                tool.getKey(),
                () ->
                    arguments(
                        new Call(index, tool.getKey()),
                        new Json(tool.getValue().before(Grammar.END)))))
        .reduce(NOTHING, Grammar::either);
  }

  private Grammar arguments(Call call, Json json) {
    if (notation.kind() == Kind.JSON) {
      return delimiter(
          notation.first(),
          () ->
              ArgumentGrammar.object(
                  json,
                  whole -> {
                    listener.called(call.index, call.name, whole); // a stop text may come next
                    return ending(call, whole, notation.filled(), 0);
                  }));
    }
    return either(
        json.then("{\"", begun -> before(notation.first(), argument(call, begun))),
        json.then("{}", whole -> ending(call, whole, notation.empty(), 0)));
  }

  private Grammar argument(Call call, Json json) {
    String endOfKey = CallNotation.shared(notation.afterKey(), notation.beforeString());
    return ArgumentGrammar.key(
        json,
        endOfKey,
        named ->
            notation.kind() == Kind.TAGS
                ? valueInTags(call, named, endOfKey.length())
                : value(call, named));
  }

  private Grammar value(Call call, Json json) {
    Function<Json, Grammar> then = whole -> afterValue(call, whole, 0);
    if (notation.kind() == Kind.GEMMA || notation.escapes()) {
      return values.literal(json, then);
    }
    // A quote in such a string is not escaped, so only what follows it ends the string.
    List<Terminator> ends =
        Stream.of(",", ")")
            .map(sign -> new Terminator(quote + sign, whole -> then.apply(whole).after(sign)))
            .toList();
    return either(
        values.noString(json, then),
        before(quote, json.then("\"", begun -> ArgumentGrammar.raw(begun, ends))));
  }

  /** DeepSeek's tags say whether a value is a string. The others leave that to the schema. */
  private Grammar valueInTags(Call call, Json json, int read) {
    String end = notation.next().substring(0, notation.next().indexOf('>') + 1);
    Function<Json, Grammar> then = whole -> afterValue(call, whole, end.length());
    if (notation.afterKey().equals(notation.beforeString())) {
      return values.literalOrRaw(json, end, then);
    }
    return either(
        before(
            notation.afterKey().substring(read),
            values.noString(json, whole -> before(end, then.apply(whole)))),
        before(
            notation.beforeString().substring(read),
            json.then(
                "\"", begun -> ArgumentGrammar.raw(begun, List.of(new Terminator(end, then))))));
  }

  /** So many characters of what follows the value have been read. */
  private Grammar afterValue(Call call, Json json, int read) {
    return either(
        json.then(",\"", begun -> before(notation.next().substring(read), argument(call, begun))),
        json.then("}", whole -> ending(call, whole, notation.filled(), read)));
  }

  private Grammar ending(Call call, Json whole, Ending ending, int read) {
    Function<Supplier<Grammar>, Supplier<Grammar>> told =
        then ->
            () -> {
              listener.called(call.index, call.name, whole);
              return then.get();
            };
    String joint = ending.joint();
    return either(
        delimiter(ending.last().substring(read), told.apply(afterCalls)),
        single || joint == null || joint.length() < read
            ? NOTHING
            : delimiter(joint.substring(read), told.apply(() -> named(call.index + 1))));
  }

  /** Around JSON, white space is as free as within it. */
  private Grammar delimiter(String text, Supplier<Grammar> then) {
    if (notation.kind() != Kind.JSON) {
      return exact(text, then);
    }
    Grammar rest = then.get();
    boolean spaced = false;
    for (int character : new StringBuilder(text).reverse().codePoints().toArray()) {
      String sign = Character.toString(character);
      boolean isPunctuation = "{},:".contains(sign);
      if ((sign.isBlank() || isPunctuation) && !spaced) {
        rest = Grammar.spaces(rest);
      }
      if (!sign.isBlank()) {
        rest = sign.equals(CallNotation.ID) ? id(ID_LENGTH, rest) : Grammar.literal(sign, rest);
        rest = isPunctuation ? Grammar.spaces(rest) : rest;
      }
      spaced = sign.isBlank() || isPunctuation;
    }
    return rest;
  }

  private static Grammar id(int left, Grammar then) {
    return left == 0
        ? then
        : read -> read < 0x80 && Character.isLetterOrDigit(read) ? id(left - 1, then) : NOTHING;
  }
}
