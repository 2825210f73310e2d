package io.tributary.training.chat;

import io.tributary.training.chat.Message.Role;
import io.tributary.training.decode.TokenText;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * A talk with a model. As the vocabulary of a generator, it makes each prompt the user's next
 * message.
 */
public final class Chat implements TokenText {
  private final ChatEncoder encoder;
  private final TokenText words;
  private final Optional<Message> system;
  private final boolean thinks;
  private final List<Message> history = new ArrayList<>();

  /**
   * Begins a talk.
   *
   * @param thinks whether a reasoning model writes a think block first
   */
  public Chat(ChatEncoder encoder, TokenText words, Optional<String> system, boolean thinks) {
    this.encoder = encoder;
    this.words = words;
    this.system = system.map(text -> Message.of(Role.SYSTEM, text));
    this.thinks = thinks;
  }

  /** Keeps a turn for the next prompts. */
  public void remember(String question, String answer) {
    List<Message> turn =
        List.of(Message.of(Role.USER, question), Message.of(Role.ASSISTANT, answer));
    if (encoder.writes(turn)) { // else no further message could be answered
      history.addAll(turn);
    }
  }

  /** Begins anew. */
  public void forget() {
    history.clear();
  }

  /**
   * Forgets the oldest turns until a question and its answer fit into so many positions, and says
   * whether it had to.
   *
   * @throws IllegalArgumentException if the question alone does not fit
   */
  public boolean makeRoom(String question, int answerTokens, int positions) {
    int before = history.size();
    while (!history.isEmpty()
        && prompt(question).length > positions - Math.min(answerTokens, positions / 2)) {
      history.subList(0, 2).clear();
    }
    int tokens = prompt(question).length;
    if (tokens > positions) {
      throw new IllegalArgumentException(
          "the message has %d tokens in its chat format but the model reads %d: shorten it"
              .formatted(tokens, positions));
    }
    return history.size() < before;
  }

  @Override
  public int[] prompt(String question) {
    List<Message> messages = new ArrayList<>(system.stream().toList());
    messages.addAll(history);
    messages.add(Message.of(Role.USER, question));
    return prompt(messages);
  }

  /** Returns the prompt of a whole conversation, without the turns of this talk. */
  public int[] prompt(List<Message> messages) {
    return encoder.prompt(messages, thinks);
  }

  @Override
  public int[] source(String question) {
    return prompt(question);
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
    return encoder.endOfTurn();
  }

  @Override
  public boolean endsText(int token) {
    return token == endOfText() || words.endsText(token);
  }

  @Override
  public TokenText.Reader read(int[] before) {
    return new Answer(words.read(before), encoder.answersAfterSpace());
  }

  /** Leaves out the space that belongs to the format. */
  private static final class Answer implements TokenText.Reader {
    private final TokenText.Reader text;
    private boolean expectsSpace;

    Answer(TokenText.Reader text, boolean expectsSpace) {
      this.text = text;
      this.expectsSpace = expectsSpace;
    }

    @Override
    public byte[] next(int token) {
      byte[] bytes = text.next(token);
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
