package io.tributary.training.decode.internal.texts;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.runtime.Daemons;
import io.tributary.training.decode.DecodingEngines;
import io.tributary.training.decode.GeneratedText;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.decode.TextGenerator;
import io.tributary.training.decode.TokenText;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.DecodedModel;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.engine.KeptEngine;
import io.tributary.training.engine.RunningBatch;
import io.tributary.training.finetune.FineTunedDecoder;
import io.tributary.training.finetune.PrefixCachedBatch;
import io.tributary.training.torch.LocalTorch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The one thread that owns a language model. Any thread may give it texts, which it admits between
 * two steps. It loads the weights for the first one.
 */
@NullMarked
public final class DecodingLoop implements AutoCloseable {

  /** Most texts that share a step. Others wait in their order. */
  public static final int MAX_RUNNING = 64;

  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(Daemons.named("language-model"));
  private final TextModelConfig config;
  private final float[] parameters;
  private final boolean cached;
  private final int positions;

  // Only the thread uses these.
  private final Queue<Continuation> waiting = new ArrayDeque<>();
  private final List<Continuation> running = new ArrayList<>();
  private final KeptEngine forBeams;
  private @Nullable RunningBatch batch;
  private long bytesOfBeams;

  /**
   * Starts the thread.
   *
   * @param cached false computes every position anew for each token
   */
  public DecodingLoop(TextModelConfig config, float[] parameters, boolean cached, int threads) {
    DecodedModel.requireGenerative(config);
    DecodedModel.requireCount(config, parameters);
    this.config = config;
    this.parameters = parameters;
    this.cached = cached;
    this.positions = FineTunedDecoder.positions(config);
    this.forBeams = new KeptEngine(engines());
    thread.execute(() -> ComputeThreads.useOnThisThread(threads));
  }

  private DecodingEngine.Factory engines() {
    return cached ? DecodingEngines.cached() : DecodingEngines.uncached();
  }

  /** Most tokens that the model reads at once. */
  public int positions() {
    return positions;
  }

  /** Admits texts together, so that their steps do not depend on the timing of threads. */
  public void start(List<Continuation> texts) {
    thread.execute(() -> {
      boolean idle = running.isEmpty() && waiting.isEmpty();
      waiting.addAll(texts);
      if (idle) {
        step();
      }
    });
  }

  /** Continues one prompt by beam search. The other texts pause for it. */
  public CompletableFuture<GeneratedText> search(
      TokenText vocabulary, String prompt, GenerationSettings settings) {
    return CompletableFuture.supplyAsync(
        () -> {
          TextGenerator.Generation found =
              new TextGenerator(config, parameters, vocabulary, forBeams)
                  .generate(List.of(prompt), settings, TextGenerator.Listener.none());
          bytesOfBeams = found.cacheBytes();
          return found.texts().get(0);
        },
        thread);
  }

  public long cacheBytes() {
    return Daemons.resultOf(
        CompletableFuture.supplyAsync(
            () -> bytesOfBeams + (batch == null ? 0 : batch.cacheBytes()), thread));
  }

  /** Queues itself again behind the texts that have arrived meanwhile. */
  private void step() {
    try {
      admit();
      if (batch != null) {
        batch.step();
      }
    } catch (RuntimeException | Error e) { // the callers get it, and later texts a new engine
      running.forEach(text -> text.result().completeExceptionally(e));
      closeBatch();
    } finally {
      running.removeIf(Continuation::hasEnded);
      stepAgain();
    }
  }

  private synchronized void stepAgain() {
    if (!thread.isShutdown() && !(running.isEmpty() && waiting.isEmpty())) {
      thread.execute(this::step);
    }
  }

  private void admit() {
    waiting.removeIf(Continuation::hasEnded);
    while (!waiting.isEmpty() && running.size() < MAX_RUNNING) {
      Continuation text = waiting.remove();
      running.add(text);
      if (batch == null) {
        batch =
            cached
                    && config instanceof TransformerConfig tuned
                    && tuned.base() != null
                    && !LocalTorch.computes(tuned)
                ? new PrefixCachedBatch(tuned, parameters)
                : new RestartedBatch(config, parameters, positions, engines());
      }
      try {
        batch.add(text);
      } catch (UserErrorException | IllegalArgumentException e) {
        text.result().completeExceptionally(e);
      }
    }
  }

  private void closeBatch() {
    RunningBatch open = batch;
    batch = null;
    if (open != null) {
      open.close();
    }
  }

  /** Cancels the texts that have not ended, and frees the memory. */
  @Override
  public void close() {
    CompletableFuture<Void> closed;
    synchronized (this) {
      if (thread.isShutdown()) {
        return;
      }
      closed =
          CompletableFuture.runAsync(
              () -> {
                Stream.concat(running.stream(), waiting.stream())
                    .forEach(text -> text.result().cancel(false));
                closeBatch();
                forBeams.close();
              },
              thread);
      thread.shutdown();
    }
    Daemons.resultOf(closed);
  }
}
