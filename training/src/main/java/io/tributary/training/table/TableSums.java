package io.tributary.training.table;

import io.tributary.common.head.HeadRecord;
import io.tributary.common.head.HeadShape;
import io.tributary.common.head.HeadSums;
import io.tributary.common.head.LastLayer;
import io.tributary.common.model.Feature;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.table.LogLink;
import io.tributary.common.model.table.TableInputs;
import io.tributary.training.engine.ClassWeights;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Gives the rows of a table to the solvers of a head. A row's inputs are its vector. */
@NullMarked
public final class TableSums {
  /** Added to a logit, it takes its class out of the softmax. */
  private static final float ABSENT = -30;

  private static final int REPORTED_ROWS = 1_024;

  private final TableConfig model;
  private final TableInputs inputs;
  private final LastLayer layer;
  private final ClassWeights classWeights;

  public TableSums(TableConfig model, @Nullable Map<String, Double> classWeights) {
    this.model = model;
    this.inputs = new TableInputs(model);
    this.layer = LastLayer.of(model).orElseThrow();
    this.classWeights = ClassWeights.of(classWeights, model.label().classes());
  }

  /**
   * Returns the exact sums of one exchange.
   *
   * @param leftOut classes whose training rows are withheld. The others are then told apart only
   *     from each other, or the model would learn that these classes are rarer than they are
   * @param progress is told how many rows are done, and may leave by exception
   */
  public HeadSums exact(
      float[] weights,
      ScaledRows training,
      BitSet leftOut,
      ScaledRows validation,
      boolean census,
      LongConsumer progress) {
    HeadShape shape = layer.shape();
    float[] head = layer.read(weights);
    float[] trained = head.clone();
    leftOut.stream().forEach(output -> trained[shape.bias(output)] += ABSENT);
    HeadSums sums = new HeadSums(shape, census);
    ScaledRows all = training.plus(validation);
    float[] row = new float[model.inputs() + 1];
    float[] vector = new float[shape.width()];
    for (int i = 0; i < all.count(); i++) {
      all.source().read(i, row);
      inputs.write(row, vector);
      float label = row[model.inputs()];
      double weight = classWeights.ofLoss((int) label);
      if (i < training.count()) {
        sums.addTraining(trained, vector, targets(label), weight);
      } else {
        sums.addValidation(head, vector, targets(label), weight);
      }
      if ((i + 1) % REPORTED_ROWS == 0 || i + 1 == all.count()) {
        progress.accept(i + 1L);
      }
    }
    return sums;
  }

  /** Returns what a noisy head reads of a row, which is nothing if a value is not finite. */
  HeadRecord record(float[] row) {
    for (float value : row) {
      if (!Float.isFinite(value)) {
        return HeadRecord.EMPTY;
      }
    }
    float[] vector = new float[inputs.width()];
    inputs.write(row, vector);
    float label = row[model.inputs()];
    return new HeadRecord(
        List.of(vector), List.of(targets(label)), 1, classWeights.afterClipping((int) label));
  }

  /** Returns the length that the job expects of a vector. The names of classes tell nothing. */
  double[] references() {
    double squares = 0;
    for (Feature feature : model.features()) {
      squares += feature.knots() == null ? 1 : feature.knots().size() / 2.0;
    }
    double[] references = new double[1 + layer.shape().outputs() * inputs.width()];
    references[0] = Math.sqrt(squares);
    return references;
  }

  private float[] targets(float label) {
    if (model.label().classes() == null) {
      LogLink link = layer.shape().link();
      return new float[] {link == null ? label : link.target(label)};
    }
    float[] oneHot = new float[layer.shape().outputs()];
    oneHot[(int) label] = 1;
    return oneHot;
  }
}
