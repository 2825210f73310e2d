package io.tributary.training.chat;

import com.fasterxml.jackson.databind.node.TextNode;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.model.ChatFormat.Turn;
import io.tributary.training.chat.Message.Role;

/** Writes a chat format as a Jinja template, for other programs. */
final class FormatTemplate {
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

  /**
   * A template whose prompt opens a think block, changed to do so only if {@code think} is true.
   */
  static String answeringAtOnce(String template, ChatFormat format) {
    return """
        {% set at_once = add_generation_prompt and not (think is defined and think) %}
        {% set add_generation_prompt = add_generation_prompt and not at_once %}
        {% set enable_thinking = true %}
        """
        + template
        + when("at_once", printed(ChatText.beforeAnswer(format, false)));
  }

  private static String of(ChatFormat stated, boolean thinks) {
    ChatFormat format = ChatText.inMode(stated, thinks);
    StringBuilder out = new StringBuilder(printed(format.begin()));
    if (format.defaultSystem() != null) {
      out.append(
          when(
              "messages[0].role != \"system\"",
              printed(
                  format.system().before() + format.defaultSystem() + format.system().after())));
    }
    out.append(format.reasoning() ? LAST_PROMPT : "").append("{%- for message in messages %}\n");
    for (Role role : Role.values()) {
      out.append(when("message.role == \"" + role + "\"", message(format, role)));
    }
    return out.append("{%- endfor %}\n")
        .append(when("add_generation_prompt", printed(ChatText.beforeAnswer(stated, thinks))))
        .append(when("not add_generation_prompt", printed(format.end())))
        .toString();
  }

  private static String message(ChatFormat format, Role role) {
    Turn turn = ChatText.turn(format, role);
    if (turn == null) {
      return "{{- raise_exception(\"System messages are not supported\") }}\n";
    }
    String before = printed(turn.before());
    if (role == Role.USER && format.systemInUser()) {
      before =
          when(format.defaultSystem() == null ? "loop.index0 != 1" : "loop.index0 > 1", before);
    }
    return "{%- set content = message.content"
        + (turn.trim() ? " | trim" : "")
        + " %}\n"
        + stripped(turn)
        + (role == Role.ASSISTANT ? when("not loop.last", earlier(format)) : "")
        + (role == Role.ASSISTANT && format.reasoning() ? REASONING : "")
        + before
        + "{{- content }}\n"
        + printed(turn.after());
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
    return switch (ChatText.thinking(format).earlier()) {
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
    return text.isEmpty() ? "" : "{{- " + TextNode.valueOf(text) + " }}\n";
  }
}
