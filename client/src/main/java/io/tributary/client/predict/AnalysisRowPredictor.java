package io.tributary.client.predict;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.tables.ColumnFindings.CellNote;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableColumns;
import io.tributary.common.analysis.FittedModel;
import io.tributary.common.model.AnalysisRules;
import io.tributary.training.engine.ComputeThreads;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Predicts for rows with boosted trees or a generalised linear model. */
final class AnalysisRowPredictor extends RowPredictor {
  private final FittedModel model;
  private final OutputDecoder outputs;

  AnalysisRowPredictor(FittedModel model, OutputDecoder outputs) {
    super(model.inputs().stream().map(AnalysisRules.Variable::feature).toList());
    this.model = model;
    this.outputs = outputs;
  }

  @Override
  public void check(Table table, Consumer<DataProblem> warnings) {
    var unusedValues = TableColumns.toPredict(table, model.inputs(), warnings);
  }

  @Override
  public List<Prediction> predictTable(Table table) {
    List<List<CellNote>> notes =
        Stream.<List<CellNote>>generate(ArrayList::new).limit(table.rows()).toList();
    List<double[]> columns =
        TableColumns.withNotes(table, model.inputs(), (note, row) -> notes.get(row).add(note));
    Prediction[] all = new Prediction[table.rows()];
    ComputeThreads.split(
        0,
        all.length,
        (from, to) ->
            IntStream.range(from, to)
                .forEach(row ->
                    all[row] =
                        answer(
                            columns.stream().mapToDouble(column -> column[row]).toArray(),
                            notes.get(row))));
    return List.of(all);
  }

  private Prediction answer(double[] values, List<CellNote> unknown) {
    List<String> notes = new ArrayList<>(unknown.stream().map(CellNote::text).toList());
    for (int c = 0; c < values.length; c++) {
      String name = model.inputs().get(c).name();
      // A cell that is taken as missing has its note already.
      if (Double.isNaN(values[c])
          && unknown.stream().map(CellNote::column).noneMatch(name::equals)) {
        notes.add(name + " is missing");
      }
    }
    notes.addAll(model.notes(values));
    return outputs.of(model.predict(values), String.join("; ", notes));
  }
}
