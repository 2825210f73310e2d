package io.tributary.training.chat;

import com.fasterxml.jackson.databind.node.TextNode;
import io.tributary.common.config.Kinds;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.model.ChatFormat.Thinking;
import io.tributary.common.model.ChatFormat.Tools;
import io.tributary.common.model.ChatFormat.Turn;
import io.tributary.training.chat.Message.Role;
import java.util.Map;
import java.util.Objects;

/** Writes a chat format as a Jinja template. */
final class FormatTemplate {
  private static final Thinking AS_USUAL = new Thinking(null, null, null, null, null);
  private static final String LAST_PROMPT =
"""
{%- set ns = namespace(prompt=0) %}
{%- for message in messages %}{% if message.role == "user" %}{% set ns.prompt = loop.index0 %}{% endif %}{% endfor %}
""";
  private static final String REASONING =
"""
{%- set thought = "" %}
{%- if "</think>" in content %}
{%- set thought = content.split("</think>")[0].split("<think>")[-1].strip("\\n") %}
{%- set content = content.split("</think>")[-1].lstrip("\\n") %}
{%- endif %}
{%- if loop.index0 > ns.prompt and (thought or loop.last) %}
{%- set content = "<think>\\n" + thought + "\\n</think>\\n\\n" + content.lstrip("\\n") %}
{%- endif %}
""";

  private static final String MODE =
      """
      {%- set mode = namespace(thinks=add_generation_prompt and think is defined and think) %}
      {%- for message in messages %}
      {%- if not add_generation_prompt and message.role == "assistant" and "</think>" in message.content %}{% set mode.thinks = true %}{% endif %}
      {%- endfor %}
      """;

  /** Goes before the template of a model that was trained to think. */
  static final String THINKS_BY_DEFAULT =
      "{%- if think is not defined %}{% set think = enable_thinking is not defined or enable_thinking %}{% endif -%}\n";

  private FormatTemplate() {}

  static String of(ChatFormat format) {
    return format.thinking() == null ? of(format, false) : inBothModes(format);
  }

  /** A template in which the variable {@code think} lets the model write its think block. */
  static String inBothModes(ChatFormat format) {
    return MODE
        + when("mode.thinks", of(format, true))
        + when("not mode.thinks", of(format, false));
  }

  /** Returns what we run, which is also what we export. */
  static ChatTemplate toRun(ChatFormat format) {
    return new ChatTemplate(
        format.reasoning() || format.thinking() != null ? inBothModes(format) : of(format),
        Map.of(),
        messages -> FormatRules.objection(format, messages));
  }

  private static Thinking thinking(ChatFormat format) {
    return Objects.requireNonNullElse(format.thinking(), AS_USUAL);
  }

  /** The format with the strings of a conversation in which the model thinks, or does not. */
  private static ChatFormat inMode(ChatFormat format, boolean thinks) {
    Thinking thinking = thinking(format);
    ChatFormat changed = format;
    if (!thinks && !thinking.skip().isEmpty()) {
      Turn assistant = format.assistant();
      changed =
          Kinds.with(
              changed,
              "assistant",
              Kinds.with(assistant, "before", assistant.before() + thinking.skip()));
    }
    if (thinks && thinking.beforeSystem() != null) {
      changed =
          Kinds.with(
              changed, "system", Kinds.with(format.system(), "before", thinking.beforeSystem()));
    }
    if (thinks && thinking.defaultSystem() != null) {
      changed = Kinds.with(changed, "default-system", thinking.defaultSystem());
    }
    return changed;
  }

  /** What a prompt ends with. A space would be part of the answer's first token. */
  private static String beforeAnswer(ChatFormat format, boolean thinks) {
    String atOnce = format.reasoning() ? Thought.NO_REASONING : thinking(format).skip();
    return (format.assistant().before() + (thinks ? thinking(format).opening() : atOnce))
        .replaceFirst(" \\z", "");
  }

  static Turn turn(ChatFormat format, Role role) {
    return switch (role) {
      case SYSTEM -> format.system();
      case USER, TOOL -> format.user();
      case ASSISTANT -> format.assistant();
    };
  }

  private static String of(ChatFormat stated, boolean thinks) {
    ChatFormat format = inMode(stated, thinks);
    StringBuilder out = new StringBuilder(printed(format.begin()));
    String withoutTools =
        format.defaultSystem() == null
            ? ""
            : when(
                "messages[0].role != \"system\"",
                printed(
                    format.system().before() + format.defaultSystem() + format.system().after()));
    boolean hasTools = format.tools() != null;
    out.append(
        hasTools ? when("tools", tools(format)) + when("not tools", withoutTools) : withoutTools);
    out.append(format.reasoning() ? LAST_PROMPT : "").append("{%- for message in messages %}\n");
    for (Role role : Role.SPEAKERS) {
      out.append(
          when(
              "message.role == \""
                  + role
                  + "\""
                  + (hasTools && role == Role.SYSTEM ? " and not (tools and loop.first)" : ""),
              message(format, role)));
    }
    out.append(hasTools ? when("message.role == \"tool\"", result(format.tools())) : "");
    return out.append("{%- endfor %}\n")
        .append(when("add_generation_prompt", printed(beforeAnswer(stated, thinks))))
        .append(when("not add_generation_prompt", printed(format.end())))
        .toString();
  }

  private static String message(ChatFormat format, Role role) {
    Turn turn = turn(format, role);
    if (turn == null) {
      return "{{- raise_exception(\"System messages are not supported\") }}\n";
    }
    String before = printed(turn.before());
    if (role == Role.USER && format.systemInUser()) {
      before =
          when(format.defaultSystem() == null ? "loop.index0 != 1" : "loop.index0 > 1", before);
    }
    if (role == Role.USER && format.tools() != null) {
      String first = "loop.index0 == (1 if messages[0].role == \"system\" else 0)";
      before =
          when("not tools", before)
              + when(
                  "tools" + (format.tools().inUser() ? " and not " + first : ""),
                  printed(turn.before()));
    }
    boolean calls = role == Role.ASSISTANT && format.tools() != null;
    return (calls
            ? "{%- set content = (message.content or \"\")"
            : "{%- set content = message.content")
        + (turn.trim() ? " | trim" : "")
        + " %}\n"
        + stripped(turn)
        + (role == Role.ASSISTANT ? when("not loop.last", earlier(format)) : "")
        + (role == Role.ASSISTANT && format.reasoning() ? REASONING : "")
        + before
        + "{{- content }}\n"
        + (calls ? when("message.tool_calls", calls(format.tools(), format.reasoning())) : "")
        + printed(turn.after());
  }

  private static String tools(ChatFormat format) {
    Tools tools = format.tools();
    String notation =
        switch (tools.notation()) {
          case JSON -> "tojson";
          case COMPACT -> "tojson(separators=[\",\", \":\"])";
          case INDENTED -> "tojson(indent=4)";
          case PYTHON -> "string";
        };
    return when(
            "messages[0].role == \"system\"",
            format.system() == null
                ? message(format, Role.SYSTEM)
                : printed(ToolFormats.beforeSystem(format))
                    + "{%- set content = messages[0].content"
                    + (format.system().trim() ? " | trim" : "")
                    + " %}\n"
                    + stripped(format.system())
                    + "{{- content }}\n"
                    + printed(tools.list().before()))
        + when("messages[0].role != \"system\"", printed(ToolFormats.withoutSystem(format)))
        + "{%- for tool in tools %}\n"
        + when("not loop.first", printed(tools.list().between()))
        + "{{- tool | "
        + notation
        + " }}\n{%- endfor %}\n"
        + printed(tools.list().after());
  }

  private static String calls(Tools tools, boolean reasoning) {
    return when(
            reasoning
                ? "(content.split('</think>')[-1].lstrip('\\n') if '</think>' in content else content)"
                : "content",
            printed(Objects.requireNonNullElse(tools.afterText(), "")))
        + printed(tools.calls().before())
        + "{%- for call in message.tool_calls %}\n"
        + when("not loop.first", printed(Objects.requireNonNullElse(tools.calls().between(), "")))
        + "{%- set function = call.function if call.function is defined else call %}\n"
        + printed("{\"name\": \"")
        + "{{- function.name }}\n"
        + printed("\", \"" + tools.argumentsKey() + "\": ")
        + "{{- function.arguments if function.arguments is string else function.arguments | tojson }}\n"
        + printed("}")
        + "{%- endfor %}\n"
        + printed(tools.calls().after());
  }

  private static String result(Tools tools) {
    String follows = "(not loop.first and messages[loop.index0 - 1].role == \"tool\")";
    return when(follows, printed(tools.results().between()))
        + when("not " + follows, printed(tools.results().before()))
        + (tools.quotesResults() ? "{{- message.content | tojson }}\n" : "{{- message.content }}\n")
        + when(
            "loop.last or messages[loop.index0 + 1].role != \"tool\"",
            printed(tools.results().after()));
  }

  private static String stripped(Turn turn) {
    return turn.strip() == null
        ? ""
        : switch (turn.strip()) {
          case LEADING_NEWLINES -> changed("lstrip('\\n')");
          case TRAILING_SPACE -> changed("rstrip()");
        };
  }

  private static String earlier(ChatFormat format) {
    return switch (thinking(format).earlier()) {
      case KEPT -> "";
      case DROPPED -> changed("split('</think>')[-1]");
      case STRIPPED -> changed("split('</think>')[-1].lstrip('\\n')");
    };
  }

  private static String changed(String call) {
    return "{%- set content = content." + call + " %}\n";
  }

  private static String when(String condition, String body) {
    return body.isEmpty() ? "" : "{%- if " + condition + " %}\n" + body + "{%- endif %}\n";
  }

  private static String printed(String text) {
    return text.isEmpty() ? "" : "{{- " + quoted(text) + " }}\n";
  }

  /** Returns a literal of Jinja, or of Go. */
  static String quoted(String text) {
    return TextNode.valueOf(text).toString();
  }
}
