package io.tributary.training.torch;

import io.tributary.common.model.Architecture;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.pretrained.checkpoint.Checkpoint;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Where a parameter of transformers or PEFT lies in a job's flat vector: as some columns of a
 * matrix.
 *
 * @param stride values from one row to the next
 * @param adds whether the values are added to the checkpoint's
 * @param trained false for a frozen A
 */
record Binding(
    String name,
    long offset,
    int rows,
    int columns,
    int stride,
    boolean transposed,
    boolean adds,
    boolean trained) {
  /** Those of all tensors of a model's {@link FrozenAdapters#completed} layout. */
  static List<Binding> all(TransformerConfig model, Layout layout) {
    if (Architecture.of(model).isPresent()) {
      return layout.tensors().stream().map(tensor -> whole(model, tensor, tensor.name())).toList();
    }
    List<Binding> all = new ArrayList<>();
    try (Checkpoint checkpoint = Checkpoint.of(model.base())) {
      for (Checkpoint.Part part : checkpoint.parts(checkpoint.whole(model))) {
        if (part.form() == Checkpoint.Form.ADDED_ROW) {
          continue;
        }
        String theirs = checkpoint.family().inClass(part.theirs());
        layout
            .find(part.ours())
            .ifPresent(tensor ->
                all.add(
                    of(
                        model,
                        tensor,
                        theirs,
                        part.firstColumn(),
                        part.columns(),
                        part.form() == Checkpoint.Form.TRANSPOSED)));
        // Where we fuse matrices that transformers keeps apart, they share A, and each has its
        // columns of B.
        layout
            .find(ModelTensors.loraDown(layer(part.ours())))
            .ifPresent(down -> all.add(whole(model, down, ModelTensors.loraDown(layer(theirs)))));
        layout
            .find(ModelTensors.loraUp(layer(part.ours())))
            .ifPresent(up ->
                all.add(
                    of(
                        model,
                        up,
                        ModelTensors.loraUp(layer(theirs)),
                        part.firstColumn(),
                        part.columns(),
                        true)));
      }
    }
    for (String name : List.of(ModelTensors.EMBEDDING_ROWS, ModelTensors.HEAD_ROWS)) {
      layout.find(name).ifPresent(rows -> all.add(whole(model, rows, name)));
    }
    return Collections.unmodifiableList(all);
  }

  private static String layer(String weight) {
    return weight.replaceFirst("\\.weight$", "");
  }

  private static Binding whole(TransformerConfig model, TensorSpec tensor, String name) {
    return of(model, tensor, name, 0, width(tensor), !inPeft(name).equals(name));
  }

  private static Binding of(
      TransformerConfig model,
      TensorSpec tensor,
      String name,
      int firstColumn,
      int columns,
      boolean transposed) {
    return new Binding(
        inPeft(name),
        tensor.offset() + firstColumn,
        tensor.size() / width(tensor),
        columns,
        width(tensor),
        transposed,
        model.isInBase(tensor.name()),
        tensor.trainable());
  }

  private static int width(TensorSpec tensor) {
    return tensor.shape().get(tensor.shape().size() - 1);
  }

  private static String inPeft(String name) {
    return name.replace(ModelTensors.loraDown(""), ".lora_A.weight")
        .replace(ModelTensors.loraUp(""), ".lora_B.weight");
  }
}
