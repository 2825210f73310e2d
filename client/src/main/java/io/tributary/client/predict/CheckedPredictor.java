package io.tributary.client.predict;

import io.tributary.common.config.UserErrorException;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;

/** Answers null inputs itself, and checks the type of the other results. */
final class CheckedPredictor<I, P extends Prediction> implements Predictor<I, P> {
  private final Predictor<I, Prediction> unchecked;
  private final Class<P> type;

  CheckedPredictor(Predictor<I, Prediction> unchecked, Class<P> type) {
    this.unchecked = unchecked;
    this.type = type;
  }

  @Override
  public List<P> predictAll(List<? extends I> inputs) {
    List<? extends I> present = inputs.stream().filter(Objects::nonNull).toList();
    Iterator<Prediction> answers =
        MissingLibraries.explained(() -> unchecked.predictAll(present)).iterator();
    List<Prediction> all =
        inputs.stream()
            .map(input -> input == null ? new Prediction.Unanswered("it is null") : answers.next())
            .toList();
    for (int i = 0; i < all.size(); i++) {
      if (!type.isInstance(all.get(i))) {
        throw UserErrorException.usage(
            "the model has no answer to %s: %s. With Prediction.class, it is Unanswered and throws nothing"
                .formatted(
                    all.size() == 1 ? "the input" : "the input at index " + i, all.get(i).note()));
      }
    }
    return all.stream().map(type::cast).toList();
  }

  @Override
  public void close() {
    unchecked.close();
  }
}
