package io.tributary.client.predict;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableReading;
import io.tributary.common.config.Word;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.model.Feature;
import io.tributary.common.usage.Require;
import io.tributary.training.table.ScaledRows;
import io.tributary.training.table.TableEngine;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Predicts for rows with a linear model or a neural network. */
public final class NetworkRowPredictor extends RowPredictor {
  private static final int EXPLAINED_COLUMNS = 3;

  private final List<Feature> features;
  private final OutputDecoder outputs;
  private final TableEngine engine;

  NetworkRowPredictor(AskedModel model, OutputDecoder outputs) {
    super(model.description().table().features());
    this.features = model.description().table().features();
    Require.that(
        features.stream().allMatch(feature -> feature.scale() == null),
        model.path()
            + " has columns with scale: site, and only a site knows its scaling: take the model under finished/ in that site's state directory");
    this.outputs = outputs;
    this.engine = new TableEngine(model.description().table(), model.weights().get());
  }

  private TableReading read(Table table) {
    return new TableReading(table, IntStream.range(0, table.rows()), features, null);
  }

  @Override
  public void check(Table table, Consumer<DataProblem> warnings) {
    read(table).answerable(warnings);
  }

  @Override
  public List<Prediction> predictTable(Table table) {
    TableReading reading = read(table);
    List<double[]> values = engine.predictAll(reading.scaled(reading.usable(), features));
    return IntStream.range(0, table.rows())
        .mapToObj(row -> {
          int at = Arrays.binarySearch(reading.usable(), row);
          return at < 0
              ? new Prediction.Unanswered(reading.note(row))
              : outputs.of(values.get(at), reading.note(row));
        })
        .toList();
  }

  /** Names the features that move each row's prediction most; none for a row without an answer. */
  public List<String> explain(Table table) {
    TableReading reading = read(table);
    ScaledRows scaled = reading.scaled(reading.usable(), features);
    List<String> all = new ArrayList<>(Collections.nCopies(table.rows(), ""));
    float[] row = new float[features.size()];
    for (int at = 0; at < scaled.count(); at++) {
      scaled.source().read(at, row);
      double[] values = engine.predict(row);
      int of = values.length <= 2 ? values.length - 1 : AnswerSums.mostProbable(values);
      all.set(reading.usable()[at], explanation(engine.explain(row, of)));
    }
    return all;
  }

  private String explanation(double[] moved) {
    return IntStream.range(0, moved.length)
        .boxed()
        .sorted(Comparator.comparingDouble(f -> -Math.abs(moved[f])))
        .limit(EXPLAINED_COLUMNS)
        .map(f ->
            String.format(
                Locale.ROOT,
                "%s %+.3f%s",
                features.get(f).name(),
                moved[f],
                features.get(f).categorical()
                    ? ""
                    : " against " + Word.of(features.get(f).middle())))
        .collect(Collectors.joining("; "));
  }
}
