package io.tributary.client.predict;

import io.tributary.training.chat.Reply;
import io.tributary.training.decode.GeneratedText;
import io.tributary.training.decode.ScoredToken;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An answer while it is written. One thread reads it, at its own pace. Once it is closed, or its
 * reader is interrupted, reading throws a {@link java.util.concurrent.CancellationException}.
 */
public final class ChatStream implements AutoCloseable {
  /**
   * What a model has added to its reasoning and to its text. Either may be empty.
   *
   * @param logprobs of the tokens since the last piece, if the request asked for them
   */
  public record Piece(String reasoning, String text, List<TokenProbability> logprobs) {}

  private final Answer answer;
  private final LanguageModel model;
  private @Nullable ChatReply reply;

  ChatStream(Answer answer, LanguageModel model) {
    this.answer = answer;
    this.model = model;
  }

  /**
   * Gives each piece of the reply's text as it is written, on the calling thread, and returns the
   * whole reply. If the consumer throws, the answer is cancelled.
   */
  public ChatReply forEach(Consumer<String> pieces) {
    return forEachPiece(piece -> {
      if (!piece.text().isEmpty()) {
        pieces.accept(piece.text());
      }
    });
  }

  /** The same, with the reasoning and the log probabilities. */
  public ChatReply forEachPiece(Consumer<Piece> pieces) {
    try {
      return MissingLibraries.explained(() -> {
        for (var next = answer.nextPiece(); next.isPresent(); next = answer.nextPiece()) {
          Answer.Piece piece = next.get();
          pieces.accept(new Piece(piece.thought(), piece.text(), spelled(piece.scored())));
        }
        return reply();
      });
    } finally {
      close();
    }
  }

  /** Waits for the whole reply. */
  public ChatReply reply() {
    if (reply == null) {
      reply = MissingLibraries.explained(this::whole);
    }
    return reply;
  }

  /** Waits for the text as {@code tributary predict} prints it, with its think block. */
  public String prediction() {
    return MissingLibraries.explained(() -> answer.message().content());
  }

  private ChatReply whole() {
    GeneratedText text = answer.generated();
    Reply parts = answer.reply();
    return new ChatReply(
        parts.text(),
        parts.thought(),
        parts.calls().stream()
            .map(call -> new ChatReply.ToolCall(call.name(), call.arguments()))
            .toList(),
        spelled(answer.scored()),
        text.ending() == GeneratedText.Ending.LENGTH
            ? ChatReply.Ending.LENGTH
            : parts.calls().isEmpty() ? ChatReply.Ending.STOP : ChatReply.Ending.TOOL_CALLS,
        answer.promptTokens(),
        answer.cachedTokens(),
        text.tokens().size(),
        answer.thoughtTokens(),
        GenerationPredictor.note(answer.note(), text).strip());
  }

  private List<TokenProbability> spelled(List<ScoredToken> tokens) {
    return tokens.stream().map(model::spelled).toList();
  }

  /** Cancels an answer that has not ended. Any thread may call it. */
  @Override
  public void close() {
    answer.cancel();
  }
}
