package io.tributary.client.predict;

import io.tributary.common.runtime.Daemons;
import io.tributary.training.chat.ChatPrompt;
import io.tributary.training.chat.Message;
import io.tributary.training.chat.Reply;
import io.tributary.training.decode.Continuation;
import io.tributary.training.decode.GeneratedText;
import io.tributary.training.decode.ScoredToken;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A language model's answer while it is written. Its pieces wait here, so that a slow reader holds
 * up no other text. One thread reads it, and any may cancel it.
 */
public final class Answer {
  /**
   * What has been added to the {@link #reply}.
   *
   * @param scored the tokens since the last piece, if the settings ask for scores
   */
  public record Piece(String thought, String text, List<ScoredToken> scored) {}

  private final BlockingQueue<Optional<String>> pieces;
  private final Continuation text;
  private final @Nullable ChatPrompt chat;
  private final int promptTokens;
  private final String note;
  private String written = "";
  private int taken;
  private int givenThought;
  private int givenText;
  private boolean exhausted;

  Answer(
      BlockingQueue<Optional<String>> pieces,
      Continuation text,
      @Nullable ChatPrompt chat,
      int promptTokens,
      String note) {
    this.pieces = pieces;
    this.text = text;
    this.chat = chat;
    this.promptTokens = promptTokens;
    this.note = note;
    var _ = text.result().whenComplete((_, _) -> pieces.add(Optional.empty()));
  }

  /** Waits for more of the {@link #reply}; empty at its end. */
  public Optional<Piece> nextPiece() {
    return next(this::soFar);
  }

  /** The same for the content of the {@link #message}. */
  public Optional<String> nextText() {
    return next(() -> Reply.of(soFar().content())).map(Piece::text);
  }

  /** The same for all that the model writes, with its calls as they are spelled. */
  public Optional<String> nextWritten() {
    return next(() -> Reply.of(exhausted ? generated().text() : written)).map(Piece::text);
  }

  private Reply soFar() {
    return exhausted ? reply() : chat == null ? Reply.of(written) : chat.settled(written);
  }

  private Optional<Piece> next(Supplier<Reply> reading) {
    List<ScoredToken> scored = new ArrayList<>();
    while (!exhausted) {
      Optional<String> more = await(pieces::take);
      exhausted = more.isEmpty();
      written += more.orElse("");
      Reply now = reading.get();
      scored.addAll(text.scored(taken++));
      Piece piece =
          new Piece(now.thought().substring(givenThought), now.text().substring(givenText), scored);
      givenThought = now.thought().length();
      givenText = now.text().length();
      if (!piece.thought().isEmpty()
          || !piece.text().isEmpty()
          || (exhausted && !scored.isEmpty())) {
        return Optional.of(piece);
      }
    }
    return Optional.empty();
  }

  /** Waits for the end. */
  public GeneratedText generated() {
    return await(text.result()::get);
  }

  private <T> T await(Callable<T> waiting) {
    try {
      return waiting.call();
    } catch (InterruptedException e) {
      cancel();
      Thread.currentThread().interrupt();
      throw new CancellationException("the thread was interrupted");
    } catch (Exception e) {
      Daemons.resultOf(text.result()); // throws the model's own failure
      throw new IllegalStateException(e);
    }
  }

  /** Waits for the end, and splits the answer. */
  public Reply reply() {
    GeneratedText whole = generated();
    return chat == null
        ? Reply.of(whole.text())
        : chat.reply(whole.text(), whole.ending() != GeneratedText.Ending.LENGTH);
  }

  /** The same, as a conversation keeps it. */
  public Message message() {
    Reply reply = reply();
    return new Message(Message.Role.ASSISTANT, reply.content(), true, reply.calls(), List.of());
  }

  /** Waits for the end, and counts the tokens of a think block that is not empty. */
  public int thoughtTokens() {
    return chat == null || reply().thought().isEmpty()
        ? 0
        : chat.thoughtTokens(generated().tokens());
  }

  /** The tokens so far, if the settings ask for scores. */
  public List<ScoredToken> scored() {
    return text.scored();
  }

  public int promptTokens() {
    return promptTokens;
  }

  public int cachedTokens() {
    return text.reusedTokens();
  }

  /** What is unusual about the prompt; empty if nothing is. */
  public String note() {
    return note;
  }

  public void cancel() {
    text.result().cancel(false);
  }
}
