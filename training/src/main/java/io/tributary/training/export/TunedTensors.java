package io.tributary.training.export;

import io.tributary.common.model.FrozenAdapters;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.mapping.VisionTensors;
import io.tributary.training.pretrained.checkpoint.Checkpoint;
import io.tributary.training.pretrained.checkpoint.Checkpoint.Form;
import io.tributary.training.pretrained.checkpoint.Checkpoint.Part;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The tensors of a fine-tuned model by the names and shapes of transformers and PEFT. Rows are read
 * from the base when they are written, so it is never in memory.
 */
final class TunedTensors {
  static final String PEFT = "base_model.model.";

  private final Checkpoint base;
  private final TransformerConfig config;
  private final Layout trained;
  private final float[] weights;
  private final List<Part> parts;
  private final List<String> others;

  TunedTensors(Checkpoint base, TransformerConfig config, float[] weights) {
    this.base = base;
    this.config = config;
    this.trained = FrozenAdapters.completed(config);
    this.weights =
        LabelScale.folded(config.head(), trained, FrozenAdapters.completed(trained, weights));
    TransformerConfig whole = base.whole(config);
    this.parts = base.parts(whole);
    this.others =
        config.head().kind() == HeadRules.Kind.MASKED_LM
            ? base.unused(whole)
            : base.unused(whole).stream()
                .filter(name -> name.endsWith(VisionTensors.MASK_TOKEN))
                .toList();
  }

  /**
   * The whole model, with all that was trained added in. An encoder that has no task keeps its
   * pooler and its other heads.
   */
  List<ExportTensor> merged() {
    return Stream.concat(parts.stream().map(this::merge), others.stream().map(this::unchanged))
        .toList();
  }

  /**
   * Whether it is an encoder with none of our heads, which therefore stays of the source's class.
   */
  boolean headless() {
    return config.head().kind() == HeadRules.Kind.MASKED_LM && !config.base().classifier();
  }

  /** Whether the classifier is the source's, and no job has trained it. */
  boolean classifierUntouched() {
    TensorSpec change = trained.tensor(ModelTensors.weight(ModelTensors.CLASSIFIER));
    return config.base().classifier()
        && IntStream.range((int) change.offset(), (int) change.end())
            .allMatch(i -> weights[i] == 0);
  }

  private ExportTensor unchanged(String tensor) {
    return new ExportTensor(
        name(tensor),
        base.shape(tensor),
        (row, into) -> base.read(tensor, (long) row * into.length, into, into.length));
  }

  private String name(String tensor) {
    return headless() ? tensor : base.family().inClass(tensor);
  }

  /**
   * Where we fuse matrices that transformers keeps apart, each gets a copy of A and its columns of
   * B.
   */
  List<ExportTensor> adapter() {
    ExportTensors lora = new ExportTensors(trained, weights);
    for (Part part : adapted()) {
      for (String module : modules(part)) {
        lora.matrix(PEFT + module + ".lora_A.weight", ModelTensors.loraDown(linear(part)), true);
        lora.matrix(
            PEFT + module + ".lora_B.weight",
            ModelTensors.loraUp(linear(part)),
            part.firstColumn(),
            part.columns(),
            true);
      }
    }
    return Stream.concat(
            Stream.concat(lora.listed().stream(), withTokenRows().map(this::trainedRows)),
            savedWhole().stream()
                .map(this::merge)
                .map(tensor -> tensor.named(PEFT + tensor.name())))
        .toList();
  }

  /**
   * Whole paths, because PEFT matches endings, and {@code output.dense} ends two of BERT's layers.
   */
  List<String> targetModules() {
    return adapted().stream().flatMap(part -> modules(part).stream()).toList();
  }

  /**
   * A module that transformers has renamed is written under both names. With one, the other version
   * would load a part of the adapter, and say nothing.
   */
  private List<String> modules(Part part) {
    return VisionRules.of(config).isEmpty()
        ? List.of(module(part))
        : Stream.of(module(part), VisionTensors.renamed(module(part))).distinct().toList();
  }

  /** PEFT's {@code trainable_token_indices}: the ids for each layer. */
  Map<String, List<Integer>> trainedTokens() {
    Map<String, List<Integer>> layers = new LinkedHashMap<>();
    withTokenRows().forEach(part -> layers.put(module(part), config.tuning().tokens()));
    return layers;
  }

  private Stream<Part> withTokenRows() {
    return parts.stream().filter(part -> tokenRows(part).isPresent());
  }

  private Optional<TensorSpec> tokenRows(Part part) {
    if (part.ours().equals(ModelTensors.TOKEN_EMBEDDING)) {
      return trained.find(ModelTensors.EMBEDDING_ROWS);
    }
    return trained
        .find(ModelTensors.HEAD_ROWS)
        .filter(any -> linear(part).equals(ModelTensors.HEAD));
  }

  /** Despite its name, PEFT's tensor holds the whole rows. */
  private ExportTensor trainedRows(Part part) {
    List<Integer> ids = config.tuning().tokens();
    return new ExportTensor(
        PEFT + module(part) + ".token_adapter.trainable_tokens_delta",
        List.of(ids.size(), config.width()),
        (row, into) -> {
          base.read(part.theirs(), (long) ids.get(row) * into.length, into, into.length);
          addTokenRow(tokenRows(part).orElseThrow(), ids.get(row), into);
        });
  }

  private void addTokenRow(TensorSpec change, int id, float[] into) {
    int row = config.tuning().tokens().indexOf(id);
    if (row >= 0) {
      add(1, (int) change.offset() + row * into.length, 1, into);
    }
  }

  List<String> modulesToSave() {
    return savedWhole().stream()
        .map(this::module)
        .map(module -> module.startsWith("classifier.") ? "classifier" : module)
        .distinct()
        .toList();
  }

  private List<Part> adapted() {
    return parts.stream()
        .filter(part -> trained.find(ModelTensors.loraDown(linear(part))).isPresent())
        .toList();
  }

  /** PEFT wants all of a module that is called a classifier, also a layer that stayed frozen. */
  private List<Part> savedWhole() {
    return parts.stream()
        .filter(
            part -> trained.find(part.ours()).isPresent() || part.theirs().contains("classifier."))
        .toList();
  }

  private String module(Part part) {
    return name(part.theirs()).replaceFirst("\\.\\w+$", "");
  }

  private static String linear(Part part) {
    return part.ours().replaceFirst("\\.weight$", "");
  }

  private ExportTensor merge(Part part) {
    Optional<TensorSpec> change =
        trained.find(part.ours()).filter(any -> part.form() != Form.ADDED_ROW);
    Optional<TensorSpec> down = trained.find(ModelTensors.loraDown(linear(part)));
    Optional<TensorSpec> up = trained.find(ModelTensors.loraUp(linear(part)));
    Optional<TensorSpec> tokenRows = tokenRows(part);
    boolean inBase = config.isInBase(part.ours());
    List<Integer> shape =
        inBase
            ? base.shape(part.theirs())
            : part.form() == Form.TRANSPOSED
                ? List.of(part.columns(), trained.tensor(part.ours()).shape().get(0))
                : List.of(part.columns());
    return new ExportTensor(
        name(part.theirs()),
        shape,
        (row, into) -> {
          if (inBase) {
            base.read(part.theirs(), (long) row * into.length, into, into.length);
          } else {
            Arrays.fill(into, 0);
          }
          tokenRows.ifPresent(tensor -> addTokenRow(tensor, row, into));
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
