package io.tributary.training.decode;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.runtime.Daemons;
import io.tributary.training.decode.TokenChoice.BeamSettings;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.DecodedModel;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.engine.KeptEngine;
import io.tributary.training.engine.RunningBatch;
import io.tributary.training.finetune.FineTunedDecoder;
import io.tributary.training.finetune.MemoryNeed;
import io.tributary.training.finetune.PrefixCachedBatch;
import io.tributary.training.torch.LocalTorch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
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
 *
 * <p>Texts that draw their tokens share a {@link RunningBatch}. A {@link BeamSearch} reorders its
 * sequences, so it has an engine of its own, and the other texts pause for it.
 */
@NullMarked
public final class DecodingLoop implements AutoCloseable {

  /** Once so many texts run, further ones wait if their call of {@link #start} has one running. */
  public static final int MAX_RUNNING = 64;

  /** So many more calls get one text admitted, so that none waits for another's long answers. */
  private static final int MAX_CALLS = 128;

  /** The texts of one call that still wait. */
  private static final class Call {
    final Queue<Continuation> texts;
    @Nullable Continuation admitted; // last

    Call(List<Continuation> texts) {
      this.texts = new ArrayDeque<>(texts);
    }

    int places() {
      return admitted == null || admitted.hasEnded() ? MAX_RUNNING + MAX_CALLS : MAX_RUNNING;
    }
  }

  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(Daemons.named("language-model"));
  private final TextModelConfig config;
  private final float[] parameters;
  private final DecodingEngine.Factory engines;
  private final int positions;
  private volatile Runnable beforeStep = () -> {};

  // Only the thread uses these.
  private final Queue<Call> waiting = new ArrayDeque<>();
  private final List<Continuation> running = new ArrayList<>();
  private final KeptEngine forBeams;
  private @Nullable RunningBatch batch;
  private long bytesOfBeams;

  /** Starts the thread. */
  public DecodingLoop(
      TextModelConfig config, float[] parameters, DecodingEngine.Factory engines, int threads) {
    DecodedModel.requireGenerative(config);
    DecodedModel.requireCount(config, parameters);
    this.config = config;
    this.parameters = parameters;
    this.engines = engines;
    this.positions = FineTunedDecoder.positions(config);
    this.forBeams = new KeptEngine(engines);
    thread.execute(() -> ComputeThreads.useOnThisThread(threads));
  }

  /** Most tokens that the model reads at once. */
  public int positions() {
    return positions;
  }

  /**
   * Calls this on the thread before each step of drawn texts. What it throws ends those that run.
   */
  public void beforeEachStep(Runnable listener) {
    beforeStep = listener;
  }

  /**
   * Admits texts together, so that their steps do not depend on the timing of threads. Beam
   * searches share a batch if they have the same vocabulary and settings.
   */
  public void start(List<Continuation> texts) {
    List<Continuation> drawn = texts.stream().filter(Continuation::isDrawn).toList();
    texts.stream()
        .filter(text -> !text.isDrawn())
        .collect(
            groupingBy(
                text -> List.of(text.vocabulary, text.settings), LinkedHashMap::new, toList()))
        .forEach((_, alike) -> thread.execute(() -> search(alike)));
    thread.execute(() -> {
      boolean idle = running.isEmpty() && waiting.isEmpty();
      waiting.add(new Call(drawn));
      if (idle) {
        step();
      }
    });
  }

  private void search(List<Continuation> texts) {
    Continuation first = texts.getFirst();
    int width = ((BeamSettings) first.settings.choice()).width();
    int[][] prompts = texts.stream().map(Continuation::prompt).toArray(int[][]::new);
    try {
      if (config instanceof TransformerConfig tuned && computesBase(tuned)) {
        int longest = Stream.of(prompts).mapToInt(prompt -> prompt.length).max().orElseThrow();
        // A beam search keeps each text's cache twice.
        MemoryNeed.toGenerate(
                tuned,
                texts.size() * (width == 1 ? 1 : 2 * width),
                Math.min(longest + first.maxTokens(), positions))
            .require(1);
      }
      DecodingEngine engine = forBeams.open(config, parameters, texts.size() * width);
      BeamSearch search = new BeamSearch(engine, first.vocabulary, first.settings);
      if (config.stack() == Stack.ENCODER_DECODER) {
        search.encode(texts.stream().map(Continuation::source).toArray(int[][]::new));
      }
      Iterator<GeneratedText> found = search.run(prompts).iterator();
      bytesOfBeams = engine.cacheBytes();
      texts.forEach(text -> text.finish(found.next()));
    } catch (RuntimeException | Error e) {
      texts.forEach(text -> text.result().completeExceptionally(e));
    }
  }

  /** Whether the model has a frozen base that is computed in this process. */
  private static boolean computesBase(TransformerConfig config) {
    return config.base() != null && !LocalTorch.computes(config);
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
      beforeStep.run();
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
    for (Call call : waiting) {
      call.texts.removeIf(Continuation::hasEnded);
      while (!call.texts.isEmpty() && running.size() < call.places()) {
        call.admitted = call.texts.remove();
        admit(call.admitted);
      }
    }
    waiting.removeIf(call -> call.texts.isEmpty());
  }

  private void admit(Continuation text) {
    running.add(text);
    if (batch == null) {
      batch =
          engines instanceof DecodingEngines.Cached(boolean int8)
                  && config instanceof TransformerConfig tuned
                  && computesBase(tuned)
              ? new PrefixCachedBatch(tuned, parameters, int8)
              : new RestartedBatch(config, parameters, positions, engines);
    }
    try {
      batch.add(text);
    } catch (UserErrorException | IllegalArgumentException e) {
      text.result().completeExceptionally(e);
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
                Stream.concat(
                        running.stream(), waiting.stream().flatMap(call -> call.texts.stream()))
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
