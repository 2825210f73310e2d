package io.tributary.client.predict.internal.kinds;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.Table;
import io.tributary.client.data.internal.files.DataErrors;
import io.tributary.client.predict.Prediction;
import io.tributary.client.predict.Predictor;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Predicts for the rows of tables. */
public abstract sealed class RowPredictor implements Predictor<Map<String, ?>, Prediction>
    permits NetworkRowPredictor, AnalysisRowPredictor {
  /** A table keeps only so many spellings of a column, so more rows could crowd out a valid one. */
  private static final int ROWS_AT_ONCE = 256;

  private final List<String> columns;

  RowPredictor(List<String> columns) {
    this.columns = columns;
  }

  public static RowPredictor of(AskedModel model, OutputDecoder outputs) {
    return model
        .fitted()
        .<RowPredictor>map(fitted -> new AnalysisRowPredictor(fitted, outputs))
        .orElseGet(() -> new NetworkRowPredictor(model, outputs));
  }

  /** Refuses a table in which a whole column is missing or misread, and warns of other findings. */
  public abstract void check(Table table, Consumer<DataProblem> warnings);

  /** Answers each row of a table that has the model's columns. */
  public abstract List<Prediction> predictTable(Table table);

  @Override
  public final List<Prediction> predictAll(List<? extends Map<String, ?>> rows) {
    List<Prediction> all = new ArrayList<>();
    for (int first = 0; first < rows.size(); first += ROWS_AT_ONCE) {
      var part = rows.subList(first, Math.min(rows.size(), first + ROWS_AT_ONCE));
      Iterator<Prediction> answers =
          predictTable(
                  Table.of(
                      columns,
                      part.stream()
                          .map(
                              row ->
                                  columns.stream()
                                      .map(name -> cell(row.get(name)))
                                      .toArray(String[]::new))
                          .toList()))
              .iterator();
      part.forEach(row -> all.add(absentKeys(row).orElse(answers.next())));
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

  private static String cell(@Nullable Object value) {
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
