package io.tributary.client.answers;

import io.tributary.client.data.texts.StoredConversations;
import io.tributary.common.store.Json;
import io.tributary.training.chat.Message;
import io.tributary.training.chat.ToolCall;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * A learned answer of a test conversation, and the true messages before it.
 *
 * @param record the same for all questions of one conversation, or of one person
 */
public record Question(List<Message> messages, Message answer, int record, String subgroup) {
  /** Returns the questions of each conversation that has any. A record is a person's rows. */
  public static List<List<Question>> ofRecords(
      StoredConversations conversations, List<int[]> records, IntFunction<String> subgroupOfRow) {
    List<List<Question>> questions = new ArrayList<>();
    for (int record = 0; record < records.size(); record++) {
      for (int row : records.get(record)) {
        questions.add(of(conversations.get(row), record, subgroupOfRow.apply(row)));
      }
    }
    questions.removeIf(List::isEmpty);
    return questions;
  }

  /**
   * Returns each answer that calls a tool, and the last one. A log usually ends with a sentence.
   */
  public static List<Question> of(List<Message> all, int record, String subgroup) {
    int[] answers =
        IntStream.range(1, all.size())
            .filter(at -> all.get(at).learned() && all.get(at - 1).role().asks())
            .toArray();
    return IntStream.of(answers)
        .filter(at -> !all.get(at).calls().isEmpty() || at == answers[answers.length - 1])
        .mapToObj(at -> new Question(all.subList(0, at), all.get(at), record, subgroup))
        .toList();
  }

  public boolean hasTools() {
    return !Message.toolsOf(messages).isEmpty() || !answer.calls().isEmpty();
  }

  public String expected() {
    return shown(answer);
  }

  /** Returns an answer's text, and its calls as JSON. */
  public static String shown(Message answer) {
    return answer.calls().isEmpty()
        ? answer.content()
        : (answer.content() + " " + Json.of(ToolCall.json(answer.calls()))).strip();
  }

  public String text() {
    return messages.get(messages.size() - 1).content();
  }
}
