package io.tributary.training.pretrained.checkpoint;

/**
 * How transformers calls the modules of a family's heads.
 *
 * @param pooler the layer before a text's classifier; null in a decoder and for images
 * @param tagger the classifier of tokens
 * @param vocabulary the language model's last layer
 * @param masked null in a decoder and for images
 */
record HeadNames(
    String pooler, String classifier, String tagger, String vocabulary, Masked masked) {
  /** What else a masked-LM head has: a linear layer, a norm, and the owner of the last bias. */
  record Masked(String transform, String norm, String bias) {}

  static HeadNames of(Checkpoint.Family family) {
    return switch (family) {
      case BERT ->
          new HeadNames(
              "pooler.dense",
              "classifier",
              "classifier",
              "cls.predictions.decoder",
              new Masked(
                  "cls.predictions.transform.dense",
                  "cls.predictions.transform.LayerNorm",
                  "cls.predictions"));
      case DISTILBERT ->
          new HeadNames(
              "pre_classifier",
              "classifier",
              "classifier",
              "vocab_projector",
              new Masked("vocab_transform", "vocab_layer_norm", "vocab_projector"));
      case MODERNBERT ->
          new HeadNames(
              "head.dense",
              "classifier",
              "classifier",
              "decoder",
              new Masked("head.dense", "head.norm", "decoder"));
      case ROBERTA, XLM_ROBERTA, CAMEMBERT ->
          new HeadNames(
              "classifier.dense",
              "classifier.out_proj",
              "classifier",
              "lm_head.decoder",
              new Masked("lm_head.dense", "lm_head.layer_norm", "lm_head"));
      case VIT, DINOV2 -> new HeadNames(null, "classifier", "classifier", "decoder", null);
      case GPT2 -> new HeadNames(null, "score", "classifier", "lm_head", null);
      case LLAMA, QWEN2, QWEN3 -> new HeadNames(null, "score", "score", "lm_head", null);
    };
  }
}
