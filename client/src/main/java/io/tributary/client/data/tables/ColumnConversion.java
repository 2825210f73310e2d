package io.tributary.client.data.tables;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.common.model.Feature;
import io.tributary.common.model.table.Pieces;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Turns the cells of one of a site's columns into a job's numbers and categories. Immutable. */
public final class ColumnConversion {
  /**
   * Knots that lie so many times apart are those of a wait or a cost, in which sites differ much.
   */
  private static final int WIDE_KNOTS = 4;

  /** How many times beyond such knots a site's usual number may be. */
  private static final int WIDE_MARGIN = 3;

  /** What a cell becomes if its row is left out. */
  public static final float DROPPED = Float.NaN;

  /** What a cell becomes if the job cannot read it. */
  static final float UNKNOWN = Float.POSITIVE_INFINITY;

  private static final Pattern CODE = Pattern.compile("-?[0-9]{1,7}");

  private final Feature feature;
  private final DataSource.Column here;
  private final int column; // −1 unless there is exactly one
  private final boolean plain; // a number that needs no conversion
  private final double factor;
  private final double offset;
  private final float gap;
  private final float unseen; // what a cell becomes that is none of the values
  private final float[] gapNumbers;
  private final float[] byWord;
  private final SiteWords site;
  private final Map<Float, Float> byCode = new HashMap<>(); // for codes whose spelling was not kept

  /**
   * Converts each word of the column once.
   *
   * @param here the site's entry for the job's feature
   * @param cells null if the table has no such column
   * @param byRecord whether the table was read for a private job
   */
  public ColumnConversion(
      Feature feature,
      DataSource.Column here,
      int column,
      @Nullable ColumnCells cells,
      boolean byRecord) {
    this.feature = feature;
    this.here = here;
    this.column = column;
    factor = here.factor();
    offset = here.offset();
    gap =
        feature.gap() == null
            ? DROPPED
            : feature.categorical()
                ? (float) feature.values().indexOf(feature.gap())
                : feature.knots() != null ? Pieces.MISSING : Float.parseFloat(feature.gap());
    unseen =
        feature.unseen() == null ? UNKNOWN : (float) feature.values().indexOf(feature.unseen());
    gapNumbers = new float[here.gaps().size()];
    plain = !feature.categorical() && factor == 1 && offset == 0 && gapNumbers.length == 0;
    List<String> known = feature.categorical() ? feature.values() : List.of();
    Vocabulary values = Vocabulary.ofValues(known);
    site = new SiteWords(here, values);
    if (cells == null) {
      byWord = new float[0];
      return;
    }

    for (int i = 0; i < gapNumbers.length; i++) {
      gapNumbers[i] = cells.statedNumber(here.gaps().get(i));
    }

    List<String> words = cells.words();
    byWord = new float[words.size()];
    for (int i = 0; i < byWord.length; i++) {
      String word = site.renamed(words.get(i));
      int index = values.indexOf(word);
      float number = word.equals(words.get(i)) ? cells.numberOfWord(i) : cells.statedNumber(word);
      if (site.isMissing(word)) {
        byWord[i] = DROPPED;
      } else {
        byWord[i] = index >= 0 ? (float) index : converted(Float.isNaN(number) ? UNKNOWN : number);
      }
    }
    if (feature.categorical() && !byRecord) {
      Stream.concat(known.stream(), here.values().keySet().stream())
          .filter(code -> CODE.matcher(code).matches() && values.indexOf(site.renamed(code)) >= 0)
          .forEach(code ->
              byCode.merge(
                  Float.valueOf(code),
                  (float) values.indexOf(site.renamed(code)),
                  (one, other) -> one.equals(other) ? one : UNKNOWN));
    } else if (!feature.categorical()) {
      here.values()
          .forEach((code, word) -> {
            float number = cells.statedNumber(word);
            byCode.put(
                cells.statedNumber(code),
                site.isMissing(word)
                    ? DROPPED
                    : Float.isNaN(number) ? UNKNOWN : (float) (number * factor + offset));
          });
    }
  }

  public Feature feature() {
    return feature;
  }

  public DataSource.Column here() {
    return here;
  }

  /** The index of the column in the table; −1 unless there is exactly one. */
  public int column() {
    return column;
  }

  /** The value that fills a missing one, {@link Pieces#MISSING}, or {@link #DROPPED}. */
  public float gap() {
    return gap;
  }

  /** A cell's text after the site's own mapping. */
  String renamed(String text) {
    return site.renamed(text);
  }

  private float converted(float number) {
    if (plain) {
      return number;
    }
    for (float meansGap : gapNumbers) {
      if (number == meansGap) {
        return DROPPED;
      }
    }
    double value = number * factor + offset;
    return Math.abs(value) <= Feature.MAX_NUMBER && !feature.categorical()
        ? (float) value
        : UNKNOWN;
  }

  /** A number in the job's unit or a category's index; a gap is not filled yet. */
  public float value(int[] cells) {
    return value(cells[column]);
  }

  public float value(int cell) {
    float value = listedValue(cell);
    return value == UNKNOWN ? unseen : value;
  }

  /** The same, but {@link #UNKNOWN} even where the job has a value for unseen ones. */
  float listedValue(int cell) {
    int word = ColumnCells.wordOf(cell);
    if (word >= 0) {
      return byWord[word];
    }
    float number = Float.intBitsToFloat(cell);
    float value = converted(number);
    return byCode.isEmpty() || Float.isNaN(value) ? value : byCode.getOrDefault(number, value);
  }

  /** The same with all digits, in an exact table. */
  public double exactValue(int[] cells, DoubleSupplier exactNumber) {
    float value = value(cells);
    if (feature.categorical() || !Float.isFinite(value)) {
      return value;
    }
    double written = exactNumber.getAsDouble();
    // Else the site's file has given the cell its number.
    return converted((float) written) == value
        ? written * factor + offset
        : Double.parseDouble(Float.toString(value));
  }

  /**
   * Whether the job does not expect a number: beyond its range, or four deviations. Knots are
   * quantiles, with many a usual number beyond them, so there it is further out than a quarter of
   * their span. The model has levelled off by then.
   */
  public boolean isOutside(float value) {
    if (feature.knots() != null) {
      double margin = (lastKnot() - firstKnot()) / 4;
      return value < firstKnot() - margin || value > lastKnot() + margin;
    }
    if (feature.range() != null) {
      return value < feature.range().get(0).floatValue()
          || value > feature.range().get(1).floatValue();
    }
    return feature.mean() != null && Math.abs(value - feature.mean()) > 4 * feature.deviation();
  }

  /**
   * Whether a number would point to another unit if most were like it. A unit changes a number by a
   * factor, so a year or a latitude just beyond the knots does not, nor does a code such as −1.
   */
  boolean suggestsOtherUnit(float value) {
    if (feature.knots() == null) {
      return isOutside(value);
    }
    if (firstKnot() >= 0 && value < 0) {
      return false;
    }
    if (firstKnot() >= 0 && lastKnot() >= WIDE_KNOTS * firstKnot()) {
      return (value > 0 && value < firstKnot() / WIDE_MARGIN) || value > lastKnot() * WIDE_MARGIN;
    }
    return value < firstKnot() - Math.abs(firstKnot()) / 10
        || value > lastKnot() + Math.abs(lastKnot()) / 10;
  }

  private double firstKnot() {
    return feature.knots().get(0);
  }

  private double lastKnot() {
    return feature.knots().get(feature.knots().size() - 1);
  }
}
