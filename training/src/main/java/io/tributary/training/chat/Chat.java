package io.tributary.training.chat;

import io.tributary.training.chat.Message.Role;
import io.tributary.training.decode.TokenText;
import io.tributary.training.grammar.Grammar;
import io.tributary.training.grammar.JsonSchema;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;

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
  private List<Tool> tools = List.of();
  private Optional<JsonSchema> schema = Optional.empty();

  /** By the very array of a prompt, which is all that a generator tells of it. */
  private final Map<int[], Grammar> grammars = Collections.synchronizedMap(new WeakHashMap<>());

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

  /** Sets the tools of conversations that have none, and the schema of every answer's text. */
  public Chat offering(List<Tool> tools, Optional<JsonSchema> schema) {
    this.tools = tools;
    this.schema = schema;
    return this;
  }

  /** Keeps a turn for the next prompts. */
  public void remember(String question, String answer) {
    List<Message> all = new ArrayList<>(history);
    all.add(next(question));
    all.add(reply(all, answer));
    if (encoder.writes(all)) { // else no further message could be answered
      history.addAll(all.subList(history.size(), all.size()));
    }
  }

  /** What follows a call is its result. */
  private Message next(String text) {
    boolean called = !history.isEmpty() && !history.get(history.size() - 1).calls().isEmpty();
    return Message.of(called ? Role.TOOL : Role.USER, text);
  }

  /** Returns the model's answer to a conversation with its calls, if it had tools. */
  public Message reply(List<Message> asked, String answer) {
    return toolsOf(asked).isEmpty()
        ? Message.of(Role.ASSISTANT, answer)
        : new AnswerForm(encoder.format().tools()).parsed(answer);
  }

  /** Says what the calls of a conversation's tools are not bound to. */
  public Optional<String> unbound(List<Message> asked) {
    return Optional.of(toolsOf(asked))
        .filter(offered -> !offered.isEmpty() && encoder.format().tools() != null)
        .map(
            offered ->
                new AnswerForm(encoder.format().tools()).schemaOfCalls(offered).unsupported())
        .filter(keywords -> !keywords.isEmpty())
        .map(keywords -> "Calls are not bound to " + String.join(", ", keywords) + ".");
  }

  private List<Tool> toolsOf(List<Message> asked) {
    return Message.toolsOf(asked).isEmpty() ? tools : Message.toolsOf(asked);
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
      do {
        history.subList(0, 2).clear();
      } while (!history.isEmpty() && history.get(0).role() == Role.TOOL);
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
    messages.add(next(question));
    return prompt(messages);
  }

  /** Returns the prompt of a whole conversation, without the turns of this talk. */
  public int[] prompt(List<Message> messages) {
    int[] tokens = encoder.prompt(Message.withTools(messages, tools), thinks);
    if (!toolsOf(messages).isEmpty()) {
      grammars.put(
          tokens, new AnswerForm(encoder.format().tools()).grammar(toolsOf(messages), schema));
    }
    return tokens;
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
    TokenText.Reader answer = new Answer(words.read(before), encoder.answersAfterSpace());
    return Optional.ofNullable(grammars.get(before))
        .or(() -> schema.map(own -> own.before(Grammar.END)))
        .map(grammar -> AnswerForm.afterThought(grammar, thinks && schema.isPresent()))
        .<TokenText.Reader>map(
            grammar -> new BoundAnswer(answer, encoder.spellings(), this::endsText, grammar))
        .orElse(answer);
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
