package io.tributary.training.finetune;

import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.model.VisionRules;
import io.tributary.training.backend.Sequence;
import io.tributary.training.backend.Tensor;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.finetune.Workspace.Owner;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The gradients of short records for DP-SGD, each by itself but from one pass through the base.
 *
 * <p>A record's gradient has the same bits whoever else is there: shared matmuls are computed with
 * independent rows, everything else sees one row or one record, and whether a record is packed
 * follows from that record alone.
 */
public final class PackedRecords {
  /** A longer record is as fast alone. Its logits always fit into one slice. */
  static final int MOST_TOKENS = StepSizes.ROW_STEP;

  private static final int MOST_VALUES = 1 << 24;
  private final Workspace space;
  private final Backbone backbone;
  private final HeadInputs inputs;
  private final Head head;
  private final float[] parameters;
  private final Supplier<KeptActivations> kept;
  private final List<float[]> gradients = new ArrayList<>();
  private MicroBatch waiting;
  private double[] losses = {};
  private int given;

  PackedRecords(
      Workspace space,
      Backbone backbone,
      HeadInputs inputs,
      Head head,
      float[] parameters,
      Supplier<KeptActivations> kept) {
    this.kept = kept;
    this.space = space;
    this.backbone = backbone;
    this.inputs = inputs;
    this.head = head;
    this.parameters = parameters;
    this.waiting = empty();
  }

  /** Only linear layers know the owners of their rows. */
  static boolean serve(Workspace space) {
    TransformerConfig config = space.config;
    return space.backend.recordPacking().isPresent()
        && config.tuning().kind() == TuningRules.Kind.LORA
        && config.tuning().tokens() == null
        && VisionRules.of(config).isEmpty()
        && config.layout().tensors().stream()
            .noneMatch(tensor -> tensor.name().endsWith(ModelTensors.gain("")));
  }

  /**
   * Keeps a record for {@link #flush}, which it calls first if there is no room. A record that
   * cannot be computed throws here, and harms no other.
   *
   * @param one a batch of one, not to be changed afterwards
   * @return false if the caller must compute it alone
   */
  public boolean offer(TokenBatch one, Consumer<float[]> each) {
    List<Example> examples = Example.of(space.config, one, true);
    if (examples.size() != 1
        || one.hasDocuments()
        || examples.get(0).tokens().length > MOST_TOKENS) {
      return false;
    }
    Example example = examples.get(0);
    for (int slot : example.slots()) {
      Objects.checkIndex(one.target(slot), head.answers());
    }
    backbone.prepare(example.types());
    if ((waiting.examples.size() + 1L) * parameters.length > MOST_VALUES
        || waiting.slots().length + example.slots().length > space.sizes.logitRows()) {
      flush(each);
    }
    while (!waiting.add(example)) {
      flush(each);
    }
    return true;
  }

  /** Gives the gradient of each waiting record, in their order; it is valid during that call. */
  public void flush(Consumer<float[]> each) {
    MicroBatch micro = waiting;
    waiting = empty();
    if (micro.examples.isEmpty()) {
      return;
    }
    try {
      space.backend.recordPacking().orElseThrow().withIndependentRows(() -> compute(micro));
    } finally {
      space.owners = List.of();
      space.parameters.release();
    }
    for (given = 0; given < micro.examples.size(); given++) {
      each.accept(gradients.get(given));
    }
  }

  /** Returns the summed loss of the record whose gradient is being given. */
  public double loss() {
    return losses[given];
  }

  private void compute(MicroBatch micro) {
    space.load(parameters, kept.get());
    Tensor vectors = inputs.forward(micro);
    Tensor logits = head.forward(vectors);
    List<Owner> ofAnswers = new ArrayList<>();
    List<Owner> ofTokens = new ArrayList<>();
    int answers = 0;
    losses = new double[micro.examples.size()];
    for (Sequence sequence : micro.sequences) {
      Example example = micro.examples.get(sequence.index());
      float[] gradient = cleared(sequence.index());
      int count = example.slots().length;
      losses[sequence.index()] =
          head.loss(
              logits.rows(answers, count),
              example.batch(),
              example.slots(),
              1f / example.batch().targetCount());
      ofAnswers.add(new Owner(answers, count, gradient));
      ofTokens.add(new Owner(sequence.firstRow(), sequence.tokens().length, gradient));
      answers += count;
    }
    Tensor gradVectors = space.scratch("grad-vectors", vectors.rows(), vectors.columns());
    space.owners = ofAnswers;
    head.backward(logits, gradVectors);
    inputs.backward(micro, gradVectors, ofTokens);
  }

  private float[] cleared(int index) {
    if (index == gradients.size()) {
      gradients.add(new float[parameters.length]);
    }
    Arrays.fill(gradients.get(index), 0);
    return gradients.get(index);
  }

  private MicroBatch empty() {
    return new MicroBatch(space.sizes, false);
  }
}
