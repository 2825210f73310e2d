package io.tributary.client.predict;

import io.tributary.common.runtime.Daemons;
import io.tributary.training.chat.ChatPrompt;
import io.tributary.training.chat.Message;
import io.tributary.training.decode.Continuation;
import io.tributary.training.decode.GeneratedText;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;

/**
 * A language model's answer while it is written. Its pieces wait here, so that a slow reader holds
 * up no other text. One thread reads it, and any may cancel it.
 */
public final class Answer {
  private final BlockingQueue<Optional<String>> pieces;
  private final Continuation text;
  private final @Nullable ChatPrompt chat;
  private final int promptTokens;
  private final String note;
  private String written = "";
  private int given;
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

  /** Waits for more of the text of {@link #message}; empty at its end. */
  public Optional<String> nextText() {
    return next(true);
  }

  /** The same for all that the model writes, with its calls as they are spelled. */
  public Optional<String> nextWritten() {
    return next(false);
  }

  private Optional<String> next(boolean parsed) {
    while (!exhausted) {
      Optional<String> piece = await(pieces::take);
      exhausted = piece.isEmpty();
      if (exhausted) {
        written = parsed ? message().content() : generated().text();
      } else {
        written += piece.get();
      }
      int from = given;
      given =
          Math.max(
              given,
              exhausted || !parsed || chat == null ? written.length() : chat.settled(written));
      if (given > from) {
        return Optional.of(written.substring(from, given));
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

  /** Waits for the end, and splits the answer into its text and its calls. */
  public Message message() {
    String whole = generated().text();
    return chat == null ? Message.of(Message.Role.ASSISTANT, whole) : chat.reply(whole);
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
