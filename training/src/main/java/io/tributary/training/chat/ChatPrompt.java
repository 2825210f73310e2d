package io.tributary.training.chat;

import io.tributary.common.config.OneLine;
import io.tributary.training.decode.TokenText;
import io.tributary.training.grammar.Grammar;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * One conversation, as generation sees it: its tokens, what may be answered, and how the answer is
 * read. Whatever text a generator names, the prompt is this conversation.
 */
@NullMarked
public final class ChatPrompt implements TokenText {
  private final ChatEncoder encoder;
  private final TokenText words;
  private final int[] tokens;
  private final int endOfTurn;
  private final AnswerForm form;
  private final Optional<Grammar> grammar;

  /**
   * Writes a conversation in the model's format.
   *
   * @param thinks whether a reasoning model writes a think block first
   * @throws IllegalArgumentException if the format cannot write it, or the rules do not fit it
   */
  public ChatPrompt(
      ChatEncoder encoder,
      TokenText words,
      List<Message> messages,
      boolean thinks,
      AnswerRules rules) {
    this.encoder = encoder;
    this.words = words;
    this.endOfTurn = encoder.endOfTurn();
    String text = encoder.promptText(messages, thinks);
    this.tokens = encoder.prompt(messages, text);
    this.form = new AnswerForm(encoder.notation(), text, thinks, Message.toolsOf(messages), rules);
    this.grammar = form.grammar();
  }

  /** Says what the calls are not bound to. */
  public Optional<String> unbound() {
    return form.unbound().isEmpty()
        ? Optional.empty()
        : Optional.of(
            "Calls are not bound to " + OneLine.of(String.join(", ", form.unbound()), 1_000) + ".");
  }

  /**
   * Splits an answer into its thought, its text and its calls.
   *
   * @param whole whether the model has ended it; if not, what may become markup is left out
   */
  public Reply reply(String answer, boolean whole) {
    return form.read(answer, whole);
  }

  /** Returns as much of an unfinished answer as is sure to begin its {@link #reply}. */
  public Reply settled(String answer) {
    return form.settled(answer);
  }

  /** Counts an answer's tokens up to the end of its think block, or all if that has no end. */
  public int thoughtTokens(List<Integer> answer) {
    StringBuilder bytes = new StringBuilder();
    int count = 0;
    for (int searched = 0;
        count < answer.size() && bytes.indexOf(Thought.THINK_END, searched) < 0;
        count++) {
      searched = bytes.length() - Thought.THINK_END.length();
      byte[] token = encoder.spellings().spelling(answer.get(count));
      bytes.append(new String(token, StandardCharsets.ISO_8859_1));
    }
    return count;
  }

  @Override
  public int[] prompt(String ignored) {
    return tokens;
  }

  @Override
  public int[] source(String ignored) {
    return tokens;
  }

  @Override
  public int[] start() {
    return words.start();
  }

  @Override
  public int tokens() {
    return words.tokens();
  }

  @Override
  public int endOfText() {
    return endOfTurn;
  }

  @Override
  public boolean endsText(int token) {
    return encoder.ends(token) || words.endsText(token);
  }

  @Override
  public TokenText.Reader read(int[] before) {
    TokenText.Reader answer = new Answer(words.read(before), encoder.answersAfterSpace());
    return grammar
        .<TokenText.Reader>map(
            own -> new BoundAnswer(answer, encoder.spellings(), this::endsText, own))
        .orElse(answer);
  }

  /** Leaves out the space that belongs to the format, and spells the special tokens of calls. */
  private final class Answer implements TokenText.Reader {
    private final TokenText.Reader text;
    private boolean expectsSpace;

    Answer(TokenText.Reader text, boolean expectsSpace) {
      this.text = text;
      this.expectsSpace = expectsSpace;
    }

    @Override
    public byte[] next(int token) {
      byte[] decoded = text.next(token);
      byte[] bytes = encoder.spoken(token).orElse(decoded);
      boolean drops = expectsSpace && bytes.length > 0 && bytes[0] == ' ';
      expectsSpace &= bytes.length == 0;
      return drops ? Arrays.copyOfRange(bytes, 1, bytes.length) : bytes;
    }

    @Override
    public TokenText.Reader copy() {
      return new Answer(text.copy(), expectsSpace);
    }
  }
}
