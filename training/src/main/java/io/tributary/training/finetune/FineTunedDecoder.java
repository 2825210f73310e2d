package io.tributary.training.finetune;

import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.engine.ContextWindows;
import io.tributary.training.engine.DecodedModel;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.pretrained.Checkpoint;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * Generates with a model that has a frozen base. Adapters are computed beside it, so the weights
 * are in memory once.
 */
public final class FineTunedDecoder implements DecodingEngine {
  private final TransformerConfig config;
  private final boolean cached;
  private final ContextWindows windows;
  private final float[] logits;
  private final Workspace space;
  private final Backbone backbone;
  private final Head head;
  private List<PastKeys> past;
  private List<PastKeys> spare; // what a beam search copies into

  /**
   * Opens an engine.
   *
   * @param cached false computes every position anew for each token
   */
  public FineTunedDecoder(
      TransformerConfig config, float[] parameters, int sequences, boolean cached) {
    DecodedModel.requireGenerative(config);
    DecodedModel.requireCount(config, parameters);
    MemoryNeed.toGenerate(config, sequences, 1).require(1);
    this.config = config;
    this.cached = cached;
    this.windows = new ContextWindows(sequences, positions(config), config.vocabularySize());
    this.logits = new float[Math.multiplyExact(sequences, config.vocabularySize())];
    this.past = Stream.generate(() -> new PastKeys(config)).limit(sequences).toList();
    this.spare = Stream.generate(() -> new PastKeys(config)).limit(sequences).toList();
    this.space = new Workspace(config, DecodingProducts.open(), false);
    this.backbone = new Backbone(space);
    this.head = new Head(space);
    space.load(parameters);
    space.release();
  }

  /**
   * The context of generation: the base's whole one, unless the job has trained the embeddings of a
   * shorter one.
   */
  public static int positions(TransformerConfig config) {
    if (config.base().architecture() != null) {
      return config.base().architecture().positions();
    }
    if (config.layout().find(ModelTensors.POSITION_EMBEDDING).isPresent()) {
      return config.contextLength();
    }
    try (Checkpoint checkpoint = Checkpoint.of(config.base())) {
      return checkpoint.positions();
    }
  }

  @Override
  public int vocabularySize() {
    return config.vocabularySize();
  }

  @Override
  public void encode(int[][] sources) {
    DecodedModel.requireEncoder(config);
  }

  @Override
  public float[] prefill(int[][] prompts) {
    windows.start(prompts);
    past.forEach(keys -> keys.length = 0);
    return advance();
  }

  @Override
  public float[] step(int[] tokens) {
    windows.requireCount(tokens.length, "tokens");
    for (int s = 0; s < tokens.length; s++) {
      if (tokens[s] != IDLE && (windows.append(s, tokens[s]) || !cached)) {
        past.get(s).length = 0;
      }
    }
    return advance();
  }

  private float[] advance() {
    for (List<Sequence> next = pending(); !next.isEmpty(); next = pending()) {
      Matrix last =
          head.forward(backbone.forward(next, next.stream().mapToInt(Sequence::lastRow).toArray()));
      for (int row = 0; row < last.rows; row++) {
        Sequence sequence = next.get(row);
        last.get(row, logits, sequence.index() * last.columns);
        sequence.past().length += sequence.tokens().length;
      }
    }
    return logits;
  }

  /** A micro-batch of the tokens whose keys are not kept yet. */
  private List<Sequence> pending() {
    List<Sequence> next = new ArrayList<>();
    int rows = 0;
    for (int s = 0; s < past.size() && next.size() < MemoryNeed.logitRows(config); s++) {
      int held = past.get(s).length;
      int count = Math.min(windows.length(s) - held, MemoryNeed.microBatchRows(config) - rows);
      if (count > 0) {
        next.add(
            new Sequence(
                s,
                Arrays.copyOfRange(windows.tokens(s), held, held + count),
                rows,
                held,
                past.get(s)));
        rows += count;
      }
    }
    return next;
  }

  @Override
  public void reorder(int[] parents) {
    windows.reorder(parents);
    List<PastKeys> old = past;
    past = spare;
    spare = old;
    for (int s = 0; s < parents.length; s++) {
      past.get(s).assign(old.get(parents[s]));
    }
  }

  @Override
  public long cacheBytes() {
    return Stream.concat(past.stream(), spare.stream()).mapToLong(PastKeys::bytes).sum();
  }

  @Override
  public void close() {
    past.forEach(PastKeys::free);
    spare.forEach(PastKeys::free);
    space.close();
  }
}
