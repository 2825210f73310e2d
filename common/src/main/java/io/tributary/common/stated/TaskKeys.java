package io.tributary.common.stated;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.Checks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.Objective;
import io.tributary.common.model.Feature;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.Label;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.tags.Tag;
import io.tributary.common.tags.TagSet;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The keys by which a job with {@code model.from} says what its head learns. What the finished
 * model must know of them is moved under {@code model.head}.
 */
final class TaskKeys {
  private static final List<String> SCALING = List.of("range", "mean", "deviation");

  private TaskKeys() {}

  /** Spells out {@code data.entities} as an objective and IOB2 tags. */
  static void expandEntities(ObjectNode job) {
    if (!(job.get("data") instanceof ObjectNode data) || !data.has("entities")) {
      return;
    }
    JsonNode types = data.remove("entities");
    if (!types.isArray()
        || types.isEmpty()
        || !types
            .valueStream()
            .allMatch(type -> type.isTextual() && !type.asText().equals(Tag.OUTSIDE))
        // One name such as B-cell among others is a type.
        || types.valueStream().allMatch(type -> type.asText().matches("[BI][-_].+"))) {
      throw new IllegalArgumentException(
          "data.entities is %s but must be a list of entity types, such as [PER, ORG]: tags belong in data.classes"
              .formatted(types));
    }
    Checks.absent("data.classes", data.get("classes"), "jobs without data.entities");
    String tagging = Objective.TOKEN_CLASSIFICATION.toString();
    if (!job.path("objective").asText(tagging).equals(tagging)) {
      Checks.absent("data.entities", types, "objective: " + tagging);
    }
    job.put("objective", tagging);
    TagSet.iob2(types.valueStream().map(JsonNode::asText).toList())
        .forEach(data.putArray("classes")::add);
  }

  /** The head that a job asks for; null if it leaves that to its classes and the model. */
  static HeadRules.Kind head(ObjectNode job, List<String> classes, String source) {
    if (!job.hasNonNull("objective")) {
      if (classes == null) {
        return isScaled(job) ? HeadRules.Kind.REGRESSION : null;
      }
      return classes.contains(Tag.OUTSIDE) && classes.stream().allMatch(Tag::isEvident)
          ? HeadRules.Kind.TOKEN_CLASSIFICATION
          : null;
    }
    return switch (read(job.deepCopy().retain("objective"), source).objective()) {
      case CLASSIFICATION -> HeadRules.Kind.CLASSIFICATION;
      case TOKEN_CLASSIFICATION -> HeadRules.Kind.TOKEN_CLASSIFICATION;
      case MULTI_LABEL -> HeadRules.Kind.MULTI_LABEL;
      case REGRESSION -> HeadRules.Kind.REGRESSION;
      case MASKED_LANGUAGE_MODEL -> HeadRules.Kind.MASKED_LM;
      default -> null;
    };
  }

  /** Some keys of a job, read strictly before the whole can be. */
  record Stated(Objective objective, Data data, Model model) {
    record Model(StatedHead head) {}

    record Data(Boolean pairs, Label label) {}
  }

  /** What a job may say of its head. The rest follows from the model and the classes. */
  record StatedHead(HeadRules.Pooling pooling, List<Double> prior, Integer window, String prefix) {
    StatedHead {
      if (window != null && window != 0 && window < TextWindows.MIN_STATED) {
        throw new IllegalArgumentException(
            "model.head.window is %d but must be at least %d tokens, or 0 for no window"
                .formatted(window, TextWindows.MIN_STATED));
      }
    }
  }

  static StatedHead statedHead(ObjectNode job, String source) {
    if (!job.get("model").hasNonNull("head")) {
      return new StatedHead(null, null, null, null);
    }
    ObjectNode keys = job.objectNode();
    keys.putObject("model").set("head", job.at("/model/head"));
    return read(keys, source).model().head();
  }

  private static Stated read(ObjectNode keys, String source) {
    return ConfigReader.readJson(
        keys.toString().getBytes(StandardCharsets.UTF_8), Stated.class, source);
  }

  private static boolean isScaled(ObjectNode job) {
    return SCALING.stream().anyMatch(job.path("data").path("label")::hasNonNull);
  }

  /** Moves {@code data.pairs} and a number's scaling into the head, which the job has by now. */
  static void moveIntoHead(ObjectNode job, TextModelConfig pretrained, String source) {
    if (!(job.get("data") instanceof ObjectNode data)) {
      return;
    }
    Stated.Data stated =
        read(job.objectNode().set("data", data.deepCopy().retain("pairs", "label")), source).data();
    ObjectNode head = job.withObjectProperty("model").withObjectProperty("head");
    data.remove("pairs");
    if (stated.pairs() != null) {
      head.put("pairs", stated.pairs());
    }
    if (pretrained.head().kind() != HeadRules.Kind.REGRESSION || !isScaled(job)) {
      return;
    }
    Feature label = Kinds.with(stated.label(), "name", "data.label").column();
    data.withObjectProperty("label").remove(SCALING);
    if (pretrained.base().classifier()) {
      return; // a trained head answers in the label's own unit
    }
    // A decoder's head has no bias, into which an export could put the mean.
    boolean shifts = pretrained.stack() != Stack.DECODER;
    head.put("mean", shifts ? label.centre() : 0);
    head.put(
        "deviation", shifts ? label.spread() : StrictMath.hypot(label.centre(), label.spread()));
  }
}
