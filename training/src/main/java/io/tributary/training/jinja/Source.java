package io.tributary.training.jinja;

import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A cursor in a template's text. White space around tags goes as with {@code trim_blocks} and
 * {@code lstrip_blocks}, which transformers sets.
 */
final class Source {
  private static final Pattern TAG = Pattern.compile("\\{[{%#][-+]?");
  private static final Pattern TOKEN = Pattern.compile("[-+]?%}|-}}|\\w+|[=!<>]=|//|\\S");
  private static final int MAX_DEPTH = 100;

  private final String text;
  private int at;
  private int depth;

  Source(String template) {
    text = template.replaceAll("\r\n?", "\n").replaceFirst("\n\\z", "");
  }

  /** Reads the literal text up to the next tag. */
  String literal() {
    Matcher tag = TAG.matcher(text);
    int from = at;
    boolean found = tag.find(at);
    at = found ? tag.start() : text.length();
    String literal = text.substring(from, at);
    if (found && tag.group().endsWith("-")) {
      return literal.stripTrailing();
    }
    int line = from + literal.lastIndexOf('\n') + 1;
    boolean indentsBlock =
        found
            && tag.group().matches("\\{[%#]")
            && (line == 0 || text.charAt(line - 1) == '\n')
            && text.substring(line, at).isBlank();
    return indentsBlock ? text.substring(from, line) : literal;
  }

  /** Enters the tag after a literal, and returns its second character; 0 at the end. */
  char open() {
    Matcher tag = TAG.matcher(text);
    if (!tag.find(at)) {
      return 0;
    }
    at = tag.end();
    return tag.group().charAt(1);
  }

  void skipComment() {
    int end = text.indexOf("#}", at);
    if (end < 0) {
      throw expected("#}");
    }
    at = end > at && "-+".indexOf(text.charAt(end - 1)) >= 0 ? end - 1 : end;
    close("#}");
  }

  void close(String mark) {
    skipSpace();
    boolean strips = skip("-");
    boolean keeps = skip("+");
    if (!skip(mark)) {
      throw expected(mark);
    }
    if (strips) {
      skipSpace();
    } else if (!keeps && !mark.equals("}}")) {
      skip("\n");
    }
  }

  private boolean skip(String exact) {
    boolean there = text.startsWith(exact, at);
    at += there ? exact.length() : 0;
    return there;
  }

  private void skipSpace() {
    while (at < text.length() && Character.isWhitespace(text.charAt(at))) {
      at++;
    }
  }

  /** The next word or sign in a tag; of a string, its quote. */
  String peek() {
    skipSpace();
    Matcher token = TOKEN.matcher(text);
    return token.find(at) ? token.group() : "";
  }

  String next() {
    String token = peek();
    at += token.length();
    return token;
  }

  /** Reads these tokens if they all come next. */
  boolean take(String... tokens) {
    int from = at;
    for (String token : tokens) {
      if (!next().equals(token)) {
        at = from;
        return false;
      }
    }
    return true;
  }

  void require(String token) {
    if (!take(token)) {
      throw expected(token);
    }
  }

  String name() {
    if (!peek().matches("[A-Za-z_]\\w{0,99}")) {
      throw expected("a name");
    }
    return next();
  }

  String digits() {
    if (!peek().matches("\\d{1,18}")) {
      throw expected("a digit");
    }
    return next();
  }

  /** Reads a string in quotes. */
  String string() {
    String quote = next();
    StringBuilder value = new StringBuilder();
    while (!skip(quote)) {
      if (at + 1 >= text.length()) {
        throw expected(quote);
      }
      value.append(skip("\\") ? escape() : String.valueOf(text.charAt(at++)));
    }
    return value.toString();
  }

  private String escape() {
    char letter = text.charAt(at++);
    int known = "ntrbf\\'\"".indexOf(letter);
    if (known >= 0) {
      return "\n\t\r\b\f\\'\"".substring(known, known + 1);
    }
    String digits = text.substring(at, Math.min(text.length(), at + (letter == 'x' ? 2 : 4)));
    if ((letter + digits).matches("u\\p{XDigit}{4}|x\\p{XDigit}{2}")) {
      at += digits.length();
      return Character.toString(Integer.parseInt(digits, 16));
    }
    if ("avxuUN01234567".indexOf(letter) >= 0) {
      throw TemplateException.unsupported("the escape \\" + letter);
    }
    return letter == '\n' ? "" : "\\" + letter;
  }

  /** Parses a part that lies within another. */
  <T> T nested(Supplier<T> part) {
    if (++depth > MAX_DEPTH) {
      throw new TemplateException("it is nested more than " + MAX_DEPTH + " deep");
    }
    T parsed = part.get();
    depth--;
    return parsed;
  }

  TemplateException expected(String what) {
    return new TemplateException(
        "%s is expected in its line %d"
            .formatted(what, text.chars().limit(at).filter(c -> c == '\n').count() + 1));
  }
}
