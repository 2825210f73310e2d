package io.tributary.cli.evaluate;

import io.tributary.common.store.Json;
import io.tributary.training.chat.Message;
import io.tributary.training.chat.ToolCall;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A learned answer of a test conversation, and the true messages before it.
 *
 * @param record the same for all questions of one conversation, or of one person
 */
record Question(List<Message> messages, Message answer, int record, String subgroup) {
  /**
   * Returns each answer that calls a tool, and the last one. A log usually ends with a sentence.
   */
  static List<Question> of(List<Message> all, int record, String subgroup) {
    int[] answers =
        IntStream.range(1, all.size())
            .filter(at -> all.get(at).learned() && all.get(at - 1).role().asks())
            .toArray();
    return IntStream.of(answers)
        .filter(at -> !all.get(at).calls().isEmpty() || at == answers[answers.length - 1])
        .mapToObj(at -> new Question(all.subList(0, at), all.get(at), record, subgroup))
        .toList();
  }

  boolean hasTools() {
    return !Message.toolsOf(messages).isEmpty() || !answer.calls().isEmpty();
  }

  String expected() {
    return shown(answer);
  }

  /** Returns an answer's text, and its calls as JSON. */
  static String shown(Message answer) {
    return answer.calls().isEmpty()
        ? answer.content()
        : (answer.content() + " " + Json.of(ToolCall.json(answer.calls()))).strip();
  }

  String text() {
    return messages.get(messages.size() - 1).content();
  }
}
