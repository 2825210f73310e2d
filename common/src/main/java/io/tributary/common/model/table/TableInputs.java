package io.tributary.common.model.table;

import io.tributary.common.model.Feature;
import io.tributary.common.model.TableConfig;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Turns a row into the inputs of a model's first layer: a scaled number as it is, a number with
 * knots as its {@link Pieces}, and a category one-hot. Immutable.
 */
@NullMarked
public final class TableInputs {
  private final boolean[] oneHot;
  private final @Nullable Pieces[] pieces;
  private final int[] places;

  public TableInputs(TableConfig model) {
    List<Feature> features = model.features();
    oneHot = new boolean[features.size()];
    pieces = new @Nullable Pieces[features.size()];
    places = new int[features.size() + 1];
    for (int f = 0; f < features.size(); f++) {
      Feature feature = features.get(f);
      oneHot[f] = feature.categorical() && model.embeddingWidth() == 0;
      pieces[f] = feature.knots() == null ? null : new Pieces(feature);
      places[f + 1] = places[f] + model.width(feature);
    }
  }

  public int width() {
    return places[places.length - 1];
  }

  /** Returns the index of a feature's first input. */
  public int place(int feature) {
    return places[feature];
  }

  /** Writes all inputs. The caller overwrites those of a category that has an embedding. */
  public void write(float[] row, float[] inputs) {
    Arrays.fill(inputs, 0);
    for (int f = 0; f < oneHot.length; f++) {
      write(f, row[f], inputs);
    }
  }

  /** Writes the inputs of one feature, which must be zeros. */
  public void write(int feature, float value, float[] inputs) {
    Pieces own = pieces[feature];
    if (own != null) {
      own.write(value, inputs, places[feature]);
    } else if (oneHot[feature]) {
      inputs[places[feature] + (int) value] = 1;
    } else {
      inputs[places[feature]] = value;
    }
  }
}
