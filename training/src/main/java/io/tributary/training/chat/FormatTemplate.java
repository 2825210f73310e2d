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

  private FormatTemplate() {}

  static String of(ChatFormat format) {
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
        .append(
            when(
                "add_generation_prompt",
                printed(
                    ChatText.withoutLastSpace(
                        format.assistant().before()
                            + (format.reasoning() ? ChatText.NO_REASONING : "")))))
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
        + (role == Role.ASSISTANT && format.reasoning() ? REASONING : "")
        + before
        + "{{- content }}\n"
        + printed(turn.after());
  }

  private static String when(String condition, String body) {
    return body.isEmpty() ? "" : "{%- if " + condition + " %}\n" + body + "{%- endif %}\n";
  }

  private static String printed(String text) {
    return text.isEmpty() ? "" : "{{- " + TextNode.valueOf(text) + " }}\n";
  }
}
