package io.tributary.training.decode.internal.texts;

import io.tributary.training.decode.GeneratedText;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.decode.TokenChoice.SamplingSettings;
import io.tributary.training.decode.TokenSampler;
import io.tributary.training.decode.TokenText;
import io.tributary.training.decode.internal.texts.GrowingText.CharacterStream;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.engine.RunningBatch;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** One text while its tokens are drawn. Only its {@link #result} is safe on any thread. */
@NullMarked
public final class Continuation implements RunningBatch.Text {
  private final int[] prompt;
  private final int[] source;
  private final int maxTokens;
  private final TokenSampler sampler;
  private final GrowingText text;
  private final Consumer<String> pieces;
  private final CharacterStream characters = new CharacterStream();
  private final CompletableFuture<GeneratedText> result = new CompletableFuture<>();
  private int toldBytes;
  private volatile int reusedTokens;

  /**
   * Prepares a text.
   *
   * @param settings with a choice that draws
   * @param source what an encoder reads; none for a decoder alone
   * @param occurrence from 1; the same seed and prompt give another text for each
   * @param pieces gets whole characters, on the thread that computes
   */
  public Continuation(
      TokenText vocabulary,
      GenerationSettings settings,
      int[] prompt,
      int[] source,
      int occurrence,
      Consumer<String> pieces) {
    SamplingSettings sampling = (SamplingSettings) settings.choice();
    this.prompt = prompt;
    this.source = source;
    this.maxTokens = Math.min(settings.maxTokens(), settings.maxBytes());
    this.text = new GrowingText(vocabulary, settings, prompt);
    this.sampler = new TokenSampler(sampling, prompt, vocabulary.tokens(), occurrence);
    this.pieces = pieces;
  }

  /** Cancelling it ends the work. */
  public CompletableFuture<GeneratedText> result() {
    return result;
  }

  public int reusedTokens() {
    return reusedTokens;
  }

  @Override
  public int[] prompt() {
    return prompt;
  }

  @Override
  public int[] source() {
    return source;
  }

  @Override
  public int maxTokens() {
    return maxTokens;
  }

  @Override
  public boolean hasEnded() {
    return result.isDone();
  }

  @Override
  public void reused(int tokens) {
    reusedTokens = tokens;
  }

  @Override
  public int next(float[] logits, int from) {
    if (hasEnded()) {
      return DecodingEngine.IDLE;
    }
    int token = sampler.draw(logits, from, text::allows, text::isBlank);
    if (token == TokenText.NO_TOKEN) {
      text.cutOff();
    } else {
      text.append(token);
    }
    String piece = text.settled(characters, toldBytes);
    toldBytes = text.settledBytes();
    if (!piece.isEmpty()) {
      pieces.accept(piece);
    }
    if (text.ending().isEmpty()) {
      return token;
    }
    result.complete(text.finished());
    return DecodingEngine.IDLE;
  }
}
