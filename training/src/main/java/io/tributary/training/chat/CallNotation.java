package io.tributary.training.chat;

import static io.tributary.training.chat.Probes.KEY;
import static io.tributary.training.chat.Probes.NAME;
import static io.tributary.training.chat.Probes.OTHER_KEY;
import static io.tributary.training.chat.Probes.OTHER_NAME;
import static io.tributary.training.chat.Probes.gaps;

import io.tributary.common.config.OneLine;
import io.tributary.training.jinja.TemplateException;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * How a model writes calls, as its template shows on made-up ones. A call is {@code head NAME first
 * KEY afterKey VALUE next KEY afterKey VALUE} and an ending, or {@code head NAME} and the ending of
 * an empty one. In JSON it is {@code head NAME first OBJECT} and an ending.
 *
 * @param beforeString in place of {@code afterKey}, with the string's quote if it has one
 * @param escapes whether a quoted string has Python's escapes
 * @param several whether an answer may have more than one call
 */
record CallNotation(
    Kind kind,
    String head,
    String first,
    String afterKey,
    String beforeString,
    String next,
    Ending filled,
    Ending empty,
    boolean escapes,
    boolean several) {
  /** In an ending, any nine letters and digits. */
  static final String ID = "\uFDD2";

  private static final Pattern MARK = Pattern.compile("<[^>]*>?|\\[[A-Z_]+]|\\{\"\\w+\"|[^{]*");
  private static final String NUMBER = "7101";
  private static final String OTHER_NUMBER = "7202";

  enum Kind {
    /** {@code {"name": "find", "arguments": {"city": "Oslo"}}} */
    JSON,
    /** {@code <function=find><parameter=city>Oslo</parameter></function>} */
    TAGS,
    /** {@code call:find{city:<|"|>Oslo<|"|>}} */
    GEMMA,
    /** {@code find(city='Oslo')} */
    PYTHON
  }

  /**
   * What follows a call's arguments.
   *
   * @param joint up to the next call's name; null if that begins anew, or there can be none
   */
  record Ending(String last, @Nullable String joint) {}

  /** Writes an answer that has only these calls, without the token that ends it. */
  interface Writer {
    String write(ToolCall... calls);
  }

  /** Says how a template writes a call that cannot be read. */
  static String refusal(ChatTemplate template) {
    Message call = Probes.calling(call(NAME, NUMBER));
    String text =
        Probes.unlessRefused(() -> template.text(Probes.withTools(Probes.QUESTION, call)))
            .orElse("");
    if (!text.contains(NUMBER)) {
      return "it writes no calls";
    }
    String shown =
        text.substring(shared(text, template.beforeText(Probes.TOOLS)).length())
            .replace(NAME, "NAME")
            .replaceAll(KEY + "|" + OTHER_KEY, "KEY")
            .replaceAll(NUMBER + "|" + OTHER_NUMBER, "1");
    return "it writes a call as %s, which is none of the notations that are read: JSON, arguments in tags, Gemma's and Python's"
        .formatted(OneLine.of(shown.strip(), 200));
  }

  private static ToolCall call(String name, String value) {
    return new ToolCall(
        name, "{\"%s\": %s, \"%s\": %s}".formatted(KEY, value, OTHER_KEY, OTHER_NUMBER));
  }

  /**
   * Finds a template's notation.
   *
   * @throws TemplateException if it is none of the four
   */
  static CallNotation of(Writer template) {
    Writer writer = calls -> ChatTemplate.ID.matcher(template.write(calls)).replaceAll(ID);
    String sample = writer.write(call(NAME, NUMBER));
    List<String> parts = gaps(sample, NAME, KEY, NUMBER, OTHER_KEY, OTHER_NUMBER);
    String head = parts.get(0).stripLeading();
    String first = parts.get(1);
    String afterKey = parts.get(2);
    String next = parts.get(3);
    String beforeString = gaps(writer.write(call(NAME, "\"Probe\"")), NAME, KEY, "Probe").get(2);
    boolean isQuoted = beforeString.startsWith(afterKey) && !beforeString.equals(afterKey);
    Kind kind;
    if (first.endsWith("{\"") && afterKey.matches("\": ?") && parts.get(5).startsWith("}")) {
      kind = Kind.JSON;
    } else if (first.equals("(") && afterKey.equals("=") && beforeString.matches("=['\"]")) {
      kind = Kind.PYTHON;
    } else if (first.equals("{") && afterKey.equals(":") && isQuoted) {
      kind = Kind.GEMMA;
    } else if (beforeString.strip().endsWith(">")
        && !shared(afterKey, beforeString).isEmpty()
        && shared(next, parts.get(5)).matches("(?s)\\s*<.*>.*")) {
      kind = Kind.TAGS;
    } else {
      throw new TemplateException("it has another notation");
    }
    if (sample.indexOf(NAME) != sample.lastIndexOf(NAME)) {
      throw new TemplateException("it writes a name twice");
    }
    String joint = between(writer, call(NAME, NUMBER), OTHER_NUMBER);
    int brace = kind == Kind.JSON ? 1 : 0; // it is part of the object
    return new CallNotation(
        kind,
        head,
        first.substring(0, first.length() - 2 * brace),
        afterKey,
        beforeString,
        next,
        ending(head, parts.get(5).substring(brace), joint == null ? null : joint.substring(brace)),
        ending(
            head, gaps(writer.write(Probes.CALL), NAME).get(1), between(writer, Probes.CALL, NAME)),
        !writer.write(call(NAME, "\"a'\\\"\\\\b\"")).contains("a'\"\\b"),
        joint != null);
  }

  /** Returns what stands between a part of a call and the next call's name; null if none can. */
  private static @Nullable String between(Writer writer, ToolCall call, String part) {
    return Probes.unlessRefused(
            () -> gaps(writer.write(call, Probes.OTHER_CALL), part, OTHER_NAME).get(1))
        .filter(joint -> !joint.isEmpty())
        .orElse(null);
  }

  private static Ending ending(String head, String last, @Nullable String joint) {
    boolean beginsAnew =
        joint == null || joint.replaceAll("\\s", "").equals((last + head).replaceAll("\\s", ""));
    return new Ending(last.stripTrailing(), beginsAnew ? null : joint);
  }

  static String shared(String one, String other) {
    int differs = Arrays.mismatch(one.toCharArray(), other.toCharArray());
    return differs < 0 ? one : one.substring(0, differs);
  }

  /** Returns the beginning of {@code head} by which a call is told from a text. */
  String mark() {
    Matcher mark = MARK.matcher(head);
    return mark.lookingAt() ? mark.group().stripTrailing() : "";
  }

  /** Returns all that stands around names, keys and values. */
  String markup() {
    return String.join(
        "\0", head, first, afterKey, beforeString, next, filled.toString(), empty.toString());
  }
}
