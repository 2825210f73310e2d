package io.tributary.common.model;

import io.tributary.common.config.Checks;
import io.tributary.common.config.OneLine;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A base model that only transformers computes. Its tensors are listed, so that a coordinator needs
 * no Python to make and aggregate a model.
 *
 * @param type the {@code model_type} of its {@code config.json}
 * @param positions most tokens that it reads at once
 * @param output the linear layer that gives the logits
 * @param tensors all of them, by the names of transformers
 */
public record Architecture(String type, int positions, String output, List<Tensor> tensors) {
  private static final int MAX_TENSORS = 20_000;
  private static final int MAX_DIMENSIONS = 8;
  private static final Pattern NAME = Pattern.compile("[\\w.#-]{1,256}");
  private static final Pattern BLOCK = Pattern.compile("(?<=\\.)(0|[1-9]\\d{0,3})(?=\\.)");

  /** The part that a tensor plays in fine-tuning. */
  public enum Role {
    ATTENTION_INPUT,
    ATTENTION_OUTPUT,
    FEEDFORWARD_INPUT,
    FEEDFORWARD_OUTPUT,
    /** A language model's last matrix, unless that is the token embedding. */
    HEAD,
    EMBEDDING,
    /** Of a classifier that the checkpoint brings. */
    CLASSIFIER,
    /** Of a classifier, and not in the checkpoint. */
    NEW,
    OTHER;

    /** Its name among {@code tuning.targets}, if it is a linear layer's. */
    String target() {
      return toString().replace('-', '.');
    }

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /**
   * One tensor, or the same one of several blocks.
   *
   * @param name with {@code #} for the number of the block
   * @param shape (out, in) of a linear layer
   * @param blocks null for a single tensor
   */
  public record Tensor(String name, List<Integer> shape, Role role, List<Integer> blocks) {
    /** Checks every value. */
    public Tensor {
      requireName("tensors.name", name);
      Checks.required("the role of " + name, role);
      Checks.required("the shape of " + name, shape);
      boolean linear = TuningRules.LINEAR_LAYERS.contains(role.target());
      Checks.range(
          "the dimensions of " + name, shape.size(), linear ? 2 : 1, linear ? 2 : MAX_DIMENSIONS);
      shape = List.copyOf(shape);
      blocks = blocks == null ? null : List.copyOf(blocks);
    }

    List<String> names() {
      return blocks == null
          ? List.of(name)
          : blocks.stream().map(block -> name.replace("#", block.toString())).toList();
    }
  }

  /** Checks every value. */
  public Architecture {
    requireName("type", type);
    requireName("output", output);
    Checks.range("model.base.architecture.positions", positions, 1, TransformerConfig.MAX_SIZE);
    Checks.required("model.base.architecture.tensors", tensors);
    tensors = List.copyOf(tensors);
    Checks.range(
        "the number of the model's tensors",
        tensors.stream().mapToLong(each -> each.blocks() == null ? 1 : each.blocks().size()).sum(),
        1,
        MAX_TENSORS);
  }

  private static void requireName(String key, String name) {
    if (name == null || !NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "model.base.architecture.%s is %s but must be a name of transformers: let model.from fill it in"
              .formatted(key, OneLine.of(String.valueOf(name))));
    }
  }

  /**
   * Lists single tensors so that what the blocks repeat stands once: a job travels in every round.
   */
  public static List<Tensor> grouped(List<Tensor> single) {
    Map<Tensor, List<Integer>> blocks = new LinkedHashMap<>();
    for (Tensor tensor : single) {
      Matcher number = BLOCK.matcher(tensor.name());
      List<Integer> same =
          blocks.computeIfAbsent(
              new Tensor(number.replaceFirst("#"), tensor.shape(), tensor.role(), null),
              any -> new ArrayList<>());
      if (number.find(0)) {
        same.add(Integer.valueOf(number.group()));
      }
    }
    List<Tensor> groups = new ArrayList<>();
    blocks.forEach((tensor, same) ->
        groups.add(
            same.isEmpty()
                ? tensor
                : new Tensor(tensor.name(), tensor.shape(), tensor.role(), same)));
    return groups;
  }

  /** That of a model; empty if DL4J computes it. */
  public static Optional<Architecture> of(ModelConfig model) {
    return Optional.ofNullable(model).map(ModelConfig::base).map(BaseModel::architecture);
  }

  /** Whether the checkpoint has a tensor of the layout. */
  boolean holds(String name) {
    return !name.contains(".lora.")
        && tensors.stream()
            .noneMatch(each -> each.role() == Role.NEW && each.names().contains(name));
  }
}
