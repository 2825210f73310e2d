package io.tributary.simulation.custom;

import io.tributary.common.model.Architecture;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.pretrained.checkpoint.Checkpoint;
import java.util.ArrayList;
import java.util.List;

/** Where the LoRA matrices of an exported PEFT adapter lie among a job's tensors. */
final class PeftNames {
  private static final String PREFIX = "base_model.model.";

  /** PEFT's matrix {@code name} is the transpose of some columns of our {@code tensor}. */
  record Matrix(String name, String tensor, int first, int columns) {}

  private PeftNames() {}

  /** Lists those that a layout holds. Layers that we fuse share their A. */
  static List<Matrix> of(ModelConfig config, Layout layout) {
    List<Matrix> matrices = new ArrayList<>();
    if (!(config instanceof TransformerConfig model) || model.base() == null) {
      return matrices;
    }
    if (Architecture.of(model).isPresent()) {
      String ending = ModelTensors.loraUp("");
      for (TensorSpec tensor : layout.tensors()) {
        if (tensor.name().endsWith(ending)) {
          String layer = tensor.name().substring(0, tensor.name().length() - ending.length());
          add(matrices, layout, layer, layer, 0, tensor.shape().get(1));
        }
      }
      return matrices;
    }
    boolean headless =
        model.head().kind() == HeadRules.Kind.MASKED_LM && !model.base().classifier();
    try (Checkpoint base = Checkpoint.of(model.base())) {
      for (Checkpoint.Part part : base.parts(base.whole(model))) {
        if (part.ours().endsWith(".weight")) {
          String theirs = headless ? part.theirs() : base.family().inClass(part.theirs());
          add(
              matrices,
              layout,
              layer(theirs),
              layer(part.ours()),
              part.firstColumn(),
              part.columns());
        }
      }
    }
    return matrices;
  }

  private static String layer(String weight) {
    return weight.replaceFirst("\\.\\w+$", "");
  }

  private static void add(
      List<Matrix> matrices, Layout layout, String theirs, String ours, int first, int columns) {
    layout
        .find(ModelTensors.loraDown(ours))
        .ifPresent(a ->
            matrices.add(
                new Matrix(PREFIX + theirs + ".lora_A.weight", a.name(), 0, a.shape().get(1))));
    layout
        .find(ModelTensors.loraUp(ours))
        .ifPresent(b ->
            matrices.add(new Matrix(PREFIX + theirs + ".lora_B.weight", b.name(), first, columns)));
  }
}
