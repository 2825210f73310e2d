package io.tributary.common.stated;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.Checks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.model.VisionRules;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The keys by which a job with {@code model.from} says how its images are prepared. They are moved
 * under {@code model.base.vision}, because the finished model must prepare new images alike.
 */
@NullMarked
final class ImageKeys {
  static final String WHOLE_IMAGE = "whole-image";
  static final String PATIENT_IDS = "patient-ids";
  private static final String WINDOW = "window";
  private static final List<String> MOVED = List.of(WHOLE_IMAGE, WINDOW);

  /** The keys in their place, so that an error names them as the user wrote them. */
  record Stated(Data data) {
    record Data(@Nullable Boolean wholeImage, VisionRules.@Nullable Window window) {}
  }

  private ImageKeys() {}

  static boolean areStated(JsonNode job) {
    JsonNode data = job.path("data");
    return data.hasNonNull(WINDOW)
        || data.path(WHOLE_IMAGE).asBoolean()
        || data.path(PATIENT_IDS).asBoolean();
  }

  /** Takes a job that has its base model. */
  static void moveIntoBase(ObjectNode job, String source) {
    if (!(job.get("data") instanceof ObjectNode data)) {
      return;
    }
    ObjectNode moved = data.deepCopy().retain(MOVED);
    data.remove(MOVED);
    byte[] json = job.objectNode().set("data", moved).toString().getBytes(StandardCharsets.UTF_8);
    Stated.Data stated = ConfigReader.readJson(json, Stated.class, source).data();
    if (job.at("/model/base/vision") instanceof ObjectNode vision) {
      moved.removeNulls();
      vision.setAll(moved);
    } else {
      String owner = "pretrained models of images";
      Checks.absent("data.window", stated.window() == null ? null : "set", owner);
      Checks.absent(
          "data.whole-image", Boolean.TRUE.equals(stated.wholeImage()) ? true : null, owner);
    }
  }
}
