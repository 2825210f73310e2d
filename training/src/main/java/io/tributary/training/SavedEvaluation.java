package io.tributary.training;

import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.spill.BlockStore;
import io.tributary.common.spill.LoopCheckpoint;
import io.tributary.common.spill.WorkScope;
import io.tributary.common.store.FloatFile;
import io.tributary.training.engine.ForwardQueue;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import java.nio.FloatBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Lets an evaluation outlast a restart. A language model saves its sums. Other models have few
 * logits and many kinds of scores, so they save the logits.
 */
@NullMarked
final class SavedEvaluation {
  /** A shorter evaluation is not worth a file. */
  private static final int MIN_BATCHES = 16;

  /** Part of the name of saved sums. The first format had no answers, and is computed anew. */
  private static final int FORMAT = 2;

  private final HeadRules head;
  private final AnswerEvaluator evaluator;
  private final int batches;
  private final Optional<LoopCheckpoint> sums;
  private final Optional<BlockStore> logits;

  SavedEvaluation(
      TextModelConfig config, float[] parameters, AnswerEvaluator evaluator, int batches) {
    this.head = config.head();
    this.evaluator = evaluator;
    this.batches = batches;
    Optional<String> model =
        WorkScope.current()
            .filter(any -> batches >= MIN_BATCHES)
            .map(any -> batches + " " + FloatFile.checksum(0, parameters, 0, parameters.length));
    this.sums =
        model
            .filter(any -> head.languageModel())
            .map(name -> new LoopCheckpoint(() -> List.of(name, FORMAT), evaluator::store));
    this.logits =
        model
            .filter(any -> !head.languageModel())
            .flatMap(name -> WorkScope.storeOfData("logits", name));
  }

  /** Returns how many batches the evaluator has already. */
  int resume() {
    return sums.map(LoopCheckpoint::resume).orElse(0);
  }

  /** A language model computes the batch at once, and any other in its queue. */
  void add(
      LanguageModelEngine model,
      ForwardQueue queue,
      float[] parameters,
      TokenBatch batch,
      int index) {
    if (head.languageModel()) {
      evaluator.add(model, parameters, batch);
      sums.ifPresent(loop -> loop.reached(index + 1, batches));
      return;
    }
    BlockStore.Key key = new BlockStore.Key(0, index);
    Optional<float[]> saved = logits.flatMap(store -> store.floats(key));
    if (saved.isPresent()) {
      queue.then(() -> addRows(saved.get(), batch));
      return;
    }
    queue.submit(
        engine -> rows(engine, parameters, batch),
        rows -> {
          logits.ifPresent(store -> store.put(key, rows));
          addRows(rows, batch);
        });
  }

  /** Each row is a slot, and then its logits. */
  private float[] rows(LanguageModelEngine engine, float[] parameters, TokenBatch batch) {
    FloatBuffer all = FloatBuffer.allocate(batch.targetCount() * (1 + head.classes()));
    engine.logitsAtTargets(
        parameters, batch, (own, slot) -> all.put((float) slot).put(own, 0, head.classes()));
    return Arrays.copyOf(all.array(), all.position());
  }

  private void addRows(float[] rows, TokenBatch batch) {
    int width = 1 + head.classes();
    evaluator.add(
        (same, each) -> {
          for (int at = 0; at < rows.length; at += width) {
            each.accept(Arrays.copyOfRange(rows, at + 1, at + width), (int) rows[at]);
          }
        },
        batch);
  }
}
