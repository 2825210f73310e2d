package io.tributary.client.predict;

import io.tributary.training.chat.AnswerRules;
import io.tributary.training.chat.Message;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.grammar.JsonSchema;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link LanguageModel} is asked.
 *
 * @param messages a conversation to answer, unless there is a text
 * @param text to continue; null for a conversation
 * @param withinContext whether the answer ends when the context is full. If not, the model goes on
 *     without the oldest half
 * @param thinks whether a reasoning model writes a think block; null for as it was trained
 */
public record Query(
    List<Message> messages,
    @Nullable String text,
    AnswerRules rules,
    GenerationSettings settings,
    boolean withinContext,
    @Nullable Boolean thinks) {

  public static Query answering(
      List<Message> messages, Optional<JsonSchema> schema, GenerationSettings settings) {
    return new Query(messages, null, AnswerRules.of(schema), settings, false, null);
  }

  public static Query continuing(String text, GenerationSettings settings) {
    return new Query(List.of(), text, AnswerRules.of(Optional.empty()), settings, false, null);
  }
}
