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

  NextLogits(TransformerConfig config, float[] parameters, BackendKind kind, boolean int8) {
    this.config = config;
    Backend backend =
        switch (kind) {
          case CPU -> CpuBackend.forGeneration(config, int8);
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

  int spareRows(int rows) {
    return space.backend.spareRows(rows);
  }

  /** Adds the sequences to their caches, and gives the logits of these rows with their indices. */
  void compute(List<Sequence> sequences, int[] rows, ObjIntConsumer<float[]> logits) {
    Tensor all = head.forward(backbone.forward(sequences, rows));
    sequences.forEach(
        sequence -> Objects.requireNonNull(sequence.cache()).length += sequence.tokens().length);
    space.backend.read(all, logits);
  }

  @Override
  public void close() {
    space.close();
  }
}
