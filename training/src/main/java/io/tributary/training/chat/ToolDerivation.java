package io.tributary.training.chat;

import io.tributary.common.config.Kinds;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.model.ChatFormat.Joints;
import io.tributary.common.model.ChatFormat.Notation;
import io.tributary.common.model.ChatFormat.Tools;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.jinja.PythonJson;
import io.tributary.training.jinja.TemplateException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads the strings around tools, calls and results off a chat template, and checks them on further
 * conversations. A shape has a letter for each message: s, u, a and t as in the roles' names, c for
 * a call, d for two calls, and e for a call after a text.
 */
@NullMarked
final class ToolDerivation {
  private static final List<String> SHAPES =
      List.of("u", "su", "uc", "suct", "uctau", "suauctctaud", "udtta", "uetau", "saue");
  private static final List<UnaryOperator<String>> CONTENTS =
      List.of(content -> content, content -> "\n " + content + " \"é\" <b>&\n ");
  private static final List<Tool> TOOLS =
      Tool.listOf(
          ToolCall.parsed(
              """
              [{"name": "one", "description": "It's <é>.", "parameters": {"type": "object", "properties": {"b": {"enum": [1, true]}, "a": {}}}},
               {"name": "two", "description": "\\"2\\"\\n", "parameters": {"type": "object", "required": []}}]
              """));
  private static final List<ToolCall> CALLS =
      List.of(
          new ToolCall("one", "{\"b\": 1, \"a\": [\"é\\n\", false]}"), new ToolCall("two", "{}"));

  private final String template;
  private final Map<String, String> tokens;
  private final ChatFormat format;
  private final ChatFormat atOnce;

  /** SmolLM3's template asks for calls in a common form, and leaves writing them to its user. */
  private boolean callsInContent;

  private ToolDerivation(String template, Map<String, String> tokens, ChatFormat format) {
    this.template = template;
    this.tokens = tokens;
    this.format = format;
    this.atOnce = ChatText.inMode(format, false);
  }

  /** Adds the template's tools to its format, if they can be reproduced. */
  static ChatFormat added(ChatFormat format, String template, Map<String, String> tokens) {
    return Optional.ofNullable(
            format.system() == null
                ? null
                : unlessRefused(new ToolDerivation(template, tokens, format)::checked))
        .orElse(format);
  }

  private static <T> @Nullable T unlessRefused(Supplier<T> derive) {
    try {
      return derive.get();
    } catch (TemplateException | IllegalArgumentException e) {
      return null;
    }
  }

  private ChatFormat checked() {
    ChatFormat whole = Kinds.with(format, "tools", derived());
    for (String shape : SHAPES) {
      for (UnaryOperator<String> content : CONTENTS) {
        List<Message> messages = conversation(shape, content);
        boolean asks = messages.get(messages.size() - 1).role().asks();
        require(
            ChatText.objection(whole, messages).isPresent()
                || (ChatText.of(whole, messages).text().equals(text(messages))
                    && (!asks
                        || ChatText.prompt(whole, messages, true)
                            .text()
                            .equals(probes(true).prompt(asGiven(messages), false)))));
      }
    }
    return whole;
  }

  private Tools derived() {
    String head = text("su");
    Notation notation =
        Stream.of(Notation.values())
            .filter(each -> head.contains(ToolFormats.spelled(TOOLS.get(0), each)))
            .findFirst()
            .orElseThrow(ToolDerivation::irregular);
    String first = ToolFormats.spelled(TOOLS.get(0), notation);
    List<String> gaps =
        gaps(
            head,
            format.begin(),
            "Probe0x",
            first,
            ToolFormats.spelled(TOOLS.get(1), notation),
            "Probe1x");
    boolean inUser = !gaps.get(4).endsWith(format.user().before());
    Joints list =
        new Joints(
            gaps.get(2), gaps.get(3), before(gaps.get(4), inUser ? "" : format.user().before()));
    String withoutSystem = gaps(text("u"), format.begin(), first).get(1);
    boolean hasDefault = withoutSystem.equals(gaps.get(1) + atOnce.defaultSystem() + list.before());

    callsInContent =
        !text("ucta").contains(CALLS.get(0).arguments())
            && list.after().contains(ToolFormats.COMMON_CALLS.before());
    String key = text("ucta").contains(call(0, "parameters")) ? "parameters" : "arguments";
    boolean quotes = text("ucta").contains(PythonJson.string("Probe2x"));
    UnaryOperator<String> result = quotes ? PythonJson::string : UnaryOperator.identity();
    String asked = "Probe0x" + format.user().after() + atOnce.assistant().before();
    List<String> one =
        gaps(
            text("uctau"),
            asked,
            call(0, key),
            format.assistant().after(),
            result.apply("Probe2x"),
            atOnce.assistant().before());
    String beforeCalls = one.get(1);
    return new Tools(
        gaps.get(1).equals(atOnce.system().before()) ? null : gaps.get(1),
        hasDefault ? null : withoutSystem,
        list,
        notation,
        inUser,
        new Joints(
            beforeCalls,
            unlessRefused(() -> gaps(text("udtau"), call(0, key), call(1, key)).get(1)),
            one.get(2)),
        key,
        unlessRefused(() -> gaps(text("uetau"), "Probe1x", beforeCalls + call(0, key)).get(1)),
        new Joints(
            one.get(3),
            gaps(text("ucttau"), result.apply("Probe2x"), result.apply("Probe3x")).get(1),
            one.get(4)),
        quotes);
  }

  private static String call(int index, String key) {
    return ToolFormats.spelled(CALLS.get(index), key);
  }

  /** Returns what stands before each of these parts, which must come in this order. */
  private static List<String> gaps(String text, String... parts) {
    List<String> gaps = new ArrayList<>();
    int at = 0;
    for (String part : parts) {
      int found = text.indexOf(part, at);
      require(found >= 0);
      gaps.add(text.substring(at, found));
      at = found + part.length();
    }
    return gaps;
  }

  private static String before(String text, String ending) {
    return text.substring(0, text.length() - ending.length());
  }

  private String text(String shape) {
    return text(conversation(shape, content -> content));
  }

  private String text(List<Message> messages) {
    return probes(false).text(asGiven(messages));
  }

  private TemplateProbes probes(boolean thinks) {
    return new TemplateProbes(template, tokens).with("enable_thinking", thinks);
  }

  private List<Message> asGiven(List<Message> messages) {
    return messages.stream()
        .map(each -> callsInContent && !each.calls().isEmpty() ? inContent(each) : each)
        .toList();
  }

  private static Message inContent(Message answer) {
    Joints joints = ToolFormats.COMMON_CALLS;
    List<String> calls =
        answer.calls().stream().map(call -> ToolFormats.spelled(call, "arguments")).toList();
    return Message.of(
        Role.ASSISTANT,
        (answer.content().isEmpty() ? "" : answer.content() + "\n")
            + joints.before()
            + String.join(joints.between(), calls)
            + joints.after());
  }

  private static List<Message> conversation(String shape, UnaryOperator<String> content) {
    return Message.withTools(
        IntStream.range(0, shape.length())
            .mapToObj(i -> message(shape.charAt(i), content.apply("Probe" + i + "x")))
            .toList(),
        TOOLS);
  }

  private static Message message(char letter, String content) {
    return switch (letter) {
      case 's' -> Message.of(Role.SYSTEM, content);
      case 'u' -> Message.of(Role.USER, content);
      case 't' -> Message.of(Role.TOOL, content);
      case 'a' -> Message.of(Role.ASSISTANT, content);
      default ->
          new Message(
              Role.ASSISTANT,
              letter == 'e' ? content : "",
              true,
              CALLS.subList(0, letter == 'd' ? 2 : 1),
              List.of());
    };
  }

  private static void require(boolean holds) {
    if (!holds) {
      throw irregular();
    }
  }

  private static TemplateException irregular() {
    return new TemplateException("it does more than put fixed strings around tools and calls");
  }
}
