package io.tributary.cli.predict;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.client.predict.Prediction;
import io.tributary.common.store.Json;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** A prediction as JSON, under the names of the columns that {@code tributary predict} adds. */
@NullMarked
public final class AnswerFields {

  private AnswerFields() {}

  /** The text is the model's input, in which entities have their places. */
  public static ObjectNode of(Prediction prediction, String text) {
    Object value = null;
    Map<String, Double> probabilities = Map.of();
    if (prediction instanceof Prediction.Classification one) {
      value = one.label();
      probabilities = one.probabilities();
    } else if (prediction instanceof Prediction.MultiLabel several) {
      value = several.labels();
      probabilities = several.probabilities();
    } else if (prediction instanceof Prediction.Regression number) {
      value = number.value();
    } else if (prediction instanceof Prediction.Generation written) {
      value = written.text();
    } else if (prediction instanceof Prediction.Entities all) {
      value = all.entities().stream().map(each -> EntityAnswers.entity(text, each)).toList();
    }
    ObjectNode fields = Json.MAPPER.createObjectNode();
    fields.set("prediction", Json.MAPPER.valueToTree(value));
    probabilities.forEach((name, probability) -> fields.put("probability of " + name, probability));
    return fields.put("note", prediction.note());
  }
}
