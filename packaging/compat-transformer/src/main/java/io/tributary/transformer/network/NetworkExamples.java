package io.tributary.transformer.network;

import java.util.Iterator;
import java.util.function.Supplier;
import org.nd4j.linalg.dataset.DataSet;
import org.nd4j.linalg.dataset.api.MultiDataSet;

/**
 * A site's examples for a network that is not of this project's family: a fixed number of them,
 * each of which can be told from the others by its content.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.training.network.NetworkExamples}.
 */
@Deprecated
public interface NetworkExamples extends io.tributary.training.network.NetworkExamples {
  static NetworkExamples ofDataSets(Supplier<? extends Iterator<DataSet>> data) {
    return new ForwardedExamples(io.tributary.training.network.NetworkExamples.ofDataSets(data));
  }

  static NetworkExamples ofMultiDataSets(Supplier<? extends Iterator<MultiDataSet>> data) {
    return new ForwardedExamples(
        io.tributary.training.network.NetworkExamples.ofMultiDataSets(data));
  }
}
