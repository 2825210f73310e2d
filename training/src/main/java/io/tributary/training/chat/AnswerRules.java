package io.tributary.training.chat;

import io.tributary.common.config.OneLine;
import io.tributary.training.grammar.JsonSchema;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a model may answer to a conversation.
 *
 * @param schema that an answer's text must fit
 * @param requiresCall whether the answer must call a tool
 * @param only the names of the tools that may be called; null for all
 * @param singleCall whether the answer ends after its first call
 */
@NullMarked
public record AnswerRules(
    Optional<JsonSchema> schema,
    boolean requiresCall,
    @Nullable Set<String> only,
    boolean singleCall) {

  public static AnswerRules of(Optional<JsonSchema> schema) {
    return new AnswerRules(schema, false, null, false);
  }

  public AnswerRules withSchema(JsonSchema other) {
    return new AnswerRules(Optional.of(other), requiresCall, only, singleCall);
  }

  public AnswerRules requiringCall() {
    return new AnswerRules(schema, true, only, singleCall);
  }

  public AnswerRules withOnly(Set<String> names) {
    return new AnswerRules(schema, requiresCall, Set.copyOf(names), singleCall);
  }

  public AnswerRules withSingleCall() {
    return new AnswerRules(schema, requiresCall, only, true);
  }

  /** Returns the tools that may be called. */
  List<Tool> allowed(List<Tool> offered) {
    for (String name : only == null ? Set.<String>of() : only) {
      if (offered.stream().noneMatch(each -> each.name().equals(name))) {
        throw new IllegalArgumentException(
            "a call of %s is %s, but it is not among the tools: offer it"
                .formatted(OneLine.of(name), requiresCall ? "required" : "allowed"));
      }
    }
    List<Tool> allowed =
        offered.stream().filter(each -> only == null || only.contains(each.name())).toList();
    if (requiresCall && allowed.isEmpty()) {
      throw new IllegalArgumentException("a call is required, but there are no tools: offer some");
    }
    return allowed;
  }
}
