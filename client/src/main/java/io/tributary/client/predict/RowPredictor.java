package io.tributary.client.predict;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.files.DataErrors;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableReading;
import io.tributary.common.config.OneLine;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.Feature;
import io.tributary.training.engine.Pauses;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Predicts for the rows of tables. */
public abstract sealed class RowPredictor implements Predictor<Map<String, ?>, Prediction>
    permits NetworkRowPredictor, AnalysisRowPredictor {
  /** A table keeps only so many spellings of a column, so more rows could crowd out a valid one. */
  private static final int ROWS_AT_ONCE = 256;

  private final List<Feature> features;
  private final List<String> columns;

  RowPredictor(List<Feature> features) {
    this.features = features;
    this.columns = features.stream().map(Feature::name).toList();
  }

  public static RowPredictor of(AskedModel model, OutputDecoder outputs) {
    return model
        .fitted()
        .<RowPredictor>map(fitted -> new AnalysisRowPredictor(fitted, outputs))
        .orElseGet(() -> new NetworkRowPredictor(model, outputs));
  }

  /** Refuses a table in which a whole column is missing or misread, and warns of other findings. */
  public abstract void check(Table table, Consumer<DataProblem> warnings);

  /**
   * Says why a command must fail for a table: it has a cell that the model cannot read. Scripts
   * rely on that for a model without knots and unseen values. The others are made to pass over such
   * cells.
   */
  public static Optional<String> misfit(AskedModel model, Table table) {
    List<Feature> features =
        model
            .fitted()
            .map(fitted -> fitted.inputs().stream().map(AnalysisRules.Variable::feature).toList())
            .orElseGet(() -> model.description().table().features());
    if (table.holdsPictures()
        || features.stream()
            .anyMatch(feature -> feature.knots() != null || feature.unseen() != null)) {
      return Optional.empty();
    }
    return new TableReading(table, IntStream.range(0, table.rows()), features, null)
        .problems().stream()
            .filter(problem -> problem.severity() != DataProblem.Severity.WARNING)
            .findFirst()
            .map(problem -> OneLine.of(problem.toString(), Integer.MAX_VALUE));
  }

  /** Answers each row of a table that has the model's columns. */
  public abstract List<Prediction> predictTable(Table table);

  @Override
  public final List<Prediction> predictAll(List<? extends Map<String, ?>> rows) {
    List<Prediction> all = new ArrayList<>();
    for (int first = 0; first < rows.size(); first += ROWS_AT_ONCE) {
      Pauses.offer();
      var part = rows.subList(first, Math.min(rows.size(), first + ROWS_AT_ONCE));
      Iterator<Prediction> answers =
          predictTable(
                  Table.of(
                      columns,
                      part.stream()
                          .map(row ->
                              features.stream()
                                  .map(feature -> cell(feature, row.get(feature.name())))
                                  .toArray(String[]::new))
                          .toList()))
              .iterator();
      part.forEach(
          row -> all.add(absentKeys(row).or(() -> ambiguousNumber(row)).orElse(answers.next())));
    }
    return all;
  }

  /** A mistyped key must not pass for a missing value. */
  private Optional<Prediction> absentKeys(Map<String, ?> row) {
    List<String> absent = columns.stream().filter(name -> !row.containsKey(name)).toList();
    return absent.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Prediction.Unanswered(
                "the row has no key "
                    + DataErrors.shown(absent)
                    + "; a missing value is null or an empty text"));
  }

  /** No other row tells whether the comma of 47,521 marks decimals or thousands. */
  private Optional<Prediction> ambiguousNumber(Map<String, ?> row) {
    for (Feature feature : features) {
      String cell = Objects.toString(row.get(feature.name()), "").strip();
      if (!feature.categorical() && cell.contains(",") && Numeral.of(cell).isAmbiguous()) {
        return Optional.of(
            new Prediction.Unanswered(
                "%s is \"%s\", whose comma is ambiguous: write a decimal point, and no thousands separator"
                    .formatted(feature.name(), cell)));
      }
    }
    return Optional.empty();
  }

  private static String cell(Feature feature, @Nullable Object value) {
    if (value instanceof Boolean flag
        && (!feature.categorical() || !feature.values().contains("2"))) { // 1 and 2 are no flags
      return (flag ? Stream.of("1", "yes") : Stream.of("0", "no"))
          .filter(word ->
              !feature.categorical() || feature.values().stream().anyMatch(word::equalsIgnoreCase))
          .findFirst()
          .orElse(flag.toString());
    }
    if (value instanceof Number number && !Double.isInfinite(number.doubleValue())) {
      // The code 2.0 is the category 2.
      return Double.isNaN(number.doubleValue())
          ? ""
          : new BigDecimal(number.toString()).stripTrailingZeros().toPlainString();
    }
    return Objects.toString(value, "");
  }

  @Override
  public void close() {
    // Models of rows hold no native memory.
  }
}
