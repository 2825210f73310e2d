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
 * @param link keeps a table's predicted number from being negative; null for none
 */
public record Label(
    String name,
    @JsonDeserialize(contentUsing = Word.class) List<String> classes,
    List<Double> range,
    Double mean,
    Double deviation,
    Link link) {

  /** How a model's output becomes a number that is never negative. */
  public enum Link {
    /** The output is linear in the logarithm of the mean, as in a quasi-Poisson regression. */
    LOG,
    /** The model is fitted as without a link, and a negative prediction becomes 0. */
    NON_NEGATIVE;

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** Copies the lists; {@link #column} checks them. */
  public Label {
    classes = classes == null ? null : classes.stream().map(String::valueOf).toList();
    range = range == null ? null : range.stream().toList();
    if (classes != null || (range == null && mean == null)) {
      Checks.absent(
          "data.label.link", link, "a table's number with a range, or a mean and a deviation");
    }
  }

  /** The label as a column of a table; a row without it is left out. */
  public Feature column() {
    Checks.required("data.label.name", name);
    try {
      return Feature.builder()
          .name(name)
          .range(range)
          .mean(mean)
          .deviation(deviation)
          .values(classes)
          .build();
    } catch (IllegalArgumentException e) {
      throw new Unfit(e);
    }
  }

  /** The label's classes or scaling are wrong. */
  public static final class Unfit extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    Unfit(IllegalArgumentException cause) {
      super(cause.getMessage(), cause);
    }
  }
}
