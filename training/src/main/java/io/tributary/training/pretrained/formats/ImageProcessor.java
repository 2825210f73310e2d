package io.tributary.training.pretrained.formats;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.model.ImageSize;
import io.tributary.common.model.VisionRules;
import io.tributary.common.model.VisionRules.Resample;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The image processors of transformers that resize, crop and normalize. A {@code
 * preprocessor_config.json} states only what differs from its processor's defaults.
 */
@NullMarked
public enum ImageProcessor {
  VIT("ViT", Resample.BILINEAR, Size.SQUARE, 224, Crop.OFF, Colours.HALF),
  BIT("Bit", Resample.BICUBIC, Size.SHORTEST_EDGE, 224, Crop.ON, Colours.CLIP),
  CLIP("CLIP", Resample.BICUBIC, Size.SHORTEST_EDGE, 224, Crop.ON, Colours.CLIP),
  SIGLIP("Siglip", Resample.BICUBIC, Size.SQUARE, 224, Crop.OFF, Colours.HALF),
  DEIT("DeiT", Resample.BICUBIC, Size.SQUARE, 256, Crop.ON, Colours.HALF),
  BEIT("Beit", Resample.BICUBIC, Size.SQUARE, 224, Crop.OFF, Colours.HALF),
  CONVNEXT("ConvNext", Resample.BICUBIC, Size.SHORTEST_EDGE, 384, Crop.OFF, Colours.HALF),
  LEVIT("Levit", Resample.BICUBIC, Size.SHORTEST_EDGE, 224, Crop.ON, Colours.IMAGENET),
  MOBILENET_V1("MobileNetV1", Resample.BILINEAR, Size.SHORTEST_EDGE, 256, Crop.ON, Colours.HALF),
  MOBILENET_V2("MobileNetV2", Resample.BILINEAR, Size.SHORTEST_EDGE, 256, Crop.ON, Colours.HALF),
  EFFICIENTNET("EfficientNet", Resample.BICUBIC, Size.SQUARE, 346, Crop.OFF, Colours.HALF);

  /** From this size on, ConvNeXt's processor squeezes the image into a square. */
  private static final int CONVNEXT_SQUEEZES = 384;

  private static final String SHORTEST_EDGE = "shortest_edge";

  /** Marks the settings that a job has changed, and holds its window. transformers ignores it. */
  private static final String OURS = "tributary";

  private static final Map<Resample, Integer> PILLOW_FILTERS =
      Map.of(Resample.NEAREST, 0, Resample.BILINEAR, 2, Resample.BICUBIC, 3);

  /** What a single number under {@code size} means. */
  private enum Size {
    SQUARE,
    SHORTEST_EDGE
  }

  private enum Crop {
    ON,
    OFF
  }

  private enum Colours {
    HALF,
    IMAGENET,
    CLIP;

    List<Double> mean() {
      return switch (this) {
        case HALF -> List.of(0.5);
        case IMAGENET -> List.of(0.485, 0.456, 0.406);
        case CLIP -> List.of(0.48145466, 0.4578275, 0.40821073);
      };
    }

    List<Double> deviation() {
      return switch (this) {
        case HALF -> List.of(0.5);
        case IMAGENET -> List.of(0.229, 0.224, 0.225);
        case CLIP -> List.of(0.26862954, 0.26130258, 0.27577711);
      };
    }
  }

  private final String prefix;
  private final Resample resample;
  private final Size number;
  private final int side;
  private final Crop crop;
  private final Colours colours;

  ImageProcessor(
      String prefix, Resample resample, Size number, int side, Crop crop, Colours colours) {
    this.prefix = prefix;
    this.resample = resample;
    this.number = number;
    this.side = side;
    this.crop = crop;
    this.colours = colours;
  }

  /**
   * How a model's images are prepared; it says nothing of patches yet.
   *
   * @param model its {@code config.json}
   * @param stated its {@code preprocessor_config.json}
   */
  public static VisionRules read(HuggingFaceConfig model, HuggingFaceConfig stated) {
    return Malformed.checked(
        stated.path(), () -> of(model, stated).rules(stated, model.size("num_channels", 3)));
  }

  /** Makes the processor among an export's files prepare images as the model's job did. */
  public static void restate(@Nullable VisionRules rules, Map<String, byte[]> files)
      throws IOException {
    if (rules == null || (rules.wholeImage() == null && rules.window() == null)) {
      return;
    }
    ObjectNode keys =
        rules.wholeImage() != null
            ? withoutCrop(rules)
            : Json.MAPPER.readValue(files.get(SourceFiles.PROCESSOR), ObjectNode.class);
    ObjectNode ours = keys.putObject(OURS);
    if (rules.window() != null) {
      ours.putObject("window")
          .put("centre", rules.window().centre())
          .put("width", rules.window().width());
    }
    files.put(SourceFiles.PROCESSOR, keys.toPrettyString().getBytes(StandardCharsets.UTF_8));
  }

  /** Whether {@link #restate} wrote these settings. */
  public static boolean isRestated(HuggingFaceConfig stated) {
    return stated.has(OURS);
  }

  /** ViT's processor serves every model, while ConvNeXt's cannot leave out its crop. */
  private static ObjectNode withoutCrop(VisionRules rules) {
    ObjectNode keys = Json.MAPPER.createObjectNode();
    keys.put("image_processor_type", "ViTImageProcessor")
        .put("do_convert_rgb", rules.size().channels() == 3)
        .put("resample", PILLOW_FILTERS.get(rules.resample()));
    keys.putObject("size").put("height", rules.size().height()).put("width", rules.size().width());
    rules.mean().forEach(keys.putArray("image_mean")::add);
    rules.deviation().forEach(keys.putArray("image_std")::add);
    return keys;
  }

  private static ImageProcessor of(HuggingFaceConfig model, HuggingFaceConfig stated) {
    String key =
        stated.has("image_processor_type") ? "image_processor_type" : "feature_extractor_type";
    if (!stated.has(key)) {
      return switch (model.text("model_type")) {
        case "dinov2", "dinov2_with_registers", "bit", "focalnet" -> BIT;
        case "resnet", "regnet", "convnext", "convnextv2", "cvt" -> CONVNEXT;
        case "vit", "vit_msn", "swin", "swinv2" -> VIT;
        default ->
            named(model.text("model_type").replace("_", ""))
                .orElseThrow(() -> unknown(stated, "image_processor_type"));
      };
    }
    return named(stated.text(key).replaceFirst("(ImageProcessor(Fast|Pil)?|FeatureExtractor)$", ""))
        .orElseThrow(() -> unknown(stated, key));
  }

  private static Optional<ImageProcessor> named(String name) {
    return Stream.of(values()).filter(each -> each.prefix.equalsIgnoreCase(name)).findAny();
  }

  private static RuntimeException unknown(HuggingFaceConfig stated, String key) {
    return stated.refused(
        key,
        "supported are the image processors of "
            + Stream.of(values()).map(each -> each.prefix).collect(Collectors.joining(", ")));
  }

  private VisionRules rules(HuggingFaceConfig stated, int channels) {
    if (!stated.flag("do_resize", true)) {
      throw stated.refused("do_resize", "the sites' images have any size, so it must be true");
    }
    stated.requireOff("do_pad", "padding");
    stated.requireOff("rescale_offset", "an offset");
    JsonNode size = stated.keys().path("size");
    if (size.hasNonNull("longest_edge")) {
      throw stated.refused("size", "a longest edge is not supported");
    }
    boolean keepsProportions =
        size.isObject()
            ? size.hasNonNull(SHORTEST_EDGE)
            : !size.isArray() && number == Size.SHORTEST_EDGE;
    Integer edge = null;
    ImageSize resize = null;
    if (keepsProportions) {
      edge = size.isObject() ? size.path(SHORTEST_EDGE).asInt() : stated.size("size", side);
    } else {
      resize = size(stated, "size", side, channels);
    }
    ImageSize result =
        stated.flag("do_center_crop", crop == Crop.ON)
            ? size(stated, "crop_size", this == EFFICIENTNET ? 289 : 224, channels)
            : resize;
    if (this == CONVNEXT && edge != null) {
      result = new ImageSize(edge, edge, channels);
      resize = edge < CONVNEXT_SQUEEZES ? null : result;
      edge =
          resize != null ? null : Integer.valueOf((int) (edge / stated.number("crop_pct", 0.875)));
    } else if (this == LEVIT && edge != null) {
      edge = (int) (256.0 / 224 * edge);
    }
    if (result == null) {
      throw stated.refused(
          "do_center_crop", "without a crop, images of other proportions would differ in size");
    }
    double white =
        255 * (stated.flag("do_rescale", true) ? stated.number("rescale_factor", 1 / 255.0) : 1);
    boolean normalizes = stated.flag("do_normalize", true);
    double[] mean = channels(stated, "image_mean", colours.mean(), channels);
    double[] deviation = channels(stated, "image_std", colours.deviation(), channels);
    // With include_top, EfficientNet's processor divides by the deviation once more.
    int divisions =
        (normalizes ? 1 : 0) + (this == EFFICIENTNET && stated.flag("include_top", true) ? 1 : 0);
    return new VisionRules(
        result,
        resize,
        edge,
        resample(stated),
        DoubleStream.of(mean).mapToObj(value -> normalizes ? value / white : 0).toList(),
        DoubleStream.of(deviation)
            .mapToObj(value -> StrictMath.pow(value, divisions) / white)
            .toList(),
        null,
        null,
        null,
        window(stated));
  }

  private static VisionRules.@Nullable Window window(HuggingFaceConfig stated) {
    JsonNode window = stated.keys().path(OURS).path("window");
    if (window.isMissingNode()) {
      return null;
    } else if (!window.path("centre").isNumber() || !window.path("width").isNumber()) {
      throw stated.refused(OURS, "its window needs a centre and a width");
    }
    return new VisionRules.Window(window.get("centre").asDouble(), window.get("width").asDouble());
  }

  private Resample resample(HuggingFaceConfig stated) {
    return !stated.has("resample")
        ? resample
        : stated.choice(
            "resample",
            "",
            PILLOW_FILTERS.entrySet().stream()
                .collect(Collectors.toMap(each -> each.getValue().toString(), Map.Entry::getKey)));
  }

  private static ImageSize size(HuggingFaceConfig stated, String key, int otherwise, int channels) {
    JsonNode size = stated.keys().path(key);
    if (!size.isContainerNode()) {
      return new ImageSize(stated.size(key, otherwise), stated.size(key, otherwise), channels);
    }
    JsonNode height = size.isArray() ? size.path(0) : size.path("height");
    JsonNode width = size.isArray() ? size.path(1) : size.path("width");
    if (!height.isInt() || !width.isInt()) {
      throw stated.refused(key, "a height and a width are needed");
    }
    return new ImageSize(width.asInt(), height.asInt(), channels);
  }

  private static double[] channels(
      HuggingFaceConfig stated, String key, List<Double> otherwise, int channels) {
    JsonNode node = stated.keys().path(key);
    List<Double> values =
        !stated.has(key)
            ? otherwise
            : (node.isArray() ? node.valueStream() : Stream.of(node))
                .map(value -> value.isNumber() ? value.asDouble() : Double.NaN)
                .toList();
    if ((values.size() != 1 && values.size() != channels) || values.contains(Double.NaN)) {
      throw stated.refused(
          key, "a number for each of the model's " + channels + " channels is needed");
    }
    return IntStream.range(0, channels)
        .mapToDouble(channel -> values.get(channel % values.size()))
        .toArray();
  }
}
