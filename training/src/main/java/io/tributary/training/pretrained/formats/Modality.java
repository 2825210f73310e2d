package io.tributary.training.pretrained.formats;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** What a model reads, as far as its {@code config.json} tells. */
@NullMarked
public enum Modality {
  TEXT,
  IMAGES;

  /** They have a tower for texts too, but transformers classifies with that for images. */
  private static final Set<String> CONTRASTIVE = Set.of("clip", "siglip");

  private static final List<String> AUDIO_KEYS =
      List.of(
          "num_mel_bins",
          "feat_extract_norm",
          "sampling_rate",
          "input_feat_per_channel",
          "feature_projection_input_dim");

  /**
   * Tells it without Python, and without any other file.
   *
   * @throws io.tributary.common.config.UserErrorException if the model reads neither text nor
   *     images
   */
  public static Modality of(HuggingFaceConfig config) {
    JsonNode keys = config.keys();
    String type = config.text("model_type");
    if (keys.has("pretrained_cfg") && (type.isEmpty() || type.equals("timm_wrapper"))) {
      throw Malformed.unsupported(
          config.path(),
          "this is a model of the library timm, which is not read: choose one that is saved by transformers, such as microsoft/resnet-50");
    }
    if (CONTRASTIVE.contains(type)) {
      return IMAGES;
    } else if (keys.has("text_config")) {
      return TEXT;
    }
    Optional<String> other = otherInput(keys);
    if (other.isPresent()) {
      throw Malformed.unsupported(
          config.path(),
          "this %s reads %s, and neither text nor images: choose a model of texts or images, or train it by a trainer of your own (docs/how-to/python.md)"
              .formatted(Malformed.shown(type), other.get()));
    }
    if (type.equals("vision-encoder-decoder") || keys.has("num_queries")) {
      throw Malformed.unsupported(
          config.path(),
          "this %s finds objects or text in images, but a job gives an image one class, several labels or a number: choose a model such as facebook/dinov2-small"
              .formatted(Malformed.shown(type)));
    }
    boolean images =
        type.equals("vit")
            || type.equals("dinov2")
            || keys.path("architectures").path(0).asText().contains("ForImageClassification")
            || (keys.has("num_channels") && !keys.has("vocab_size"));
    return images ? IMAGES : TEXT;
  }

  private static Optional<String> otherInput(JsonNode keys) {
    if (AUDIO_KEYS.stream().anyMatch(keys::hasNonNull)
        || keys.path("model_type").asText().equals("speech-encoder-decoder")) {
      return Optional.of("sound");
    } else if (keys.has("num_frames") || keys.has("tubelet_size")) {
      return Optional.of("video");
    }
    return keys.has("prediction_length") ? Optional.of("time series") : Optional.empty();
  }
}
