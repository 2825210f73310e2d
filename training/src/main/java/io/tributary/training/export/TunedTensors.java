package io.tributary.training.export;

import io.tributary.common.model.FrozenAdapters;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.pretrained.Checkpoint;
import io.tributary.training.pretrained.Checkpoint.Form;
import io.tributary.training.pretrained.Checkpoint.Part;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The tensors of a fine-tuned model by the names and shapes of transformers and PEFT. Rows are read
 * from the base when they are written, so it is never in memory.
 */
final class TunedTensors {
  private static final String PEFT = "base_model.model.";

  private final Checkpoint base;
  private final TransformerConfig config;
  private final Layout trained;
  private final float[] weights;
  private final List<Part> parts;

  TunedTensors(Checkpoint base, TransformerConfig config, float[] weights) {
    this.base = base;
    this.config = config;
    this.trained = FrozenAdapters.completed(config);
    this.weights = FrozenAdapters.completed(trained, weights);
    this.parts = base.parts(base.whole(config));
  }

  /** The whole model, with all that was trained added in. */
  List<ExportTensor> merged() {
    return parts.stream().map(this::merge).toList();
  }

  /**
   * Where we fuse matrices that transformers keeps apart, each gets a copy of A and its columns of
   * B.
   */
  List<ExportTensor> adapter() {
    ExportTensors lora = new ExportTensors(trained, weights);
    for (Part part : adapted()) {
      lora.matrix(
          PEFT + module(part) + ".lora_A.weight", ModelTensors.loraDown(linear(part)), true);
      lora.matrix(
          PEFT + module(part) + ".lora_B.weight",
          ModelTensors.loraUp(linear(part)),
          part.firstColumn(),
          part.columns(),
          true);
    }
    return Stream.concat(
            lora.listed().stream(),
            trainedWhole().stream()
                .map(this::merge)
                .map(tensor -> tensor.named(PEFT + tensor.name())))
        .toList();
  }

  /**
   * Whole paths, because PEFT matches endings, and {@code output.dense} ends two of BERT's layers.
   */
  List<String> targetModules() {
    return adapted().stream().map(this::module).toList();
  }

  List<String> modulesToSave() {
    return trainedWhole().stream().map(this::module).distinct().toList();
  }

  private List<Part> adapted() {
    return parts.stream()
        .filter(part -> trained.find(ModelTensors.loraDown(linear(part))).isPresent())
        .toList();
  }

  private List<Part> trainedWhole() {
    return parts.stream().filter(part -> trained.find(part.ours()).isPresent()).toList();
  }

  private String module(Part part) {
    return base.family().inClass(part.theirs()).replaceFirst("\\.\\w+$", "");
  }

  private static String linear(Part part) {
    return part.ours().replaceFirst("\\.weight$", "");
  }

  private ExportTensor merge(Part part) {
    Optional<TensorSpec> change =
        trained.find(part.ours()).filter(any -> part.form() != Form.ADDED_ROW);
    Optional<TensorSpec> down = trained.find(ModelTensors.loraDown(linear(part)));
    Optional<TensorSpec> up = trained.find(ModelTensors.loraUp(linear(part)));
    boolean inBase = config.isInBase(part.ours());
    List<Integer> shape =
        inBase
            ? base.shape(part.theirs())
            : part.form() == Form.TRANSPOSED
                ? List.of(part.columns(), config.width())
                : List.of(part.columns());
    return new ExportTensor(
        base.family().inClass(part.theirs()),
        shape,
        (row, into) -> {
          if (inBase) {
            base.read(part.theirs(), (long) row * into.length, into, into.length);
          } else {
            Arrays.fill(into, 0);
          }
          change.ifPresent(tensor -> addChange(part, tensor, row, into));
          down.ifPresent(tensor -> addAdapter(part, tensor, up.orElseThrow(), row, into));
        });
  }

  private void addChange(Part part, TensorSpec change, int row, float[] into) {
    int width = change.shape().get(change.shape().size() - 1);
    int first = (int) change.offset() + part.firstColumn();
    if (part.form() == Form.TRANSPOSED) {
      add(1, first + row, width, into);
    } else if (row < change.size() / width) { // positions beyond the job's context stay as they are
      add(1, first + row * width, 1, into);
    }
  }

  private void addAdapter(Part part, TensorSpec down, TensorSpec up, int row, float[] into) {
    int rank = config.tuning().rank();
    float scale = (float) (config.tuning().alpha() / rank);
    for (int r = 0; r < rank; r++) {
      int ofDown = (int) down.offset() + r;
      int ofUp = (int) up.offset() + r * up.shape().get(1) + part.firstColumn();
      if (part.form() == Form.TRANSPOSED) {
        add(scale * weights[ofUp + row], ofDown, rank, into);
      } else {
        add(scale * weights[ofDown + row * rank], ofUp, 1, into);
      }
    }
  }

  private void add(float factor, int first, int step, float[] into) {
    for (int i = 0; i < into.length; i++) {
      into[i] += factor * weights[first + i * step];
    }
  }
}
