package io.tributary.training.chat;

import io.tributary.training.chat.Message.Role;
import io.tributary.training.decode.TokenText;
import io.tributary.training.grammar.Grammar;
import io.tributary.training.grammar.JsonSchema;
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
  private final Optional<AnswerForm> form;
  private final Optional<Grammar> grammar;
  private final Optional<JsonSchema> schema;
  private final List<String> unbound;
  private final boolean hidesThought;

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
    List<Tool> tools = rules.allowed(Message.toolsOf(messages));
    this.encoder = encoder;
    this.words = words;
    this.tokens = encoder.prompt(messages, thinks);
    this.schema = rules.schema();
    this.form =
        tools.isEmpty() ? Optional.empty() : Optional.of(new AnswerForm(encoder.format().tools()));
    this.hidesThought = thinks && schema.isPresent();
    Optional<JsonSchema> call = form.map(own -> own.schemaOfCalls(tools));
    this.unbound = call.map(JsonSchema::unsupported).orElse(List.of());
    this.grammar =
        form.map(own -> own.grammar(call.orElseThrow(), rules))
            .or(() -> schema.map(own -> own.before(Grammar.END)))
            .map(own -> AnswerForm.afterThought(own, hidesThought));
  }

  /** Says what the calls are not bound to. */
  public Optional<String> unbound() {
    return unbound.isEmpty()
        ? Optional.empty()
        : Optional.of("Calls are not bound to " + String.join(", ", unbound) + ".");
  }

  /** Splits an answer into its text and its calls. Under a schema, the text is the JSON alone. */
  public Message reply(String answer) {
    int end = answer.indexOf(ChatText.THINK_END);
    String text =
        hidesThought && end >= 0 && !schema.orElseThrow().accepts(answer)
            ? answer.substring(end + ChatText.THINK_END.length()).stripLeading()
            : answer;
    return form.map(own -> own.parsed(text)).orElseGet(() -> Message.of(Role.ASSISTANT, text));
  }

  /** Returns how much of an unfinished answer is sure to begin the text of its {@link #reply}. */
  public int settled(String answer) {
    if (form.isEmpty() && !hidesThought) {
      return answer.length();
    }
    if (hidesThought || !answer.equals(answer.stripLeading())) { // a call would strip the text
      return 0;
    }
    String mark = form.orElseThrow().mark();
    int end = answer.indexOf(mark);
    if (end < 0) {
      end = Math.max(0, answer.length() - mark.length());
      while (!mark.startsWith(answer.substring(end))) {
        end++;
      }
    }
    return answer.substring(0, end).stripTrailing().length();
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
    return encoder.endOfTurn();
  }

  @Override
  public boolean endsText(int token) {
    return token == endOfText() || words.endsText(token);
  }

  @Override
  public TokenText.Reader read(int[] before) {
    TokenText.Reader answer = new Answer(words.read(before), encoder.answersAfterSpace());
    return grammar
        .<TokenText.Reader>map(
            own -> new BoundAnswer(answer, encoder.spellings(), this::endsText, own))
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
