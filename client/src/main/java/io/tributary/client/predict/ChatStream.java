package io.tributary.client.predict;

import io.tributary.training.chat.Message;
import io.tributary.training.decode.GeneratedText;
import java.util.function.Consumer;

/**
 * An answer while it is written. One thread reads it, at its own pace. Once it is closed, or its
 * reader is interrupted, reading throws a {@link java.util.concurrent.CancellationException}.
 */
public final class ChatStream implements AutoCloseable {
  private final Answer answer;

  ChatStream(Answer answer) {
    this.answer = answer;
  }

  /**
   * Gives each piece of the reply's text as it is written, on the calling thread, and returns the
   * whole reply. If the consumer throws, the answer is cancelled.
   */
  public ChatReply forEach(Consumer<String> pieces) {
    try {
      return MissingLibraries.explained(() -> {
        for (var piece = answer.nextText(); piece.isPresent(); piece = answer.nextText()) {
          pieces.accept(piece.get());
        }
        return whole();
      });
    } finally {
      close();
    }
  }

  /** Waits for the whole reply. */
  public ChatReply reply() {
    return MissingLibraries.explained(this::whole);
  }

  private ChatReply whole() {
    GeneratedText text = answer.generated();
    Message message = answer.message();
    return new ChatReply(
        message.content(),
        message.calls().stream()
            .map(call -> new ChatReply.ToolCall(call.name(), call.arguments()))
            .toList(),
        text.ending() == GeneratedText.Ending.LENGTH
            ? ChatReply.Ending.LENGTH
            : message.calls().isEmpty() ? ChatReply.Ending.STOP : ChatReply.Ending.TOOL_CALLS,
        answer.promptTokens(),
        answer.cachedTokens(),
        text.tokens().size(),
        GenerationPredictor.note(answer.note(), text).strip());
  }

  /** Cancels an answer that has not ended. Any thread may call it. */
  @Override
  public void close() {
    answer.cancel();
  }
}
