package io.tributary.cli.evaluate;

import io.tributary.common.store.Json;
import io.tributary.training.chat.Message;
import io.tributary.training.chat.ToolCall;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** A test conversation's last learned answer, and the messages before it. */
record Question(List<Message> messages, Message answer, String subgroup) {
  /** Empty if no learned answer follows a user's message or a tool's result. */
  static Optional<Question> of(List<Message> all, String subgroup) {
    return IntStream.range(1, all.size())
        .filter(at -> all.get(at).learned() && all.get(at - 1).role().asks())
        .boxed()
        .reduce((earlier, later) -> later)
        .map(at -> new Question(all.subList(0, at), all.get(at), subgroup));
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
