package io.tributary.cli.predict;

import io.tributary.cli.Usage;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.Table;
import io.tributary.client.data.TableColumns;
import io.tributary.common.analysis.FittedModel;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.model.ModelDirectory;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** The answers of boosted trees or of a generalised linear model to the rows of a table. */
final class AnalysisAnswers {
  private static final MathContext DIGITS = new MathContext(12);

  private final FittedModel model;
  private final List<double[]> columns;
  private final Map<Integer, List<String>> notesOnCells = new HashMap<>(); // by row

  AnalysisAnswers(FittedModel model, Table table, Consumer<DataProblem> warnings) {
    this.model = model;
    columns =
        TableColumns.toPredict(
            table,
            model.inputs(),
            warnings,
            (note, row) -> notesOnCells.computeIfAbsent(row, any -> new ArrayList<>()).add(note));
  }

  /** Empty if the directory holds no analysis; refuses one that cannot predict. */
  static Optional<FittedModel> model(AskedModel asked) {
    if (!AnalysisState.isOne(asked.description().config())) {
      return Optional.empty();
    }
    Optional<FittedModel> model =
        AnalysisState.in(new ModelDirectory(asked.path())).flatMap(AnalysisState::model);
    Usage.require(
        model.isPresent(),
        asked.path()
            + " holds an analysis that cannot predict: only completed trees and linear, logistic or Poisson regressions can. `tributary model show` prints its result");
    return model;
  }

  Answer of(int row) {
    double[] values = columns.stream().mapToDouble(column -> column[row]).toArray();
    List<String> notes = new ArrayList<>(notesOnCells.getOrDefault(row, List.of()));
    for (String note : model.notes(values)) {
      // A cell that is taken as missing has its note already.
      String ofCell = note.replaceFirst(" is missing$", " is \"");
      if (notes.stream().noneMatch(earlier -> earlier.startsWith(ofCell))) {
        notes.add(note);
      }
    }
    return new Answer(model.predict(values), "", String.join("; ", notes));
  }

  /** With digits enough to compare it with the answer of another program. */
  static String text(double value) {
    return new BigDecimal(value, DIGITS).stripTrailingZeros().toPlainString();
  }
}
