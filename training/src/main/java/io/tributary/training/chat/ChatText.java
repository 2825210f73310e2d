package io.tributary.training.chat;

import static io.tributary.training.chat.Thought.THINK_END;

import io.tributary.training.chat.ChatTemplate.Given;
import io.tributary.training.chat.Message.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A conversation as the texts that a model trains on. Each answer follows the very prompt that
 * serving gives it. Answers share a text as long as each prompt continues the answer before it, so
 * there are several only if the template rewrites earlier turns.
 */
final class ChatText {
  /** What a piece of a text is. Answers and calls are learned. */
  enum Kind {
    PROMPT,
    ANSWER,
    CALL
  }

  record Piece(Kind kind, String text) {}

  /** The most that a template may write for one conversation. Later answers are cut off. */
  private static final int MAX_CHARACTERS = 4 << 20;

  private final ChatSyntax syntax;
  private final TokenGuard guard;
  private final List<Message> messages;
  private final Given given;
  private final List<List<Piece>> texts = new ArrayList<>();

  /** The pieces of the last text, joined. */
  private String written = "";

  private long characters; // of the texts before it
  private @Nullable String tooLong;

  /**
   * Writes a conversation.
   *
   * @param shortened whether its last message has lost its end, which the model must not learn
   * @param isTooLong whether a prompt leaves no room for an answer
   */
  ChatText(
      ChatSyntax syntax,
      TokenGuard guard,
      List<Message> messages,
      boolean shortened,
      Predicate<String> isTooLong) {
    this.syntax = syntax;
    this.guard = guard;
    this.messages = messages;
    this.given = syntax.template().given(messages, guard);
    String whole = null;
    boolean thinks = false;
    boolean asked = false;
    for (int at = 0; at < messages.size() && tooLong == null; at++) {
      Message message = messages.get(at);
      asked |= message.role() == Role.USER;
      if (asked && message.learned()) {
        thinks = syntax.reasons() && message.content().contains(THINK_END);
        String prompt = given.prompt(at, thinks);
        if (characters > MAX_CHARACTERS || isTooLong.test(prompt)) {
          tooLong = given.text(messages.size(), thinks);
          whole = tooLong;
        } else {
          boolean last = at == messages.size() - 1;
          String text = given.text(at + 1, thinks);
          addPrompt(prompt);
          addAnswer(message, answer(message, prompt, text), !(last && shortened));
          whole = last ? text : null;
        }
      }
    }
    // What follows the last answer is not trained on, but it is shown and counted.
    whole = whole == null ? given.text(messages.size(), thinks) : whole;
    if (tooLong == null && whole.startsWith(written)) {
      addPrompt(whole);
    }
  }

  private void addPrompt(String prompt) {
    if (texts.isEmpty() || !prompt.startsWith(written)) {
      texts.add(new ArrayList<>());
      characters += written.length();
      written = "";
    }
    texts.getLast().add(new Piece(Kind.PROMPT, prompt.substring(written.length())));
    written = prompt;
  }

  /** Returns what an answer adds to its prompt, or else what the template writes for it alone. */
  private String answer(Message message, String prompt, String text) {
    boolean opened = Thought.isOpenedBy(prompt);
    Thought thought =
        syntax.reasons() ? Thought.in(message.content()) : new Thought("", message.content());
    String reasoning = guard.text(thought.reasoning());
    if (text.startsWith(prompt)) {
      String added = text.substring(prompt.length());
      if (added.contains(reasoning.strip())
          && (!opened || added.contains(THINK_END))
          && !opensTurn(added)) {
        return added;
      }
    }
    Message bare = new Message(Role.ASSISTANT, thought.answer(), true, message.calls(), List.of());
    ChatTemplate template = syntax.template();
    Thought own =
        new Thought(
            reasoning,
            template.bare(bare, Message.toolsOf(messages), each -> template.given(each, guard)));
    return opened ? own.afterOpening() : own.content();
  }

  /** A template may open a turn for an answer that its prompt has not opened. */
  private boolean opensTurn(String answer) {
    return guard.beginsWithToken(answer, 0)
        && syntax.endIn(answer) != 0
        && !answer.startsWith(Thought.THINK)
        && syntax.notation().filter(calls -> answer.startsWith(calls.mark())).isEmpty();
  }

  private void addAnswer(Message message, String answer, boolean ends) {
    int end = syntax.endIn(answer);
    String body = end < 0 ? answer : answer.substring(0, end);
    int calls =
        message.calls().isEmpty()
            ? -1
            : body.indexOf(
                syntax.notation().orElseThrow().mark(),
                message.content().contains(THINK_END) ? body.indexOf(THINK_END) : 0);
    calls = calls < 0 ? body.length() : body.substring(0, calls).stripTrailing().length();
    add(Kind.ANSWER, body.substring(0, calls));
    add(Kind.CALL, body.substring(calls));
    if (ends) {
      add(
          Kind.ANSWER,
          syntax
              .ends()
              .filter(token -> answer.startsWith(token, end))
              .findFirst()
              .orElse(syntax.endOf(message)));
    }
  }

  private void add(Kind kind, String text) {
    texts.getLast().add(new Piece(kind, text));
    written += text;
  }

  List<List<Piece>> texts() {
    return texts;
  }

  /**
   * Returns the whole conversation, if answers were left out because their prompts are too long.
   */
  Optional<String> tooLong() {
    return Optional.ofNullable(tooLong);
  }
}
