package io.tributary.cli.serve;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.cli.predict.AnswerFields;
import io.tributary.client.data.texts.TaskColumns;
import io.tributary.client.predict.AskedModel;
import io.tributary.client.predict.Prediction;
import io.tributary.client.predict.Predictor;
import io.tributary.client.predict.TextPair;
import io.tributary.client.predict.TrainedModel;
import io.tributary.common.http.Exchange;
import io.tributary.common.store.Json;
import io.tributary.coordinator.workbench.Trial;
import java.util.Base64;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** {@code /predict} for a model of tables, images or texts that writes no text itself. */
final class ServedPredictor implements ServedModel {
  private static final List<String> PAIR = List.of("first", "second");

  private final TrainedModel model;
  private final Trial form;
  private final boolean mayReadPairs;
  private final Map<Input, Predictor<?, Prediction>> opened = new ConcurrentHashMap<>();

  private enum Input {
    ROW,
    IMAGE,
    TEXT,
    PAIR
  }

  ServedPredictor(AskedModel asked, TrainedModel model, Trial form) {
    this.model = model;
    this.form = form;
    this.mayReadPairs = form.kind() == Trial.Kind.TEXT && asked.mayReadPairs();
    var _ = predictor(inputOf(Json.MAPPER.createObjectNode())); // a failure shows at the start
  }

  @Override
  public String usage(String url) {
    return "Programs POST rows as JSON to " + url + "/predict";
  }

  @Override
  public Work completion(Api api, String name, Exchange exchange) {
    throw new ApiException(404, "unknown_url", "this model writes no text: send rows to /predict");
  }

  @Override
  public boolean mayReadPairs() {
    return mayReadPairs && form.fields().size() == 1;
  }

  /** A checkpoint does not say whether it reads pairs, so each row does. */
  private Input inputOf(JsonNode row) {
    return switch (form.kind()) {
      case ROW -> Input.ROW;
      case IMAGE -> Input.IMAGE;
      default ->
          form.fields().size() == 2 || (mayReadPairs && pairIn(row).isPresent())
              ? Input.PAIR
              : Input.TEXT;
    };
  }

  private static Optional<List<String>> pairIn(JsonNode row) {
    return TaskColumns.pairIn(row.propertyStream().map(Map.Entry::getKey).toList())
        .or(() -> Optional.of(PAIR).filter(keys -> keys.stream().allMatch(row::has)));
  }

  @SuppressWarnings("unchecked") // valueOf gives each predictor its own type of input
  private Predictor<Object, Prediction> predictor(Input input) {
    return (Predictor<Object, Prediction>)
        opened.computeIfAbsent(
            input,
            any ->
                switch (input) {
                  case ROW -> model.rowPredictor(Prediction.class);
                  case IMAGE -> model.imagePredictor(Prediction.class);
                  case TEXT -> model.textPredictor(Prediction.class);
                  case PAIR -> model.pairPredictor(Prediction.class);
                });
  }

  private Object valueOf(Input input, JsonNode row, Fields fields) {
    return switch (input) {
      case ROW -> Json.MAPPER.convertValue(row, Map.class);
      case IMAGE -> image(fields.required(Trial.IMAGE, Fields::text));
      case TEXT ->
          mayReadPairs
              ? fields
                  .text(Trial.TEXT)
                  .orElseThrow(() ->
                      ApiException.invalid(
                          Trial.TEXT, "is missing: add it, or first and second for a pair"))
              : fields.required(Trial.TEXT, Fields::text);
      case PAIR -> {
        List<String> pair = pairIn(row).orElse(PAIR);
        yield new TextPair(
            fields.required(pair.get(0), Fields::text), fields.required(pair.get(1), Fields::text));
      }
    };
  }

  private static byte[] image(String encoded) {
    try {
      return Base64.getDecoder()
          .decode(encoded.replaceFirst("^data:[^,]*,", "").replaceAll("\\s", ""));
    } catch (IllegalArgumentException e) {
      throw ApiException.invalid(Trial.IMAGE, "must be an image file in Base64");
    }
  }

  @Override
  public List<ObjectNode> predict(List<JsonNode> rows, Exchange exchange) {
    ObjectNode[] answers = new ObjectNode[rows.size()];
    List<Fields> keys = rows.stream().map(row -> new Fields(row, "")).toList();
    Map<Input, Map<Integer, Object>> readable = new EnumMap<>(Input.class);
    for (int i = 0; i < rows.size(); i++) {
      try {
        Input input = inputOf(rows.get(i));
        Object value = valueOf(input, rows.get(i), keys.get(i));
        readable.computeIfAbsent(input, any -> new LinkedHashMap<>()).put(i, value);
      } catch (ApiException e) {
        answers[i] = AnswerFields.of(new Prediction.Unanswered(String.valueOf(e.getMessage())), "");
      }
    }
    readable.forEach((input, values) -> {
      Iterator<Prediction> found =
          predictor(input).predictAll(List.copyOf(values.values())).iterator();
      values.forEach((i, value) -> {
        ObjectNode answer = AnswerFields.of(found.next(), value instanceof String text ? text : "");
        answers[i] = input == Input.ROW ? answer : keys.get(i).noteOthers(answer);
      });
    });
    return List.of(answers);
  }

  @Override
  public void close() {
    opened.values().forEach(Predictor::close);
  }
}
