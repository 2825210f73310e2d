package io.tributary.client.predict;

import io.tributary.common.usage.Require;
import java.util.List;

/**
 * Answers conversations with a {@link TrainedModel}. It holds native memory, so make one, keep it,
 * and close it.
 *
 * <pre>{@code
 * try (ChatPredictor chat = TrainedModel.open(Path.of("run")).chatPredictor()) {
 *   String text = chat.reply(new ChatRequest().system("Be brief.").user("Hello")).text();
 * }
 * }</pre>
 *
 * <p>Any thread may call it. Concurrent answers share their steps, and a beginning that an earlier
 * request had is not computed again. A request that the model cannot read throws a {@link
 * io.tributary.common.config.UserErrorException} at once.
 */
public final class ChatPredictor implements AutoCloseable {
  private final LanguageModel model;

  ChatPredictor(LanguageModel model) {
    this.model = model;
  }

  /** Waits for the whole answer. */
  public ChatReply reply(ChatRequest request) {
    return stream(request).reply();
  }

  /** Begins an answer, and returns without waiting for it. */
  public ChatStream stream(ChatRequest request) {
    return streams(request, 1).getFirst();
  }

  /**
   * Begins 1 to 16 answers, which share the work on the prompt. With a temperature, they differ.
   */
  public List<ChatStream> streams(ChatRequest request, int count) {
    return MissingLibraries.explained(
            () -> Require.checked(() -> model.start(request.query(), count)))
        .stream()
        .map(answer -> new ChatStream(answer, model))
        .toList();
  }

  /** Cancels the answers that have not ended, and frees the memory. */
  @Override
  public void close() {
    model.close();
  }
}
