package io.tributary.common.model;

import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import io.tributary.common.config.Checks;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.Word;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * One column that a model of tables reads, and how a cell of it becomes an input.
 *
 * @param name what the job calls it; a site may map its own name to it
 * @param kind default: category if it has values, number otherwise
 * @param range least and most that a number is expected to be; scaled to −1 and 1, unless something
 *     else scales it
 * @param mean scaled to 0
 * @param deviation scaled to 1
 * @param scale {@code site}: mean and deviation are those of each site's own training rows
 * @param values of a category
 * @param gap what an empty cell becomes: a number, or one of the values; absent or {@code drop}:
 *     its row is left out
 * @param knots in place of a scaling: the number's effect is linear between each two of these, and
 *     levels off beyond them. A gap is then flagged as well as filled
 * @param unseen which of the values stands for any other; null if the job cannot read another
 * @param tails how the effect goes on beyond the outer knots; null if it levels off
 */
public record Feature(
    String name,
    Kind kind,
    List<Double> range,
    Double mean,
    Double deviation,
    Scale scale,
    @JsonDeserialize(contentUsing = Word.class) List<String> values,
    @JsonDeserialize(using = Word.class) String gap,
    List<Double> knots,
    @JsonDeserialize(using = Word.class) String unseen,
    Tails tails) {
  private static final int MAX_KNOTS = 64;

  /** Most values of a category, and most classes of a table. */
  public static final int MAX_VALUES = 1_000;

  /** Longest name or value. */
  public static final int MAX_CHARACTERS = 100;

  /** Largest magnitude of a number: its square is still a float. */
  public static final double MAX_NUMBER = 1e15;

  /** What to do about columns without a fitting scaling. */
  public static final String SCALING_ADVICE =
      "`tributary job new --from-statistics JOB` finds the scaling over all sites (docs/reference/data.md)";

  /** The warning for inputs whose ranges, by name, lie a hundred times apart. */
  public static Optional<String> unscaled(Map<String, Double> ranges) {
    List<String> names =
        ranges.keySet().stream()
            .filter(name -> ranges.get(name) > 0)
            .sorted(Comparator.comparing(ranges::get))
            .toList();
    double times =
        names.isEmpty() ? 1 : ranges.get(names.get(names.size() - 1)) / ranges.get(names.get(0));
    return times < 100
        ? Optional.empty()
        : Optional.of(
            "as the model sees them, %s ranges %s times as wide as %s, so it will learn badly: %s"
                .formatted(
                    names.get(names.size() - 1), Math.round(times), names.get(0), SCALING_ADVICE));
  }

  /** What a column holds. */
  public enum Kind {
    NUMBER,
    CATEGORY;

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** Who scales a number, if the job does not. */
  public enum Scale {
    SITE;

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** How a number's effect goes on beyond its outer knots. */
  public enum Tails {
    /** With the logarithm of the distance, so that a logarithmic link can follow a power law. */
    LOG;

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** Fills defaults and checks that all belongs to the kind. */
  public Feature {
    requireWord("the name of a column", name);
    String of = "column " + name + ": ";
    kind = kind != null ? kind : values == null ? Kind.NUMBER : Kind.CATEGORY;
    gap = "drop".equals(gap) ? null : gap;
    if (knots == null) {
      Checks.absent(of + "tails", tails, "numbers with knots");
    }
    if (kind == Kind.CATEGORY) {
      Checks.absent(of + "range", range, "numbers");
      Checks.absent(of + "mean", mean, "numbers");
      Checks.absent(of + "deviation", deviation, "numbers");
      Checks.absent(of + "scale", scale, "numbers");
      Checks.absent(of + "knots", knots, "numbers");
      Checks.required(of + "values", values, "a category");
      Checks.range(of + "the number of values or classes", values.size(), 2, MAX_VALUES);
      Set<String> seen = new HashSet<>();
      for (String value : values) {
        requireWord(of + "a value", value);
        if (!seen.add(value)) {
          throw new IllegalArgumentException(of + value + " stands twice: name each once");
        }
      }
      values = List.copyOf(values);
      if (gap != null && !values.contains(gap)) {
        throw new IllegalArgumentException(
            "%sgap is %s but must be drop or one of %s: add it to the values"
                .formatted(of, gap, values));
      }
      if (unseen != null && !values.contains(unseen)) {
        throw new IllegalArgumentException(
            "%sunseen is %s but must be one of %s: add it to the values"
                .formatted(of, unseen, values));
      }
    } else {
      Checks.absent(of + "values", values, "categories");
      Checks.absent(of + "unseen", unseen, "categories");
      if (knots == null) {
        requireScaling(of, range, mean, deviation, scale);
      } else {
        Checks.absent(of + "range", range, "numbers without knots");
        Checks.absent(of + "mean", mean, "numbers without knots");
        Checks.absent(of + "deviation", deviation, "numbers without knots");
        Checks.absent(of + "scale", scale, "numbers without knots");
        knots = checkedKnots(of, knots);
      }
      range = range == null ? null : List.copyOf(range);
      if (gap != null) {
        try {
          Checks.range(of + "gap", Double.parseDouble(gap), -MAX_NUMBER, MAX_NUMBER);
        } catch (NumberFormatException e) {
          throw new IllegalArgumentException(
              of + "gap is " + gap + " but must be a number or drop", e);
        }
      }
    }
  }

  private static List<Double> checkedKnots(String of, List<Double> knots) {
    Checks.range(of + "the number of knots", knots.size(), 2, MAX_KNOTS);
    for (int i = 0; i < knots.size(); i++) {
      Checks.required(of + "a knot", knots.get(i));
      Checks.range(of + "a knot", knots.get(i), -MAX_NUMBER, MAX_NUMBER);
      if (i > 0 && knots.get(i).floatValue() - knots.get(i - 1).floatValue() < Float.MIN_NORMAL) {
        throw new IllegalArgumentException(
            "%sknots is %s but each must exceed the one before it, within seven digits: sort them, and name each once"
                .formatted(of, knots));
      }
    }
    return List.copyOf(knots);
  }

  private static void requireScaling(
      String of, List<Double> range, Double mean, Double deviation, Scale scale) {
    if (range != null) {
      if (range.size() != 2
          || range.stream().anyMatch(end -> end == null || !(Math.abs(end) <= MAX_NUMBER))
          || range.get(1) - range.get(0) < 1 / MAX_NUMBER) {
        throw new IllegalArgumentException(
            "%srange is %s but must be two numbers within ±%s, the smaller first"
                .formatted(of, range, MAX_NUMBER));
      }
    }
    if (mean != null || deviation != null) {
      Checks.required(of + "mean", mean, "deviation");
      Checks.required(of + "deviation", deviation, "mean");
      Checks.range(of + "mean", mean, -MAX_NUMBER, MAX_NUMBER);
      Checks.range(of + "deviation", deviation, 1 / MAX_NUMBER, MAX_NUMBER);
      Checks.absent(of + "scale", scale, "numbers without mean and deviation");
    } else if (range == null && scale == null) {
      throw new IllegalArgumentException(
          of
              + "a number needs its scaling: set range: [LEAST, MOST], or mean and deviation. If"
              + " it is no number, set its values, or of a label its classes"
              + ". "
              + SCALING_ADVICE);
    }
  }

  /** Whether a text can be a name or a value. */
  public static boolean isWord(String text) {
    return text != null && !text.isEmpty() && text.equals(OneLine.of(text, MAX_CHARACTERS).strip());
  }

  private static void requireWord(String what, String text) {
    if (!isWord(text)) {
      throw new IllegalArgumentException(
          "%s is %s but must have 1 to %s printable characters, without spaces around them"
              .formatted(
                  what, text == null ? "missing" : "\"" + OneLine.of(text) + "\"", MAX_CHARACTERS));
    }
  }

  /** Whether it is a category. */
  public boolean categorical() {
    return kind == Kind.CATEGORY;
  }

  /** The number that is scaled to 0. A category's index and a number with knots are not scaled. */
  public double centre() {
    return knots != null ? 0 : mean != null ? mean : middle();
  }

  /** With knots, its gap or else their median. Otherwise the middle of its range, or its mean. */
  public double middle() {
    if (knots != null) {
      return gap != null
          ? Double.parseDouble(gap)
          : (knots.get((knots.size() - 1) / 2) + knots.get(knots.size() / 2)) / 2;
    }
    return range != null ? (range.get(0) + range.get(1)) / 2 : mean != null ? mean : 0;
  }

  /** The distance from the centre that is scaled to 1. */
  public double spread() {
    return deviation != null ? deviation : range != null ? (range.get(1) - range.get(0)) / 2 : 1;
  }

  /** The same with the scaling that a site has found. */
  public Feature scaledBy(double siteMean, double siteDeviation) {
    return Feature.builder()
        .name(name)
        .kind(kind)
        .range(range)
        .mean(siteMean)
        .deviation(siteDeviation)
        .gap(gap)
        .build();
  }

  /** Returns a builder, whose callers need no change when this record gets another component. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Sets the components of {@link Feature} by name. A key that is not set gets the default that it
   * has in a file.
   */
  public static final class Builder {
    private String name;
    private Kind kind;
    private List<Double> range;
    private Double mean;
    private Double deviation;
    private Scale scale;
    private List<String> values;
    private String gap;
    private List<Double> knots;
    private String unseen;
    private Tails tails;

    private Builder() {}

    public Builder name(String name) {
      this.name = name;
      return this;
    }

    public Builder kind(Kind kind) {
      this.kind = kind;
      return this;
    }

    public Builder range(List<Double> range) {
      this.range = range;
      return this;
    }

    public Builder mean(Double mean) {
      this.mean = mean;
      return this;
    }

    public Builder deviation(Double deviation) {
      this.deviation = deviation;
      return this;
    }

    public Builder scale(Scale scale) {
      this.scale = scale;
      return this;
    }

    public Builder values(List<String> values) {
      this.values = values;
      return this;
    }

    public Builder gap(String gap) {
      this.gap = gap;
      return this;
    }

    public Builder knots(List<Double> knots) {
      this.knots = knots;
      return this;
    }

    public Builder unseen(String unseen) {
      this.unseen = unseen;
      return this;
    }

    public Builder tails(Tails tails) {
      this.tails = tails;
      return this;
    }

    /** Makes the record, with the checks of its constructor. */
    public Feature build() {
      return new Feature(
          name, kind, range, mean, deviation, scale, values, gap, knots, unseen, tails);
    }
  }
}
