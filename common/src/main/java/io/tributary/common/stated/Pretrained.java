package io.tributary.common.stated;

import io.tributary.common.config.Checks;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.model.Architecture;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.HeadRules.Pooling;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.usage.Require;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All that resolving a job needs to know of its checkpoint. It is stored with the stated keys, so a
 * clone needs neither the hub nor the checkpoint's files.
 *
 * @param model with its base, its head, its chat format and all its positions
 * @param classes of that head
 * @param pooling as the checkpoint was trained; null where there is no choice
 * @param weights the digest of trained tensors on top of that base, from which the job starts
 * @param weightSize the usual root mean square of a language model's matrices, which its default
 *     rates follow; null for other models, and in jobs that release 0.5.0 stored
 */
@NullMarked
public record Pretrained(
    TransformerConfig model,
    @Nullable List<String> classes,
    @Nullable Pooling pooling,
    boolean embedsSentences,
    Tokens tokens,
    @Nullable String weights,
    @Nullable Double weightSize) {
  private static final Logger LOG = LoggerFactory.getLogger(Pretrained.class);
  private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();

  /**
   * What its tokenizer and its embeddings tell.
   *
   * @param unlearned the tokens of the chat format that the base never learned, by id
   * @param named the ids of the tokens that the job names
   */
  public record Tokens(
      boolean addsBegin, Map<Integer, String> unlearned, Map<String, Integer> named) {
    public static final Tokens NONE = new Tokens(false, Map.of(), Map.of());

    public Tokens {
      Checks.required("tokens.unlearned", unlearned);
      Checks.required("tokens.named", named);
    }
  }

  public Pretrained {
    Checks.required("pretrained.model", model);
    Checks.required("pretrained.model.base", model.base());
    Checks.required("pretrained.tokens", tokens);
    if (weightSize != null) {
      Checks.range("pretrained.weight-size", weightSize, Double.MIN_VALUE, Double.MAX_VALUE);
    }
  }

  public Pretrained(
      TransformerConfig model,
      @Nullable List<String> classes,
      @Nullable Pooling pooling,
      boolean embedsSentences,
      Tokens tokens) {
    this(model, classes, pooling, embedsSentences, tokens, null, null);
  }

  /** Returns it with other outputs of a head that is not the base's own. */
  public Pretrained withClasses(List<String> others) {
    Require.range("the number of data.classes", others.size(), 2, HeadRules.MAX_CLASSES);
    BaseModel base = model.base();
    Architecture all = base.architecture();
    if (all != null) {
      List<Architecture.Tensor> tensors = new ArrayList<>(all.tensors());
      tensors.replaceAll(tensor ->
          tensor.name().startsWith(all.output() + ".")
              ? Kinds.with(
                  tensor,
                  "shape",
                  Stream.concat(Stream.of(others.size()), tensor.shape().stream().skip(1)).toList())
              : tensor);
      base = Kinds.with(base, "architecture", Kinds.with(all, "tensors", tensors));
    }
    return new Pretrained(
        model.edit().base(base).head(Kinds.with(model.head(), "classes", others.size())).build(),
        others,
        pooling,
        embedsSentences,
        tokens,
        weights,
        weightSize);
  }

  /**
   * Returns the model with its pooling. A trained head is replaced if the job states another one.
   */
  public TransformerConfig pooledBy(@Nullable Pooling stated) {
    if (pooling == null) {
      return model;
    }
    Pooling chosen = stated == null ? pooling : stated;
    boolean keepsHead = model.base().classifier() && chosen == pooling;
    if (model.base().classifier() && !keepsHead) {
      warnOnce(
          "model.head.pooling is %s, but the trained head of %s reads %s, so a new head starts from chance: leave the key out to keep the trained one"
              .formatted(chosen, model.base(), pooling));
    } else if (stated == null
        && chosen == Pooling.FAMILY
        && embedsSentences
        && (model.variant().modernBert() == null || !model.variant().modernBert().meanPooling())) {
      warnOnce(
          "%s was trained to embed sentences, but this architecture's new head reads only the first token: model.head.pooling: mean may learn better, though it cannot be exported"
              .formatted(model.base()));
    }
    BaseModel under = Kinds.with(model.base(), "classifier", keepsHead);
    if (under.architecture() != null) {
      under = Kinds.with(under, "architecture", withHead(under.architecture(), chosen, keepsHead));
    }
    return model.edit().base(under).head(Kinds.with(model.head(), "pooling", chosen)).build();
  }

  /**
   * With mean or first-token pooling, the head keeps its output layer and drops its hidden ones.
   */
  private static Architecture withHead(Architecture all, Pooling pooling, boolean keepsHead) {
    List<Architecture.Tensor> used = new ArrayList<>();
    for (Architecture.Tensor tensor : all.tensors()) {
      if (tensor.name().startsWith(all.output() + ".")) {
        used.add(keepsHead ? tensor : Kinds.with(tensor, "role", Architecture.Role.NEW));
      } else if (pooling == Pooling.FAMILY
          || (tensor.role() != Architecture.Role.NEW
              && tensor.role() != Architecture.Role.CLASSIFIER)) {
        used.add(tensor);
      }
    }
    return new Architecture(all.type(), all.positions(), all.output(), used);
  }

  /** Returns the ids of the unlearned tokens that a job's tuning leaves as they are. */
  List<Integer> frozenTokens(TransformerConfig tuned) {
    List<Integer> trained = Objects.requireNonNullElse(tuned.tuning().tokens(), List.of());
    return tokens.unlearned().keySet().stream()
        .filter(id -> !trainsHead(tuned) && !trained.contains(id))
        .sorted()
        .toList();
  }

  void warnOfFrozenTokens(TransformerConfig tuned) {
    List<String> frozen = frozenTokens(tuned).stream().map(tokens.unlearned()::get).toList();
    if (!frozen.isEmpty()) {
      warnOnce(
          "%s never learned the tokens %s of its chat format, and this job leaves them frozen, so answers may not end: choose model.tuning.kind lora, and name them in model.tuning.tokens"
              .formatted(model.base(), OneLine.of(frozen.toString())));
    }
  }

  private static boolean trainsHead(TransformerConfig model) {
    return switch (model.tuning().kind()) {
      case FULL -> !(model.tuning().freezeEmbeddings() && model.head().tied());
      case HEAD_ONLY -> true;
      case BIAS_ONLY -> false;
      case LORA -> model.tuning().targets().contains(ModelTensors.HEAD);
    };
  }

  /** One command reads its job several times. */
  private static void warnOnce(String warning) {
    if (WARNED.add(warning)) {
      LOG.warn("{}", warning);
    }
  }
}
