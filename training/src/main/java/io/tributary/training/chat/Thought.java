package io.tributary.training.chat;

import io.tributary.training.jinja.PythonStrings;

/**
 * An answer's text, split at the end of its think block.
 *
 * @param reasoning empty if there is no block
 */
public record Thought(String reasoning, String answer) {
  static final String THINK = "<think>";
  static final String THINK_END = "</think>";
  static final String NO_REASONING = THINK + "\n\n" + THINK_END + "\n\n";

  public static Thought in(String content) {
    int end = content.indexOf(THINK_END);
    if (end < 0) {
      return new Thought("", content);
    }
    int opening = content.lastIndexOf(THINK, end);
    String reasoning = content.substring(opening < 0 ? 0 : opening + THINK.length(), end);
    String answer = content.substring(content.lastIndexOf(THINK_END) + THINK_END.length());
    return new Thought(PythonStrings.strip(reasoning, "\n"), PythonStrings.lstrip(answer, "\n"));
  }

  /** Returns both as the content of a message. */
  public String content() {
    return reasoning.isEmpty() ? answer : THINK + "\n" + afterOpening();
  }

  String afterOpening() {
    return reasoning + "\n" + THINK_END + "\n\n" + answer;
  }

  /** Whether a prompt has begun the think block. */
  static boolean isOpenedBy(String prompt) {
    return prompt.stripTrailing().endsWith(THINK);
  }

  /** Whether a message is a learned answer whose think block is not empty. */
  public static boolean isLearned(Message message) {
    return message.learned() && !in(message.content()).reasoning.isBlank();
  }
}
