package io.tributary.training.chat;

import io.tributary.common.config.OneLine;
import io.tributary.training.grammar.JsonSchema;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a model may answer to a conversation.
 *
 * @param schema that an answer's text must fit
 * @param requiresCall whether the answer must call a tool
 * @param tool the only one that may be called; null for any
 * @param singleCall whether the answer ends after its first call
 */
@NullMarked
public record AnswerRules(
    Optional<JsonSchema> schema, boolean requiresCall, @Nullable String tool, boolean singleCall) {

  public static AnswerRules of(Optional<JsonSchema> schema) {
    return new AnswerRules(schema, false, null, false);
  }

  /** Returns the tools that may be called. */
  List<Tool> allowed(List<Tool> offered) {
    List<Tool> allowed =
        offered.stream().filter(each -> tool == null || each.name().equals(tool)).toList();
    if (requiresCall && allowed.isEmpty()) {
      throw new IllegalArgumentException(
          tool == null
              ? "a call is required, but there are no tools: offer some"
              : "a call of "
                  + OneLine.of(tool)
                  + " is required, but it is not among the tools: offer it");
    }
    return allowed;
  }
}
