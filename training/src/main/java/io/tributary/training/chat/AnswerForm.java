package io.tributary.training.chat;

import static io.tributary.training.chat.Thought.THINK;
import static io.tributary.training.chat.Thought.THINK_END;

import io.tributary.training.grammar.FreeText;
import io.tributary.training.grammar.Grammar;
import io.tributary.training.grammar.JsonSchema;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What an answer may look like, and how it is split: a think block, then text, calls or JSON. */
@NullMarked
final class AnswerForm {
  private enum Progress {
    GROWING,
    CUT,
    WHOLE
  }

  private final @Nullable CallForm calls;
  private final @Nullable Grammar json;
  private final boolean requiresCall;
  private final boolean mayThink;

  /** Whether the prompt has begun the think block. */
  private final boolean inThought;

  /** The notation is needed only if tools are offered. */
  AnswerForm(
      Optional<CallNotation> notation,
      String prompt,
      boolean thinks,
      List<Tool> offered,
      AnswerRules rules) {
    calls = offered.isEmpty() ? null : new CallForm(notation.orElseThrow(), offered, rules);
    json = rules.schema().map(JsonSchema::alone).orElse(null);
    requiresCall = !rules.allowed(offered).isEmpty() && rules.requiresCall();
    mayThink = thinks || (json == null && !requiresCall);
    inThought = Thought.isOpenedBy(prompt);
  }

  /** The keywords of the tools that calls are not bound to. */
  List<String> unbound() {
    return calls == null ? List.of() : calls.unbound();
  }

  /** Empty if any answer will do. */
  Optional<Grammar> grammar() {
    Grammar answer;
    if (calls == null) {
      answer = json;
    } else if (requiresCall) {
      answer = calls.alone();
    } else {
      answer = json == null ? calls.inText() : Grammar.either(json, calls.alone());
    }
    return Optional.ofNullable(answer).map(this::afterThought);
  }

  private Grammar afterThought(Grammar answer) {
    Grammar thought = FreeText.until(THINK_END, answer.mayEnd(), () -> answer);
    return inThought ? thought : mayThink ? Grammar.ifBegins(THINK, thought, answer) : answer;
  }

  /** Returns as much of an unfinished answer as is sure to begin its parts. */
  Reply settled(String written) {
    return mayThink && !inThought && THINK.startsWith(written.stripLeading())
        ? Reply.of("")
        : read(written, Progress.GROWING);
  }

  /**
   * Splits an answer.
   *
   * @param whole whether the model has ended it; if not, what may become markup is left out
   */
  Reply read(String written, boolean whole) {
    return read(written, whole ? Progress.WHOLE : Progress.CUT);
  }

  private Reply read(String written, Progress progress) {
    String answer = calls == null ? written : written.stripLeading();
    if (!inThought && !(mayThink && answer.stripLeading().startsWith(THINK))) {
      return reply("", "", answer, progress);
    }
    int from = inThought ? 0 : answer.indexOf(THINK) + THINK.length();
    int end = answer.indexOf(THINK_END, from);
    if (end < 0) {
      String thought = answer.substring(from);
      return reply(
          progress == Progress.WHOLE ? thought : CallForm.before(THINK_END, thought),
          answer,
          "",
          progress);
    }
    String rest = answer.substring(end + THINK_END.length()).stripLeading();
    String block = answer.substring(0, answer.length() - rest.length());
    return reply(answer.substring(from, end), block, rest, progress);
  }

  private Reply reply(String thought, String block, String rest, Progress progress) {
    boolean whole = progress == Progress.WHOLE;
    boolean grows = progress == Progress.GROWING; // calls are read once, at the end
    Reply said = Reply.of(rest);
    if (calls != null && json == null && !requiresCall) {
      said = grows ? calls.settled(rest) : calls.read(rest, whole);
    } else if (calls != null && isOnlyCalls(calls, rest, whole)) {
      said = new Reply("", "", "", grows ? List.of() : calls.read(rest, whole).calls());
    }
    String content = json == null ? block + said.text() : said.text();
    boolean mayCall = calls != null && json == null && !(whole && said.calls().isEmpty());
    return new Reply(
        thought.strip(), said.text(), mayCall ? content.stripTrailing() : content, said.calls());
  }

  /** Where a call has no mark, JSON may begin as a call does. */
  private boolean isOnlyCalls(CallForm calls, String text, boolean whole) {
    if (json == null || requiresCall) {
      return true;
    }
    Grammar rest = calls.alone().after(text);
    return rest.mayEnd() || (rest.fits() && !(whole && json.matches(text)));
  }
}
