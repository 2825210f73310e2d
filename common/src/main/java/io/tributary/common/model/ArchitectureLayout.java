package io.tributary.common.model;

import io.tributary.common.tensor.Initializer;
import java.util.List;

/** Which tensors of an {@link Architecture} a job trains, and which adapters it adds. */
final class ArchitectureLayout {
  private static final Initializer ZEROS = new Initializer.Zeros();

  private ArchitectureLayout() {}

  /** Tells every tensor; those of the checkpoint start at zero, as what is added to them. */
  static void describe(
      Architecture architecture, TuningRules tuning, HeadRules head, TransformerLayout.Sink sink) {
    for (Architecture.Tensor tensor : architecture.tensors()) {
      for (String name : tensor.names()) {
        sink.tensor(
            name,
            name.equals(ModelTensors.bias(architecture.output()))
                ? head.firstBias()
                : initializer(tensor),
            trained(tensor, tuning),
            tensor.shape().toArray(Integer[]::new));
        if (adapted(tensor, tuning)) {
          TransformerLayout.adapter(
              sink,
              tuning,
              name.substring(0, Math.max(0, name.lastIndexOf('.'))),
              tensor.shape().get(1),
              tensor.shape().get(0));
        }
      }
    }
  }

  /**
   * Refuses a job that would train nothing of what it names. Not every architecture has all four
   * kinds of layer, so one target is enough.
   */
  static void require(Architecture architecture, TuningRules tuning) {
    if (tuning.kind() != TuningRules.Kind.LORA) {
      if (architecture.tensors().stream().noneMatch(tensor -> trained(tensor, tuning))) {
        throw new IllegalArgumentException(
            "model.tuning.kind is %s but this %s has no such tensor: choose lora"
                .formatted(tuning.kind(), architecture.type()));
      }
      return;
    }
    List<String> known =
        architecture.tensors().stream()
            .map(tensor -> tensor.role().target())
            .filter(TuningRules.LINEAR_LAYERS::contains)
            .distinct()
            .toList();
    List<String> lacking =
        tuning.targets().stream().filter(target -> !known.contains(target)).toList();
    if (lacking.equals(tuning.targets()) || !TuningRules.BLOCK_LAYERS.containsAll(lacking)) {
      throw new IllegalArgumentException(
          "model.tuning.targets has %s but the linear layers of this %s are %s: name some of these, or choose model.tuning.kind full"
              .formatted(lacking, architecture.type(), known));
    }
  }

  /** Whether a language model's head is its token embedding. */
  static boolean isTied(Architecture architecture) {
    return architecture.tensors().stream().noneMatch(each -> each.role() == Architecture.Role.HEAD);
  }

  /** Some architectures, such as OPT, have embeddings that are narrower than their blocks. */
  static int embeddingWidth(TransformerConfig config) {
    return config.base().architecture().tensors().stream()
        .filter(each -> each.role() == Architecture.Role.EMBEDDING)
        .map(Architecture.Tensor::shape)
        .filter(shape -> shape.size() == 2 && shape.get(0) >= config.vocabularySize())
        .map(shape -> shape.get(1))
        .findFirst()
        .orElse(config.width());
  }

  private static boolean adapted(Architecture.Tensor tensor, TuningRules tuning) {
    return tuning.kind() == TuningRules.Kind.LORA
        && tuning.targets().contains(tensor.role().target());
  }

  private static boolean trained(Architecture.Tensor tensor, TuningRules tuning) {
    Architecture.Role role = tensor.role();
    return role == Architecture.Role.NEW
        || role == Architecture.Role.CLASSIFIER
        || switch (tuning.kind()) {
          case FULL -> role != Architecture.Role.EMBEDDING || !tuning.freezeEmbeddings();
          case HEAD_ONLY -> role == Architecture.Role.HEAD;
          case BIAS_ONLY -> tensor.name().endsWith(".bias");
          case LORA -> false;
        };
  }

  private static Initializer initializer(Architecture.Tensor tensor) {
    if (tensor.role() != Architecture.Role.NEW || tensor.name().endsWith(".bias")) {
      return ZEROS;
    }
    return tensor.shape().size() == 1
        ? new Initializer.Ones()
        : new Initializer.Normal(TransformerLayout.WEIGHT_DEVIATION);
  }
}
