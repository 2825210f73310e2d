package io.tributary.training.chat;

import io.tributary.training.chat.Message.Role;
import io.tributary.training.tokens.TokenLimit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The turns of a talk with a model, as far as they fit into its context. */
public final class Chat {
  private final ChatEncoder encoder;
  private final Optional<Message> system;
  private final List<Tool> tools;
  private final boolean thinks;
  private final List<Message> history = new ArrayList<>();

  /**
   * Begins a talk.
   *
   * @param thinks whether a reasoning model writes a think block first
   */
  public Chat(ChatEncoder encoder, Optional<String> system, List<Tool> tools, boolean thinks) {
    this.encoder = encoder;
    this.system = system.map(text -> Message.of(Role.SYSTEM, text));
    this.tools = tools;
    this.thinks = thinks;
  }

  /** Keeps a turn for the next prompts. */
  public void remember(String question, Message answer) {
    List<Message> all = new ArrayList<>(history);
    all.add(next(question));
    all.add(answer);
    if (encoder.writes(all)) { // else no further message could be answered
      history.addAll(all.subList(history.size(), all.size()));
    }
  }

  /** What follows a call is its result. */
  private Message next(String text) {
    boolean called = !history.isEmpty() && !history.get(history.size() - 1).calls().isEmpty();
    return Message.of(called ? Role.TOOL : Role.USER, text);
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
        && tokensWith(question) > positions - Math.min(answerTokens, positions / 2)) {
      do {
        history.subList(0, 2).clear();
      } while (!history.isEmpty() && history.get(0).role() == Role.TOOL);
    }
    int tokens = tokensWith(question);
    if (tokens > positions) {
      throw new IllegalArgumentException(
          "the message has %s in its chat format but the model reads %d: shorten it"
              .formatted(new TokenLimit(positions).describe(tokens), positions));
    }
    return history.size() < before;
  }

  private int tokensWith(String question) {
    return encoder.prompt(with(question), thinks).length;
  }

  /** Returns the whole conversation that ends with this message. */
  public List<Message> with(String question) {
    List<Message> messages = new ArrayList<>(system.stream().toList());
    messages.addAll(history);
    messages.add(next(question));
    return Message.withTools(messages, tools);
  }
}
