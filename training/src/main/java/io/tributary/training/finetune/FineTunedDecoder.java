package io.tributary.training.finetune;

import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.backend.KeyValueCache;
import io.tributary.training.backend.Sequence;
import io.tributary.training.engine.ContextWindows;
import io.tributary.training.engine.DecodedModel;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.pretrained.checkpoint.Checkpoint;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * A fixed batch of a model that has a frozen base, for beam search and for generation without a
 * cache. Adapters are computed beside the base, so the weights are in memory once.
 */
public final class FineTunedDecoder implements DecodingEngine {
  private final TransformerConfig config;
  private final boolean cached;
  private final ContextWindows windows;
  private final float[] logits;
  private final NextLogits model;
  private List<KeyValueCache> past;
  private List<KeyValueCache> spare; // what a beam search copies into

  /**
   * Opens an engine on this process's back end.
   *
   * @param cached false computes every position anew for each token
   */
  public FineTunedDecoder(
      TransformerConfig config, float[] parameters, int sequences, boolean cached) {
    this(config, parameters, sequences, cached, BackendKind.ofProcess());
  }

  /** The same on a back end of the caller's choice. */
  public FineTunedDecoder(
      TransformerConfig config,
      float[] parameters,
      int sequences,
      boolean cached,
      BackendKind kind) {
    DecodedModel.requireGenerative(config);
    DecodedModel.requireCount(config, parameters);
    MemoryNeed.toGenerate(config, sequences, 1).require(1);
    this.config = config;
    this.cached = cached;
    this.windows = new ContextWindows(sequences, positions(config), config.vocabularySize());
    this.logits = new float[Math.multiplyExact(sequences, config.vocabularySize())];
    this.model = new NextLogits(config, parameters, kind, /* int8= */ false);
    this.past = Stream.generate(model::emptyCache).limit(sequences).toList();
    this.spare = Stream.generate(model::emptyCache).limit(sequences).toList();
  }

  /**
   * The context of generation: the base's whole one, unless the job has trained the embeddings of a
   * shorter one.
   */
  public static int positions(TextModelConfig config) {
    return config instanceof TransformerConfig tuned && tuned.base() != null
        ? positionsOfBase(tuned)
        : config.contextLength();
  }

  private static int positionsOfBase(TransformerConfig config) {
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

  /** Computes the new tokens of all texts. */
  private float[] advance() {
    model.requireOpen();
    return GpuMemory.explained(
        config,
        () -> {
          for (List<Sequence> next = pending(); !next.isEmpty(); next = pending()) {
            int[] texts = next.stream().mapToInt(Sequence::index).toArray();
            model.compute(
                next,
                next.stream().mapToInt(Sequence::lastRow).toArray(),
                (row, i) -> System.arraycopy(row, 0, logits, texts[i] * row.length, row.length));
          }
          return logits;
        });
  }

  /** A micro-batch of the tokens whose keys are not kept yet. */
  private List<Sequence> pending() {
    List<Sequence> next = new ArrayList<>();
    int rows = 0;
    for (int s = 0; s < past.size() && next.size() < model.sizes().logitRows(); s++) {
      int held = past.get(s).length;
      int count = Math.min(windows.length(s) - held, model.sizes().forwardRows() - rows);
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
    List<KeyValueCache> old = past;
    past = spare;
    spare = old;
    GpuMemory.run(
        config,
        () -> {
          for (int s = 0; s < parents.length; s++) {
            KeyValueCache parent = old.get(parents[s]);
            past.get(s).assign(parent, parent.length);
          }
        });
  }

  @Override
  public long cacheBytes() {
    return Stream.concat(past.stream(), spare.stream()).mapToLong(KeyValueCache::bytes).sum();
  }

  @Override
  public void close() {
    past.forEach(KeyValueCache::free);
    spare.forEach(KeyValueCache::free);
    model.close();
  }
}
