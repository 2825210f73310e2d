package io.tributary.client.train.data;

import io.tributary.client.data.site.SiteData;
import io.tributary.common.head.HeadSums;
import io.tributary.common.job.JobSpec;
import io.tributary.training.Evaluation;
import io.tributary.training.table.ScaledRows;
import io.tributary.training.table.TableEngine;
import io.tributary.training.table.TableSums;
import java.util.BitSet;
import java.util.List;
import java.util.function.BiConsumer;

/** A site's rows in one exchange of a job whose least cell applies to the totals. */
public final class PooledRows {
  private final JobSpec job;
  private final Split.OfRows split;
  private final List<Boolean> enough;

  /** Takes which cells have enough persons at all sites together, as far as that is known. */
  public PooledRows(JobSpec job, SiteData data, List<Boolean> enough) {
    this.job = job;
    this.split = (Split.OfRows) Datasets.atSite(job, data).split();
    this.enough = enough;
  }

  public long fingerprint() {
    return split.fingerprint(job);
  }

  /** Returns the persons of each class, and then of each other cell. */
  public long[] counts() {
    return training().counts();
  }

  public HeadSums sums(float[] weights, boolean census, BiConsumer<Long, Long> progress) {
    CoarseRows training = training();
    ScaledRows validation = split.heldOut();
    long total = (long) training.rows().count() + validation.count();
    return new TableSums(split.scaled(), job.local().classWeights())
        .exact(
            weights,
            training.rows(),
            new BitSet(), // a class that is small in the totals is rare, so it stays in the softmax
            validation,
            census,
            done -> progress.accept(done, total));
  }

  public Evaluation scores(float[] weights) {
    try (TableEngine engine = new TableEngine(split.scaled(), weights)) {
      return engine.evaluate(split.heldOut(), done -> {});
    }
  }

  private CoarseRows training() {
    return new CoarseRows(
        split.scaled(), split.training(), split.persons(), job.privacy().leastCell(), enough);
  }
}
