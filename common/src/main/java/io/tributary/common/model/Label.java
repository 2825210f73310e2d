package io.tributary.common.model;

import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import io.tributary.common.config.Checks;
import io.tributary.common.config.Word;
import java.util.List;

/**
 * What a model answers: one of some classes, or a number that is scaled like a {@link Feature}.
 *
 * @param name of its column
 * @param classes in the order of the model's answers; of two, the second is the positive one
 */
public record Label(
    String name,
    @JsonDeserialize(contentUsing = Word.class) List<String> classes,
    List<Double> range,
    Double mean,
    Double deviation) {
  /** Copies the lists; {@link #column} checks them. */
  public Label {
    classes = classes == null ? null : classes.stream().map(String::valueOf).toList();
    range = range == null ? null : range.stream().toList();
  }

  /** The label as a column of a table; a row without it is left out. */
  public Feature column() {
    Checks.required("data.label.name", name);
    return Feature.builder()
        .name(name)
        .range(range)
        .mean(mean)
        .deviation(deviation)
        .values(classes)
        .build();
  }
}
