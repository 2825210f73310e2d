package io.tributary.training.chat;

import static io.tributary.training.grammar.Grammar.NOTHING;
import static io.tributary.training.grammar.Grammar.either;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tributary.training.grammar.Grammar;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads keys and values that are not written as JSON. Each byte is translated to JSON as it comes,
 * so the grammar of a tool's schema binds every notation.
 */
final class ArgumentGrammar {
  private static final Map<String, String> PYTHONS_WORDS =
      Map.of("True", "true", "False", "false", "None", "null");

  /** The JSON of the arguments so far, with one char for each byte, and what may follow it. */
  static final class Json {
    private final Grammar rest;
    private final @Nullable Json before;
    private final String added;

    Json(Grammar whole) {
      this(whole, null, "");
    }

    private Json(Grammar rest, @Nullable Json before, String added) {
      this.rest = rest;
      this.before = before;
      this.added = added;
    }

    Json with(String bytes) {
      return new Json(rest.after(bytes.getBytes(ISO_8859_1)), this, bytes);
    }

    /** Adds these bytes and goes on, if the schema allows them. */
    Grammar then(String bytes, Function<Json, Grammar> next) {
      Json longer = with(bytes);
      return !longer.rest.fits() || longer.rest.equals(Grammar.CUT_OFF)
          ? longer.rest
          : next.apply(longer);
    }

    String text() {
      Deque<String> parts = new ArrayDeque<>();
      for (Json each = this; each != null; each = each.before) {
        parts.push(each.added);
      }
      return new String(String.join("", parts).getBytes(ISO_8859_1), UTF_8);
    }
  }

  /** A text that ends an unquoted string, and what follows it. */
  record Terminator(String text, Function<Json, Grammar> then) {}

  /** Wraps what follows a part, so that its reader sees that the part has ended. */
  private record Ended(Grammar then) implements Grammar {
    @Override
    public Grammar after(int unsignedByte) {
      return then.after(unsignedByte);
    }
  }

  /** Around Gemma's strings; empty in the other notations. */
  private final String quote;

  ArgumentGrammar(String quote) {
    this.quote = quote;
  }

  /** As {@link Grammar#literal}, but what follows is made only once the text has come. */
  static Grammar exact(String text, Supplier<Grammar> then) {
    return exact(text.getBytes(UTF_8), 0, then);
  }

  private static Grammar exact(byte[] bytes, int at, Supplier<Grammar> then) {
    return at == bytes.length
        ? then.get()
        : read -> read == (bytes[at] & 0xff) ? exact(bytes, at + 1, then) : NOTHING;
  }

  /** Reads an object that is written as JSON. */
  static Grammar object(Json json, Function<Json, Grammar> then) {
    return new Grammar() {
      @Override
      public Grammar after(int read) {
        return json.then(
            Character.toString(read),
            longer -> longer.rest.mayEnd() ? then.apply(longer) : object(longer, then));
      }

      @Override
      public boolean takesWords() {
        return json.rest.takesWords();
      }
    };
  }

  /** Reads a key, whose quote the JSON has already. It cannot begin as the end of a call does. */
  static Grammar key(Json json, String end, Function<Json, Grammar> then) {
    Grammar key = raw(json, List.of(new Terminator(end, named -> named.then(":", then))));
    return read -> "<)}\n".indexOf(read) < 0 ? key.after(read) : NOTHING;
  }

  /** Reads a string without escapes up to the first terminator. The JSON has its quote already. */
  static Grammar raw(Json json, List<Terminator> ends) {
    return raw(json, ends, List.of());
  }

  private static Grammar raw(Json json, List<Terminator> ends, List<Grammar> begun) {
    return new Grammar() {
      @Override
      public Grammar after(int read) {
        List<Grammar> ending = new ArrayList<>(begun);
        for (Terminator end : ends) {
          if ((end.text.getBytes(UTF_8)[0] & 0xff) == read) {
            Grammar then = json.then("\"", end.then);
            ending.add(then.fits() ? exact(end.text, () -> new Ended(then)) : NOTHING);
          }
        }
        ending.replaceAll(each -> each.after(read));
        ending.removeIf(each -> !each.fits());
        for (Grammar each : ending) {
          if (each instanceof Ended(Grammar then)) {
            return then;
          }
        }
        Json longer = json.with(escaped(read));
        return longer.rest.fits() || !ending.isEmpty() ? raw(longer, ends, ending) : NOTHING;
      }

      @Override
      public boolean takesWords() {
        return json.rest.takesWords();
      }
    };
  }

  private static String escaped(int read) {
    return read < ' '
        ? "\\u%04x".formatted(read)
        : (read == '"' || read == '\\' ? "\\" : "") + (char) read;
  }

  /** Reads a value between tags: a literal if the schema allows one, or else a string. */
  Grammar literalOrRaw(Json json, String end, Function<Json, Grammar> then) {
    Function<Json, Grammar> ended = whole -> ended(then.apply(whole));
    return preferring(
        noString(json, whole -> before(end, ended.apply(whole))),
        json.then("\"", begun -> raw(begun, List.of(new Terminator(end, ended)))));
  }

  private static Grammar ended(Grammar then) {
    return then.fits() ? new Ended(then) : NOTHING;
  }

  static Grammar before(String text, Grammar then) {
    return then.fits() ? exact(text, () -> then) : NOTHING;
  }

  /** Unlike {@link Grammar#either}, it keeps one reading, so that readings do not multiply. */
  private static Grammar preferring(Grammar one, Grammar other) {
    if (one instanceof Ended(Grammar then)) {
      return then;
    } else if (other instanceof Ended(Grammar then)) {
      return then;
    } else if (!other.fits() && (!one.fits() || one.equals(Grammar.CUT_OFF))) {
      return one;
    }
    return new Grammar() {
      @Override
      public Grammar after(int read) {
        return preferring(one.after(read), other.after(read));
      }

      @Override
      public boolean takesWords() {
        return other.takesWords();
      }
    };
  }

  /** Reads a literal that is no string. */
  Grammar noString(Json json, Function<Json, Grammar> then) {
    Grammar value = literal(json, then);
    boolean mayBeOne = "tfn[{-0123456789".chars().anyMatch(first -> value.after(first).fits());
    return mayBeOne ? read -> read == '"' || read == '\'' ? NOTHING : value.after(read) : NOTHING;
  }

  /** Reads a value as JSON, Python or Gemma writes it. */
  Grammar literal(Json json, Function<Json, Grammar> then) {
    return literal(json, "", then);
  }

  /** The brackets are those that are open. */
  private Grammar literal(Json json, String brackets, Function<Json, Grammar> then) {
    return read -> {
      Function<Json, Grammar> goOn = longer -> goingOn(longer, brackets, then);
      String sign = Character.toString(read);
      for (Map.Entry<String, String> word : PYTHONS_WORDS.entrySet()) {
        if (word.getKey().startsWith(sign)) {
          return before(word.getKey().substring(1), json.then(word.getValue(), goOn));
        }
      }
      if (!quote.isEmpty() && read == (quote.getBytes(UTF_8)[0] & 0xff)) {
        Grammar string = json.then("\"", begun -> raw(begun, List.of(new Terminator(quote, goOn))));
        return before(quote, string).after(read);
      } else if (read == '"' || read == '\'') {
        return quote.isEmpty() ? json.then("\"", begun -> quoted(begun, read, goOn)) : NOTHING;
      } else if (brackets.isEmpty() && (read <= ' ' || ",]}".contains(sign))) {
        return NOTHING;
      }
      String open =
          "[{".contains(sign)
              ? brackets + sign
              : "]}".contains(sign) ? brackets.substring(0, brackets.length() - 1) : brackets;
      return json.then(
          sign,
          longer ->
              !quote.isEmpty() && open.endsWith("{") && "{,".contains(sign)
                  ? bareKey(longer, open, then)
                  : goingOn(longer, open, then));
    };
  }

  /** Gemma's keys have no quotes. */
  private Grammar bareKey(Json json, String brackets, Function<Json, Grammar> then) {
    Grammar key =
        json.then("\"", begun -> key(begun, ":", named -> literal(named, brackets, then)));
    return read -> (read == '}' ? literal(json, brackets, then) : key).after(read);
  }

  /** Only what follows a number shows that it has ended. */
  private Grammar goingOn(Json json, String brackets, Function<Json, Grammar> then) {
    Grammar more = literal(json, brackets, then);
    return brackets.isEmpty() ? either(more, then.apply(json)) : more;
  }

  /** Reads a string of JSON or Python after its first quote. */
  private static Grammar quoted(Json json, int quote, Function<Json, Grammar> then) {
    Function<Json, Grammar> goOn = longer -> quoted(longer, quote, then);
    return new Grammar() {
      @Override
      public Grammar after(int read) {
        if (read != '\\') {
          return read == quote ? json.then("\"", then) : json.then(escaped(read), goOn);
        }
        Grammar escape =
            letter ->
                json.then(
                    letter == '\'' ? "'" : letter == 'x' ? "\\u00" : "\\" + (char) letter, goOn);
        return json.with("\\").rest.fits() || escape.after('\'').fits() ? escape : NOTHING;
      }

      @Override
      public boolean takesWords() {
        return json.rest.takesWords();
      }
    };
  }
}
