package io.tributary.training.backend;

/** What DP-SGD needs of a back end to compute several records in one pass. */
public interface RecordPacking {
  /** Runs work in which each row of a matmul has the same bits whatever the other rows are. */
  void withIndependentRows(Runnable work);

  /** Adds the weights' gradients to this flat vector from now on. */
  void addGradientsTo(float[] gradient);
}
