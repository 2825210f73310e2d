package io.tributary.common.model;

import io.tributary.common.store.FloatFile;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * First weights that come from another model: each tensor that the other has by the same name is
 * taken over, and what fine-tuning adds (adapters, a new head) is made from the seed.
 *
 * <p>A position embedding may be longer in the other model: its first rows are taken. Everything
 * else must have the same shape, or there is nothing sound to do.
 */
public final class StartingWeights implements WeightStream, Closeable {
  /** What a model may have that the one it starts from has not. */
  private static final List<String> NEW_PARTS =
      List.of(ModelTensors.CLASSIFIER + ".", ModelTensors.HEAD + ".", "ahead.");

  private final Layout layout;
  private final Layout source;
  private final InitialWeights made;
  private final FloatFile file;

  private StartingWeights(Layout layout, long seed, Layout source, FloatFile file) {
    this.layout = layout;
    this.source = source;
    this.made = new InitialWeights(layout, seed);
    this.file = file;
  }

  /**
   * Opens the other model's weights.
   *
   * @param layout of the new model
   * @param seed of what the other model does not have
   * @param source layout of the other model
   * @param weights its file of little-endian floats; checked by the caller
   * @throws IllegalArgumentException naming the first tensor that does not fit
   */
  public static StartingWeights open(Layout layout, long seed, Layout source, Path weights)
      throws IOException {
    requireFit(layout, source);
    return new StartingWeights(layout, seed, source, FloatFile.open(weights));
  }

  /**
   * Checks that one model can start from another.
   *
   * @throws IllegalArgumentException naming the first tensor that does not fit
   */
  public static void requireFit(Layout layout, Layout source) {
    for (TensorSpec wanted : layout.tensors()) {
      Optional<TensorSpec> found = source.find(wanted.name());
      if (found.isEmpty() && !isNew(wanted.name())) {
        throw new IllegalArgumentException(
            "the model has a tensor "
                + wanted.name()
                + " but the one it starts from has none: name the same parts in the job's model");
      }
      if (found.isPresent() && !fits(wanted, found.get())) {
        throw new IllegalArgumentException(
            ("tensor %s has shape %s but %s in the model it starts from: name the same sizes in"
                    + " the job's model")
                .formatted(wanted.name(), wanted.shape(), found.get().shape()));
      }
    }
  }

  /**
   * Checks that two models mean the same by the same tensors: what no shape shows. Head, tuning,
   * context, attention pattern and the scaling of rotary positions may differ.
   *
   * @throws IllegalArgumentException naming the first part that differs
   */
  public static void requireSameMeaning(ModelConfig model, ModelConfig source) {
    if (model instanceof TextModelConfig text && source instanceof TextModelConfig other) {
      requireSameText(text, other);
    } else if (model instanceof ExternalConfig wanted && source instanceof ExternalConfig found) {
      requireEqual("external.program", wanted.program(), found.program());
    } else if (model instanceof TableConfig wanted && source instanceof TableConfig found) {
      requireEqual("network", wanted.network(), found.network());
      if (!wanted.equals(found)) {
        throw new IllegalArgumentException(
            "data.features or data.label differ from those of the model it starts from, whose"
                + " weights would mean something else: set them as its model.json does");
      }
    } else {
      requireEqual("kind", model.getClass().getSimpleName(), source.getClass().getSimpleName());
    }
  }

  /**
   * Checks that no class of a trained head would get the logit of another; null is no names.
   *
   * @throws IllegalArgumentException naming both orders
   */
  public static void requireSameOrder(List<String> classes, List<String> source) {
    if (classes != null
        && source != null
        && classes.stream()
            .anyMatch(
                name -> source.contains(name) && source.indexOf(name) != classes.indexOf(name))) {
      throw new IllegalArgumentException(
          "data.classes is %s but the head of the model it starts from answers %s: use that order"
              .formatted(classes, source));
    }
  }

  private static void requireSameText(TextModelConfig model, TextModelConfig source) {
    requireEqual(
        "base.digest",
        model.base() == null ? null : model.base().digest(),
        source.base() == null ? null : source.base().digest());
    if (model.base() != null) {
      requireEqual("base.classifier", model.base().classifier(), source.base().classifier());
      if (!model.head().perToken() && !source.head().perToken()) {
        requireEqual("head.pooling", model.head().pooling(), source.head().pooling());
      }
      requireEqual("head.mean", model.head().mean(), source.head().mean());
      requireEqual("head.deviation", model.head().deviation(), source.head().deviation());
    }
    requireEqual("tokenizer", model.tokenizer(), source.tokenizer());
    requireEqual("stack", model.stack(), source.stack());
    if (model instanceof TransformerConfig wanted && source instanceof TransformerConfig found) {
      if (wanted.base() != null
          && wanted.tuning().kind() == found.tuning().kind()) { // B means nothing beside another A
        requireEqual("tuning.freeze-a", wanted.tuning().freezesA(), found.tuning().freezesA());
        requireEqual(
            "tuning.tokens",
            Objects.requireNonNullElse(wanted.tuning().tokens(), List.of()),
            Objects.requireNonNullElse(found.tuning().tokens(), List.of()));
      }
      requireEqual("heads", wanted.heads(), found.heads());
      requireEqual("position.kind", wanted.position().kind(), found.position().kind());
      requireEqual("position.base", wanted.position().base(), found.position().base());
      requireEqual("norm", wanted.norm(), found.norm());
      requireEqual("feed-forward.kind", wanted.feedForward().kind(), found.feedForward().kind());
      requireEqual("feed-forward.top-k", wanted.feedForward().topK(), found.feedForward().topK());
    } else {
      requireEqual("kind", model.getClass().getSimpleName(), source.getClass().getSimpleName());
    }
  }

  private static void requireEqual(String key, Object wanted, Object found) {
    if (!Objects.equals(wanted, found)) {
      throw new IllegalArgumentException(
          ("model.%s is %s but %s in the model it starts from, whose weights would mean something"
                  + " else: use that")
              .formatted(key, wanted, found));
    }
  }

  private static boolean isNew(String name) {
    return name.contains(".lora.") || NEW_PARTS.stream().anyMatch(name::startsWith);
  }

  private static boolean fits(TensorSpec wanted, TensorSpec found) {
    if (wanted.name().equals(ModelTensors.POSITION_EMBEDDING)) {
      return found.shape().get(0) >= wanted.shape().get(0)
          && found.shape().get(1).equals(wanted.shape().get(1));
    }
    return wanted.shape().equals(found.shape());
  }

  @Override
  public long remaining() {
    return made.remaining();
  }

  @Override
  public void next(float[] values, int length) throws IOException {
    long at = layout.parameterCount() - remaining();
    // All are made, and most are overwritten: each tensor has its own stream of random values.
    made.next(values, length);
    for (TensorSpec tensor : layout.tensors()) {
      long from = Math.max(at, tensor.offset());
      int count = (int) (Math.min(at + length, tensor.end()) - from);
      if (count > 0 && source.find(tensor.name()).isPresent()) {
        long offset = source.tensor(tensor.name()).offset() + from - tensor.offset();
        file.read(offset, values, (int) (from - at), count);
      }
    }
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
