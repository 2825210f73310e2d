package io.tributary.training.decode;

import io.tributary.training.decode.GrowingText.CharacterStream;
import io.tributary.training.decode.TokenChoice.SamplingSettings;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.engine.RunningBatch;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One text while it is generated. Its {@link #result} and {@link #scored} are safe on any thread.
 */
@NullMarked
public final class Continuation implements RunningBatch.Text {
  final TokenText vocabulary;
  final GenerationSettings settings;
  private final int[] prompt;
  private final int[] source;
  private final @Nullable TokenSampler sampler; // a beam search draws nothing
  private final GrowingText text;
  private final Consumer<String> pieces;
  private final CharacterStream characters = new CharacterStream();
  private final CompletableFuture<GeneratedText> result = new CompletableFuture<>();
  private final List<ScoredToken> scored = Collections.synchronizedList(new ArrayList<>());
  private final List<Integer> scoredByPiece = new ArrayList<>(List.of(0)); // guarded by scored
  private final Drafts drafts = new Drafts();
  private int toldBytes;
  private volatile int reusedTokens;

  /**
   * Prepares a text.
   *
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
    this.vocabulary = vocabulary;
    this.settings = settings;
    this.prompt = prompt;
    this.source = source;
    this.text = new GrowingText(vocabulary, settings, prompt);
    this.sampler =
        settings.choice() instanceof SamplingSettings sampling
            ? new TokenSampler(sampling, prompt, vocabulary.tokens(), occurrence)
            : null;
    this.pieces = pieces;
  }

  /** Cancelling it ends the work. */
  public CompletableFuture<GeneratedText> result() {
    return result;
  }

  public int reusedTokens() {
    return reusedTokens;
  }

  /** The tokens so far, if the settings ask for scores. That which ends the text has none. */
  public List<ScoredToken> scored() {
    return List.copyOf(scored);
  }

  /** Those that came with a piece, counted from 0. One past the last piece has the rest. */
  public List<ScoredToken> scored(int piece) {
    synchronized (scored) {
      int end = piece + 1 < scoredByPiece.size() ? scoredByPiece.get(piece + 1) : scored.size();
      return List.copyOf(scored.subList(scoredByPiece.get(piece), end));
    }
  }

  boolean isDrawn() {
    return sampler != null;
  }

  /** Ends with what a beam search has found. */
  void finish(GeneratedText found) {
    if (!found.text().isEmpty()) {
      tell(found.text());
    }
    result.complete(found);
  }

  private void tell(String piece) {
    synchronized (scored) {
      scoredByPiece.add(scored.size());
    }
    pieces.accept(piece);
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
    return Math.min(settings.maxTokens(), settings.maxBytes());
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
    try {
      return hasEnded() ? DecodingEngine.IDLE : grow(logits, from);
    } catch (RuntimeException | StackOverflowError e) { // the other texts of the step go on
      result.completeExceptionally(e);
      return DecodingEngine.IDLE;
    }
  }

  @Override
  public int[] draft(int[] tokens, int max) {
    try {
      return drafts.after(tokens, text.reader(), max);
    } catch (RuntimeException | StackOverflowError e) { // only a token that is chosen may fail
      return new int[0];
    }
  }

  private int grow(float[] logits, int from) {
    int token = Objects.requireNonNull(sampler).draw(logits, from, text.reader());
    if (token == TokenText.NO_TOKEN) {
      text.cutOff();
    } else {
      text.append(token);
      if (settings.alternatives().isPresent() && !vocabulary.endsText(token)) {
        float[] row = Arrays.copyOfRange(logits, from, from + vocabulary.tokens());
        scored.add(ScoredToken.of(token, row, settings.alternatives().getAsInt()));
      }
    }
    String piece = text.settled(characters, toldBytes);
    toldBytes = text.settledBytes();
    if (!piece.isEmpty()) {
      tell(piece);
    }
    if (text.ending().isEmpty()) {
      return token;
    }
    result.complete(text.finished());
    return DecodingEngine.IDLE;
  }
}
