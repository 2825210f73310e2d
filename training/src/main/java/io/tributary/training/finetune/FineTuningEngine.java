package io.tributary.training.finetune;

import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.training.backend.Backend;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.backend.Tensor;
import io.tributary.training.backend.cpu.CpuBackend;
import io.tributary.training.backend.nd4j.Nd4jBackend;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.HeadEncoder;
import io.tributary.training.engine.Precision;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.pretrained.internal.formats.StoredTypes;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.ObjIntConsumer;

/**
 * Loss, gradient and logits of a model with a frozen base, for batches of any size. Padding is left
 * out, and the rest is split into micro-batches whose gradients add up.
 */
public final class FineTuningEngine implements HeadEncoder {
  private final Workspace space;
  private final KeptActivations kept;
  private final Backbone backbone;
  private final HeadInputs inputs;
  private final Head head;

  /** Opens an engine on this process's back end, and loads the base unless another one has. */
  public FineTuningEngine(TransformerConfig config) {
    this(config, BackendKind.ofProcess(), Precision.FLOAT32);
  }

  /** The same with a choice of back end, and of the precision of the CPU's. */
  public FineTuningEngine(TransformerConfig config, BackendKind kind, Precision precision) {
    this(config, open(config, kind, precision), keptActivations(config, kind));
  }

  /**
   * The same on a back end that the engine takes over.
   *
   * @param kept by a step that trains the blocks
   */
  public FineTuningEngine(TransformerConfig config, Backend backend, KeptActivations kept) {
    this.space = new Workspace(config, backend);
    this.kept = config.tuning().kind() == TuningRules.Kind.HEAD_ONLY ? KeptActivations.NONE : kept;
    this.backbone = new Backbone(space);
    this.inputs = new HeadInputs(space, backbone);
    this.head = new Head(space);
  }

  private static Backend open(TransformerConfig config, BackendKind kind, Precision precision) {
    MemoryNeed.toAnswer(config, StoredTypes.of(config), MemoryNeed.Engine.of(kind))
        .onGpuOf(gpuBytes(kind))
        .require(1);
    return switch (kind) {
      case CPU -> CpuBackend.forTraining(config, precision);
      case ND4J -> new Nd4jBackend(config, /* trains= */ true);
    };
  }

  private static KeptActivations keptActivations(TransformerConfig config, BackendKind kind) {
    return MemoryNeed.keptActivations(
        config, StoredTypes.of(config), MemoryNeed.Engine.of(kind), gpuBytes(kind));
  }

  private static long gpuBytes(BackendKind kind) {
    return kind.onGpu() ? Nd4jBackend.gpuBytes() : Long.MAX_VALUE;
  }

  /** Whether a step computes activations again, because they would not all fit. */
  public boolean recomputes() {
    return kept == KeptActivations.BLOCK_INPUTS;
  }

  @Override
  public double lossAndGradient(float[] parameters, TokenBatch batch, float[] gradient) {
    space.load(parameters, kept);
    space.parameters.startGradient(gradient);
    int targets = Math.max(1, batch.targetCount());
    double loss = 0;
    for (MicroBatch micro : MicroBatch.of(space.sizes, batch, true)) {
      int[] slots = micro.slots();
      Tensor vectors = inputs.forward(micro); // (A, d)
      Tensor gradVectors = space.scratch("grad-vectors", vectors.rows(), vectors.columns());
      int slices = (slots.length - 1) / space.sizes.logitRows() + 1;
      int step = (slots.length - 1) / slices + 1;
      for (int first = 0; first < slots.length; first += step) {
        int count = Math.min(step, slots.length - first);
        Tensor logits = head.forward(vectors.rows(first, count));
        loss +=
            head.loss(logits, batch, Arrays.copyOfRange(slots, first, first + count), 1f / targets);
        head.backward(logits, gradVectors.rows(first, count));
      }
      if (kept != KeptActivations.NONE) {
        inputs.backward(micro, gradVectors, List.of());
      }
    }
    space.parameters.finishGradient();
    space.parameters.release();
    return loss / targets;
  }

  /**
   * What computes the gradients of several short records at once, if this model and back end allow
   * that.
   */
  public Optional<PackedRecords> packedRecords(float[] parameters) {
    return PackedRecords.serve(space)
        ? Optional.of(new PackedRecords(space, backbone, inputs, head, parameters, kept))
        : Optional.empty();
  }

  /** Slots without a token have zeros. */
  @Override
  public float[] logits(float[] parameters, TokenBatch batch) {
    float[] all = new float[Math.multiplyExact(batch.slots(), head.answers())];
    answer(
        parameters,
        batch,
        false,
        (logits, slot) -> System.arraycopy(logits, 0, all, slot * logits.length, logits.length));
    return all;
  }

  /** The logits are never all in memory. */
  @Override
  public void logitsAtTargets(float[] parameters, TokenBatch batch, ObjIntConsumer<float[]> each) {
    answer(parameters, batch, true, each);
  }

  private void answer(
      float[] parameters, TokenBatch batch, boolean onlyTargets, ObjIntConsumer<float[]> each) {
    space.load(parameters, KeptActivations.NONE);
    int step = space.sizes.logitRows();
    for (MicroBatch micro : MicroBatch.of(space.sizes, batch, onlyTargets)) {
      int[] slots = micro.slots();
      Tensor vectors = inputs.forward(micro);
      for (int first = 0; first < slots.length; first += step) {
        int[] own = Arrays.copyOfRange(slots, first, Math.min(slots.length, first + step));
        space.backend.read(
            head.forward(vectors.rows(first, own.length)),
            (logits, row) -> each.accept(logits, own[row]));
      }
    }
    space.parameters.release();
  }

  @Override
  public void encode(float[] parameters, TokenBatch one, float[] into) {
    space.load(parameters, KeptActivations.NONE);
    Tensor vector = inputs.forward(MicroBatch.of(space.sizes, one, false).get(0));
    FloatBuffer both = FloatBuffer.wrap(into);
    space.backend.read(vector, (values, row) -> both.put(values));
    space.backend.read(head.forward(vector), (logits, row) -> both.put(logits));
    space.parameters.release();
  }

  @Override
  public List<float[]> vectors(float[] parameters, TokenBatch batch, int width) {
    space.load(parameters, KeptActivations.NONE);
    List<float[]> all = new ArrayList<>();
    for (MicroBatch micro : MicroBatch.of(space.sizes, batch, true)) {
      space.backend.read(
          head.lastInput(inputs.forward(micro)),
          (values, row) -> all.add(Arrays.copyOf(values, width)));
    }
    space.parameters.release();
    return all;
  }

  @Override
  public String arithmetic() {
    return space.backend.device() + ", " + ComputeThreads.count() + " threads";
  }

  @Override
  public void close() {
    space.close();
  }
}
