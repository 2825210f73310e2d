package io.tributary.training;

import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.engine.ForwardQueue;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.Pauses;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.finetune.FineTuningEngine;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Packs single examples into batches, and gives each its own result, in their order.
 *
 * @param <R> the result of one example
 */
@NullMarked
final class BatchPacker<R> implements AutoCloseable {
  /** The batch size of engines that compute their padding. */
  static final int PADDED_SIZE = 16;

  private static final int PACKED_SIZE = 64;

  private final TextModelConfig config;
  private final LanguageModelEngine engine;
  private final BiFunction<LanguageModelEngine, TokenBatch, List<R>> pass;
  private final ForwardQueue queue;
  private final int size;
  private final long maxTokens;
  private final List<TokenBatch> examples = new ArrayList<>();
  private final List<Consumer<List<R>>> callbacks = new ArrayList<>();
  private long tokens;
  private boolean submitted;

  /**
   * Begins with an empty batch.
   *
   * @param openedFor the engine's batch size, which only binds a model without a base
   * @param pass returns a result for each sequence of a batch
   */
  BatchPacker(
      TextModelConfig config,
      LanguageModelEngine engine,
      int openedFor,
      BiFunction<LanguageModelEngine, TokenBatch, List<R>> pass) {
    this.config = config;
    this.engine = engine;
    this.pass = pass;
    this.queue = engine.forwardQueue();
    this.size = engine instanceof FineTuningEngine ? PACKED_SIZE : openedFor;
    this.maxTokens =
        engine instanceof FineTuningEngine tuned ? tuned.microBatchTokens() : Long.MAX_VALUE;
  }

  /** Experts with a capacity drop tokens because of other texts in the batch. */
  static boolean mixesTexts(TextModelConfig config) {
    return config instanceof TransformerConfig transformer
        && transformer.feedForward().capacityFactor() != null;
  }

  /** Gives an example's logits: a row for each target of a tagger, and otherwise one row. */
  static BatchPacker<List<float[]>> ofLogits(
      TextModelConfig config, LanguageModelEngine engine, int openedFor, float[] parameters) {
    int classes = config.head().classes();
    return new BatchPacker<>(
        config,
        engine,
        openedFor,
        (model, batch) -> {
          List<List<float[]>> rows =
              Stream.<List<float[]>>generate(ArrayList::new).limit(batch.sequences()).toList();
          if (config.head().perToken()) {
            model.logitsAtTargets(
                parameters,
                batch,
                (logits, slot) -> rows.get(slot / batch.length()).add(logits.clone()));
          } else {
            float[] all = model.logits(parameters, batch);
            for (int i = 0; i < rows.size(); i++) {
              rows.get(i).add(Arrays.copyOfRange(all, i * classes, (i + 1) * classes));
            }
          }
          return rows;
        });
  }

  /** Adds a batch of one, which must not change afterwards. */
  void add(TokenBatch one, Consumer<R> callback) {
    long own = one.tokenCount();
    if (examples.size() == size || (!examples.isEmpty() && tokens + own > maxTokens)) {
      submit(queue);
      Pauses.offerAfter(queue::finish);
    }
    int place = examples.size();
    examples.add(one);
    callbacks.add(results -> callback.accept(results.get(place)));
    tokens += own;
  }

  /** Runs after the callbacks of all examples so far. */
  void then(Runnable callback) {
    if (examples.isEmpty()) {
      queue.then(callback);
    } else {
      callbacks.add(results -> callback.run());
    }
  }

  /** Computes what is left, and returns when all callbacks have run. */
  void finish() {
    if (!examples.isEmpty()) {
      submit(submitted ? queue : ForwardQueue.direct(engine)); // a lone batch gets all threads
    }
    queue.finish();
  }

  private void submit(ForwardQueue to) {
    TokenBatch batch = TokenBatch.of(config, config.base() == null ? size : examples.size());
    for (int i = 0; i < examples.size(); i++) {
      batch.setSequence(i, examples.get(i));
    }
    List<Consumer<List<R>>> waiting = List.copyOf(callbacks);
    examples.clear();
    callbacks.clear();
    tokens = 0;
    submitted = true;
    to.submit(
        model -> pass.apply(model, batch),
        results -> waiting.forEach(each -> each.accept(results)));
  }

  @Override
  public void close() {
    queue.close();
  }
}
