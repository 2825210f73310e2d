package io.tributary.training.finetune;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.Backend;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.backend.KeyValueCache;
import io.tributary.training.backend.Sequence;
import io.tributary.training.backend.Tensor;
import io.tributary.training.backend.cpu.CpuBackend;
import io.tributary.training.backend.nd4j.Nd4jBackend;
import io.tributary.training.engine.Precision;
import java.util.List;
import java.util.Objects;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.NullMarked;

/** The forward pass of generation, for a model that has a frozen base. */
@NullMarked
final class NextLogits implements AutoCloseable {
  private final TransformerConfig config;
  private final Workspace space;
  private final Backbone backbone;
  private final Head head;

  NextLogits(TransformerConfig config, float[] parameters, BackendKind kind) {
    this.config = config;
    Backend backend =
        switch (kind) {
          case CPU -> CpuBackend.forGeneration(config);
          case ND4J ->
              GpuMemory.explained(
                  config, () -> new Nd4jBackend(config, /* trains= */ false, Precision.AUTO));
        };
    this.space = GpuMemory.explained(config, () -> new Workspace(config, backend));
    this.backbone = new Backbone(space);
    this.head = new Head(space);
    try {
      GpuMemory.run(config, () -> space.load(parameters, KeptActivations.NONE));
    } catch (RuntimeException e) {
      space.close();
      throw e;
    }
    space.parameters.release();
  }

  KeyValueCache emptyCache() {
    return new KeyValueCache(config, space.backend);
  }

  StepSizes sizes() {
    return space.sizes;
  }

  void requireOpen() {
    space.requireOpen();
  }

  /** Adds the sequences to their caches, and gives the logits after each with its index. */
  void compute(List<Sequence> sequences, ObjIntConsumer<float[]> logits) {
    int[] lastRows = sequences.stream().mapToInt(Sequence::lastRow).toArray();
    Tensor rows = head.forward(backbone.forward(sequences, lastRows));
    sequences.forEach(
        sequence -> Objects.requireNonNull(sequence.cache()).length += sequence.tokens().length);
    space.backend.read(rows, (values, row) -> logits.accept(values, sequences.get(row).index()));
  }

  @Override
  public void close() {
    space.close();
  }
}
