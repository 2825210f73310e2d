package io.tributary.training.pretrained.checkpoint;

import io.tributary.common.model.HeadRules;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.TensorFile;
import java.util.List;
import java.util.Optional;

/** The heads that a checkpoint has tensors for, and where those go. */
public final class StoredHeads {
  private final HuggingFaceConfig config;
  private final TensorFile tensors;
  private final Checkpoint.Family family;
  private final HeadNames names;

  public StoredHeads(HuggingFaceConfig config, TensorFile tensors, Checkpoint.Family family) {
    this.config = config;
    this.tensors = tensors;
    this.family = family;
    this.names = HeadNames.of(family);
  }

  /**
   * Its trained head of texts or tokens. That follows {@code architectures}: language models have
   * stray labels too.
   */
  public Optional<TaskHead> trained() {
    return tensors
        .shape(
            (TaskHead.isOf(config, "ForTokenClassification") ? names.tagger() : names.classifier())
                + ".weight")
        .filter(shape -> shape.size() == 2)
        .flatMap(shape -> TaskHead.stated(config, shape.get(0)));
  }

  /** The head for a job's kind and classes; either may be null. */
  public TaskHead chosen(HeadRules.Kind kind, List<String> wanted) {
    if (kind == null
        && wanted == null
        && trained().isEmpty()
        && has(names.classifier() + ".weight")
        && config.has("problem_type")) {
      throw config.refused(
          "problem_type",
          "such a head with several outputs is not supported: set data.classes for a new one");
    }
    return TaskHead.chosen(
        kind, wanted, trained(), Families.isEncoder(family), /* matchesByName= */ true);
  }

  /** Whether it has that very head. */
  public boolean holds(TaskHead head) {
    return head.kind() == HeadRules.Kind.MASKED_LM
        ? hasMaskedHead()
        : trained().equals(Optional.of(head));
  }

  public boolean hasPooler() {
    return names.pooler() != null && has(pooler() + ".weight");
  }

  private boolean hasMaskedHead() {
    // ModernBERT's classifiers have the same hidden layer.
    return names.masked() != null
        && has(names.masked().transform() + ".weight")
        && (family != Checkpoint.Family.MODERNBERT || has(names.vocabulary() + ".bias"));
  }

  /** An encoder's head for masked tokens; without a trained one, the token embedding alone. */
  public HeadRules masked() {
    return HeadRules.languageModel(
        HeadRules.Kind.MASKED_LM, !hasMaskedHead() || config.flag(TiedHead.KEY, true));
  }

  /** Tells the tensors of a model's head, but for a decoder's language model. */
  public void describe(TransformerConfig model, PartList to) {
    if (!model.head().languageModel()) {
      to.linearIfThere(pooler(), ModelTensors.POOLER);
      to.layout()
          .find(ModelTensors.gain(ModelTensors.POOLER_NORM))
          .ifPresent(gain -> to.vector(names.masked().norm() + ".weight", gain.name()));
      to.linearIfThere(
          model.head().perToken() ? names.tagger() : names.classifier(), ModelTensors.CLASSIFIER);
    } else if (Families.isEncoder(family) && model.base().classifier()) {
      describeMasked(model.head().tied(), to);
    }
  }

  private void describeMasked(boolean tied, PartList to) {
    HeadNames.Masked masked = names.masked();
    to.linearIfThere(masked.transform(), ModelTensors.HEAD_TRANSFORM);
    to.vector(
        either(masked.norm() + ".gamma", masked.norm() + ".weight"),
        ModelTensors.gain(ModelTensors.HEAD_NORM));
    to.layout()
        .find(ModelTensors.bias(ModelTensors.HEAD_NORM))
        .ifPresent(bias ->
            to.vector(either(masked.norm() + ".beta", masked.norm() + ".bias"), bias.name()));
    String outer = masked.bias() + ".bias";
    String inner = names.vocabulary() + ".bias";
    to.vector(
        tied ? either(outer, inner) : either(inner, outer), ModelTensors.bias(ModelTensors.HEAD));
    if (tied) {
      to.ignore(names.vocabulary() + ".weight"); // second copies
      to.ignore(inner);
    } else {
      to.matrix(names.vocabulary() + ".weight", ModelTensors.weight(ModelTensors.HEAD), true);
    }
  }

  private String pooler() {
    return names.pooler() == null || has(names.pooler() + ".weight")
        ? names.pooler()
        : family.inClass(names.pooler());
  }

  private String either(String first, String otherwise) {
    return has(first) ? first : otherwise;
  }

  private boolean has(String tensor) {
    return tensors.shape(tensor).isPresent();
  }
}
