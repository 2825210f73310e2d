package io.tributary.coordinator.workbench;

import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.analysis.FittedModel;
import io.tributary.common.config.Checks;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.Objective;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.Feature;
import io.tributary.common.model.KebabCase;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.UsualRange;
import io.tributary.common.model.VisionRules;
import io.tributary.coordinator.form.Field;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The form with which a model is tried, or why there is none. */
public record Trial(Kind kind, List<Field> fields, String obstacle) {
  /** The key of a model's only text. */
  public static final String TEXT = "text";

  /** The key of an uploaded image, whose value is its file in Base64. */
  public static final String IMAGE = "image";

  /** trial.js says the same before it uploads. */
  static final int MAX_IMAGE_BYTES = 12 << 20;

  private static final int MAX_CHARACTERS = 20_000;

  /** What a model is given and answers. */
  public enum Kind {
    ROW,
    IMAGE,
    TEXT,
    ENTITIES,
    CONTINUATION,
    CHAT,
    NONE;

    @JsonValue
    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** The form of trees or a regression. */
  public static Trial of(FittedModel model) {
    List<Field> cells = new ArrayList<>();
    for (int i = 0; i < model.inputs().size(); i++) {
      AnalysisRules.Variable input = model.inputs().get(i);
      cells.add(
          Field.cell(
              input.name(), input.values(), model.takesMissingValues(), hint(model.usualRange(i))));
    }
    return new Trial(Kind.ROW, cells, "");
  }

  private static Field cell(Feature feature) {
    String gap = feature.gap() == null ? "" : " If empty, it counts as " + feature.gap() + ".";
    return Field.cell(
        feature.name(),
        feature.values(),
        feature.gap() != null,
        (hint(UsualRange.of(feature)) + gap).strip());
  }

  private static String hint(Optional<UsualRange> range) {
    return range.map(usual -> "Usually " + usual + ".").orElse("");
  }

  /** The form of any other model. */
  public static Trial of(ModelConfig config, boolean readsTexts) {
    if (config instanceof TableConfig table) {
      return table.image() != null
          ? ofImage()
          : new Trial(Kind.ROW, table.features().stream().map(Trial::cell).toList(), "");
    }
    if (!(config instanceof TextModelConfig model)) {
      return none(
          "The sites’ own program computes this model, so the coordinator cannot run it. Download the checkpoint to use it there.");
    }
    if (!readsTexts) {
      return none(
          "This coordinator was installed without the engines for texts. Download the model to try it elsewhere, or have the full archive installed.");
    }
    if (VisionRules.of(model).isPresent()) {
      return ofImage();
    }
    boolean chats =
        model.base() != null
            && (model.base().chats() || Objective.of(model) == Objective.INFILLING);
    return switch (Objective.of(model)) {
      case MASKED_LANGUAGE_MODEL ->
          none(
              "A masked language model neither writes nor labels texts. Download it, and fine-tune it for a task.");
      case LANGUAGE_MODEL, INFILLING ->
          chats ? ofText(Kind.CHAT, "Message") : ofText(Kind.CONTINUATION, "Prompt");
      case TOKEN_CLASSIFICATION -> ofText(Kind.ENTITIES, "Text");
      default ->
          model.head().pairs() == null
              ? ofText(Kind.TEXT, "Text")
              : new Trial(
                  Kind.TEXT,
                  List.of(
                      Field.longText("first", "First text"),
                      Field.longText("second", "Second text")),
                  "");
    };
  }

  private static Trial ofImage() {
    return new Trial(Kind.IMAGE, List.of(), "");
  }

  private static Trial ofText(Kind kind, String label) {
    return new Trial(kind, List.of(Field.longText(TEXT, label)), "");
  }

  private static Trial none(String why) {
    return new Trial(Kind.NONE, List.of(), why);
  }

  /** Takes the values of its own fields from a request, and a chat's earlier turns. */
  Order.Try order(String models, JsonNode request) {
    if (kind == Kind.NONE) {
      throw UserErrorException.refused(obstacle);
    }
    Map<String, String> values = new LinkedHashMap<>();
    if (kind == Kind.IMAGE) {
      values.put(IMAGE, image(request));
    }
    for (Field field : fields) {
      String typed = request.path("values").path(field.key()).asText("");
      if (typed.length() > MAX_CHARACTERS) {
        throw UserErrorException.usage(
            "%s has %s characters but may have %s: shorten it"
                .formatted(field.label(), typed.length(), MAX_CHARACTERS));
      }
      values.put(field.key(), field.accept(typed));
    }
    return new Order.Try(
        models,
        kind,
        values,
        request
            .path("history")
            .valueStream()
            .map(turn ->
                new Order.Turn(turn.path("question").asText(), turn.path("answer").asText()))
            .toList());
  }

  private static String image(JsonNode request) {
    String encoded = request.path("values").path(IMAGE).asText("");
    try {
      Checks.range(
          "the number of bytes of the image",
          Base64.getDecoder().decode(encoded).length,
          1,
          MAX_IMAGE_BYTES);
      return encoded;
    } catch (IllegalArgumentException e) {
      throw UserErrorException.usage(
          "choose an image file of at most %d MB".formatted(MAX_IMAGE_BYTES >> 20), e);
    }
  }
}
