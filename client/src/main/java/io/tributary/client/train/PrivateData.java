package io.tributary.client.train;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.Records;
import io.tributary.training.RecordModel;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A site's data as a private job sees it. Split, batches, noise and account are the client's: a
 * trainer only computes single records.
 *
 * @param missingColumns by the job's names; with any, the model is not asked for
 * @param findings which records are of no use to the job, for the site's own eyes
 */
public record PrivateData(
    Records records,
    List<String> missingColumns,
    Supplier<List<DataProblem>> findings,
    Model model) {
  /** Lends the job's model. */
  @FunctionalInterface
  public interface Model {
    /**
     * Runs work on the model with these weights, which stay as they are; on the training thread.
     */
    void with(float[] weights, Consumer<RecordModel> work);
  }
}
