package io.tributary.training.export;

import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.TextWindows;
import io.tributary.common.store.Json;
import io.tributary.common.tags.ThresholdCounts;
import io.tributary.training.pretrained.checkpoint.ConstrainedTags;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The lines of a model card that give our answers, where transformers alone would give others. */
@NullMarked
final class CardAnswers {
  private CardAnswers() {}

  /** Returns Python that follows the loading of {@code tokenizer} and {@code model}. */
  static String code(TransformerConfig model, Optional<Double> threshold) {
    String windows =
        !TextWindows.areInAnswers(model)
            ? ""
            : model.head().perToken()
                ? tagger(TextWindows.length(model))
                    + (ConstrainedTags.suit(model)
                        ? "# Tributary takes the likeliest tags in which every entity begins with B-. A pipeline tags each word alone.\n"
                        : "")
                : logits(TextWindows.length(model), model.head().prefix());
    return windows + (model.head().kind() == HeadRules.Kind.MULTI_LABEL ? labels(threshold) : "");
  }

  private static String labels(Optional<Double> threshold) {
    return """


    def labels(logits, threshold=%s):  # %s
        return [model.config.id2label[i] for i, each in enumerate(logits.flatten().sigmoid()) if each > threshold]
    """
        .formatted(
            threshold.orElse(ThresholdCounts.UNFITTED),
            threshold.isPresent()
                ? "fitted on the sites' validation data, or a private job's default"
                : "not fitted");
  }

  private static String tagger(int window) {
    return "tokenizer.model_max_length = %d  # for long texts, give a token-classification pipeline stride=%d and aggregation_strategy=\"first\"\n"
        .formatted(window, window / 4);
  }

  private static String logits(int window, @Nullable String prefix) {
    String addPrefix =
        prefix == null
            ? ""
            : """
                prefix = tokenizer.encode(%s, add_special_tokens=False)  # begins each window
                ids[start:start] = prefix
                start, window = start + len(prefix), window - len(prefix)
            """
                .formatted(Json.of(prefix.stripTrailing()));
    return """

    import torch


    @torch.no_grad()
    def logits(text, window=%d):
        # The model reads a long text in windows of equal length. A pipeline does not.
        encoded = tokenizer(text, return_special_tokens_mask=True, verbose=False)
        ids, special = encoded.input_ids, encoded.special_tokens_mask
        start, length = (special + [0]).index(0), special.count(0)
    %s    count = max(0, length - 1) // (window - special.count(1)) + 1
        cuts = [start + i * length // count for i in range(count + 1)]
        windows = [ids[:start] + ids[a:b] + ids[start + length:] for a, b in zip(cuts, cuts[1:])]
        return sum(model(input_ids=torch.tensor([each], device=model.device)).logits[0] for each in windows) / count
    """
        .formatted(window, addPrefix);
  }
}
