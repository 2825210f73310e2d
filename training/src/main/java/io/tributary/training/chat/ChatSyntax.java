package io.tributary.training.chat;

import static io.tributary.training.chat.Probes.ANSWER;
import static io.tributary.training.chat.Probes.FOLLOW_UP;
import static io.tributary.training.chat.Probes.QUESTION;
import static io.tributary.training.chat.Probes.gaps;
import static io.tributary.training.chat.Probes.unlessRefused;

import io.tributary.training.jinja.TemplateException;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A chat template, and what a reader of the model's answers must know of it. */
final class ChatSyntax {
  private final ChatTemplate template;
  private final List<String> added;
  private final boolean reasons;
  private final boolean answersAfterSpace;
  private final String endOfTurn;
  private String endOfCalls;
  private @Nullable CallNotation notation;
  private String whyNoCalls = "";

  /**
   * Tries a template.
   *
   * @param added the tokenizer's added tokens, among which are the ends of answers
   * @throws TemplateException if it is of no use
   */
  ChatSyntax(ChatTemplate template, Collection<String> added) {
    this.template = template;
    this.added = added.stream().filter(token -> !token.isBlank()).toList();
    this.reasons = template.reasons();
    this.answersAfterSpace = template.beforeText(List.of()).endsWith(" ");
    String last =
        gaps(template.text(List.of(QUESTION, ANSWER)), QUESTION.content(), ANSWER.content()).get(2);
    this.endOfTurn =
        firstToken(last)
            .or(() -> firstToken(beforeFollowUp())) // GLM ends an answer by beginning the next turn
            .orElseThrow(() -> new TemplateException("it ends an answer with no special token"));
    this.endOfCalls = endOfTurn;
    try {
      endOfCalls = findEndOfCalls();
      notation = CallNotation.of(calls -> upToEnd(written(calls)));
    } catch (TemplateException another) {
      whyNoCalls = unlessRefused(() -> CallNotation.refusal(template)).orElse("it writes no calls");
    }
  }

  private String beforeFollowUp() {
    String prompt = template.prompt(List.of(QUESTION, ANSWER, FOLLOW_UP), false);
    return gaps(prompt, ANSWER.content(), FOLLOW_UP.content()).get(1);
  }

  private String written(ToolCall... calls) {
    return template.bare(Probes.calling(calls), Probes.TOOLS, template::given);
  }

  private String upToEnd(String answer) {
    int end = endIn(answer);
    return end < 0 ? answer : answer.substring(0, end);
  }

  /** Where a turn goes on after a result, the model ends its calls by beginning the result. */
  private String findEndOfCalls() {
    String one = written(Probes.CALL).strip();
    if (one.contains(endOfTurn)) {
      return endOfTurn;
    }
    String two = written(Probes.CALL, Probes.OTHER_CALL);
    return added.stream()
        .filter(token -> one.endsWith(token) && two.indexOf(token) == two.lastIndexOf(token))
        .max(Comparator.comparingInt(String::length))
        .or(() -> firstToken(gaps(withResult(), one, Probes.RESULT.content()).get(1)))
        .orElseThrow(() -> new TemplateException("it ends a call with no special token"));
  }

  private String withResult() {
    return template.prompt(
        Probes.withTools(QUESTION, Probes.calling(Probes.CALL), Probes.RESULT), false);
  }

  private Optional<String> firstToken(String text) {
    return added.stream()
        .filter(text::contains)
        .min(
            Comparator.<String>comparingInt(text::indexOf)
                .thenComparing(String::length, Comparator.reverseOrder()));
  }

  /** Returns where the first token stands that ends an answer, or -1. */
  int endIn(String answer) {
    return ends().mapToInt(answer::indexOf).filter(at -> at >= 0).min().orElse(-1);
  }

  Stream<String> ends() {
    return Stream.of(endOfTurn, endOfCalls);
  }

  String endOf(Message answer) {
    return answer.calls().isEmpty() ? endOfTurn : endOfCalls;
  }

  String endOfTurn() {
    return endOfTurn;
  }

  ChatTemplate template() {
    return template;
  }

  boolean reasons() {
    return reasons;
  }

  /** Whether the model writes a space before its answer, which is the template's. */
  boolean answersAfterSpace() {
    return answersAfterSpace;
  }

  /** Empty if calls cannot be read. */
  Optional<CallNotation> notation() {
    return Optional.ofNullable(notation);
  }

  String whyNoCalls() {
    return whyNoCalls;
  }

  /** Returns what is written around messages, without a think block. */
  String aroundMessages() {
    String prompt =
        unlessRefused(
                () -> template.prompt(List.of(Probes.SYSTEM, QUESTION, ANSWER, FOLLOW_UP), false))
            .orElseGet(() -> template.prompt(List.of(QUESTION, ANSWER, FOLLOW_UP), false));
    return prompt.replaceAll("Probe\\w+|</?think>", "\0") + endOfTurn + "\0" + endOfCalls;
  }

  /** The same for tools, calls and results. */
  String aroundTools() {
    return notation == null
        ? ""
        : unlessRefused(this::withResult).orElse("").replaceAll("</?think>", "\0")
            + notation.markup();
  }
}
