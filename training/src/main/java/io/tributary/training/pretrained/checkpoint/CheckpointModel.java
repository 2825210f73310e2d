package io.tributary.training.pretrained.checkpoint;

import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.BaseVariant;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TransformerBuilder;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.model.VisionRules;
import io.tributary.training.pretrained.checkpoint.Checkpoint.Family;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.Malformed;
import io.tributary.training.pretrained.formats.TensorFile;
import java.util.List;
import java.util.function.Supplier;

/**
 * The model that a checkpoint's configuration and tensor names describe. It reads no weights, so it
 * also serves a {@link io.tributary.training.pretrained.BaseOutline}.
 */
public final class CheckpointModel {

  /** Until a job chooses. Not full: the weights of a large model fit no flat vector. */
  private static final TuningRules UNTUNED = TuningRules.lora(8, 16, "attention.input");

  private final HuggingFaceConfig config;
  private final TensorFile tensors;
  private final Supplier<String> tokenizerDigest;
  private final Family family;
  private final StoredHeads heads;
  private final ModelKind kind;

  /** The processor has no keys for a model of texts. */
  public CheckpointModel(
      HuggingFaceConfig config,
      HuggingFaceConfig processor,
      TensorFile tensors,
      Supplier<String> tokenizerDigest) {
    this.config = config;
    this.tensors = tensors;
    this.tokenizerDigest = tokenizerDigest;
    this.family = Families.of(config);
    this.heads = new StoredHeads(config, tensors, family);
    this.kind =
        Families.readsImages(family)
            ? Malformed.checked(config.path(), () -> new VisionKind(config, processor, tensors))
            : kind(config, tensors);
  }

  public static ModelKind kind(HuggingFaceConfig config, TensorFile file) {
    Family family = Families.of(config);
    if (Families.readsImages(family)) {
      throw config.refused(
          "model_type", "a model of images needs its base: name it by model.from in a job");
    }
    if (Families.isLikeLlama(family) && Families.prefixIn(family, file).isEmpty()) {
      List.copyOf(file.tensors().keySet()).forEach(name -> file.rename(name, family.inClass(name)));
    }
    TiedHead.settle(config, file, family);
    if (config.flag("is_causal", !Families.isEncoder(family)) == Families.isEncoder(family)) {
      throw config.refused("is_causal", "encoders see both ways here, and decoders only back");
    }
    return Malformed.checked(
        config.path(),
        () ->
            switch (family) {
              case MODERNBERT -> new ModernBertKind(config, file);
              case GPT2 -> new Gpt2Kind(config, file);
              default ->
                  Families.isEncoder(family)
                      ? BertKind.of(config, file, family)
                      : new LlamaKind(config);
            });
  }

  public StoredHeads heads() {
    return heads;
  }

  /** Whether a model without a base can have its blocks. */
  public boolean isPlain() {
    return kind.variant().equals(BaseVariant.PLAIN);
  }

  /** Its family. */
  public Family family() {
    return family;
  }

  /** Most tokens that it reads at once. */
  public int positions() {
    if (kind instanceof VisionKind images) {
      return images.tokens();
    }
    return Math.min(
        TransformerConfig.MAX_SIZE,
        config.size(family == Family.GPT2 ? "n_positions" : "max_position_embeddings")
            - kind.variant().firstPosition());
  }

  /** The model with a head and all its positions, over the file that {@code packed} names. */
  public TransformerConfig model(BaseModel packed, TaskHead head) {
    BaseModel base = Kinds.with(packed, "variant", isPlain() ? null : kind.variant());
    base = Kinds.with(base, "vision", kind.vision().orElse(null));
    base = Kinds.with(base, "pooler", heads.hasPooler());
    base = Kinds.with(base, "classifier", heads.holds(head));
    TransformerConfig model = model(base, head.kind(), head.logits());
    UnknownKeys.refuse(config);
    return model;
  }

  private TransformerConfig model(BaseModel base, HeadRules.Kind head, Integer logits) {
    if (Families.readsImages(family)) {
      TaskHead.requireForImages(head);
    }
    if (head.languageModel() && Families.isEncoder(family) != (head == HeadRules.Kind.MASKED_LM)) {
      throw UserErrorException.usage(
          "%s is %s, which has no head %s: choose another model"
              .formatted(base, Families.isEncoder(family) ? "an encoder" : "a decoder", head));
    }
    if (LlamaRelative.of(config).filter(type -> !type.hasHead(head)).isPresent()) {
      throw config.refused("model_type", "a head %s on it is not supported".formatted(head));
    }
    return Malformed.checked(
        config.path(),
        () -> {
          TransformerBuilder model =
              kind.parts(new ImportOptions(null, null, null, positions(), false, 0));
          if (head != HeadRules.Kind.CAUSAL_LM) {
            model.head(head.languageModel() ? heads.masked() : HeadRules.ofFamily(head, logits));
          }
          return model.base(base).tuning(UNTUNED).tokenizer(tokenizerDigest.get()).build();
        });
  }

  /**
   * The same for a job's model, which may differ from it in tuning, pooling and a shorter context.
   */
  public TransformerConfig whole(TransformerConfig tuned) {
    TransformerConfig whole = model(tuned.base(), tuned.head().kind(), tuned.head().classes());
    if (tuned.head().poolsDirectly()) {
      whole = whole.edit().head(tuned.head().layer()).build();
    }
    if (!tuned.variant().equals(kind.variant())
        || !VisionRules.of(tuned)
            .map(CheckpointModel::withoutJobKeys)
            .equals(kind.vision().map(CheckpointModel::withoutJobKeys))
        || tuned.contextLength() > whole.contextLength()
        || !tuned
            .edit()
            .contextLength(whole.contextLength())
            .tuning(whole.tuning())
            .head(tuned.head().layer())
            .build()
            .equals(whole)) {
      throw UserErrorException.usage(
          "the sizes or parts under model are not those of the base model %s, which has %d positions: let model.from fill them in"
              .formatted(tuned.base(), whole.contextLength()));
    }
    return whole;
  }

  private static VisionRules withoutJobKeys(VisionRules rules) {
    return Kinds.with(Kinds.with(rules, "whole-image", null), "window", null);
  }

  public PartList list(TransformerConfig whole) {
    PartList list = new PartList(whole, tensors);
    kind.fill(list, whole);
    heads.describe(whole, list);
    return list;
  }
}
