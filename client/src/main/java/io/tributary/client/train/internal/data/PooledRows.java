package io.tributary.client.train.internal.data;

import io.tributary.client.data.SiteData;
import io.tributary.common.exchange.Stage;
import io.tributary.common.head.HeadSums;
import io.tributary.common.job.JobSpec;
import io.tributary.common.random.CounterRandom;
import io.tributary.training.Evaluation;
import io.tributary.training.table.ScaledRows;
import io.tributary.training.table.TableEngine;
import io.tributary.training.table.TableSums;
import java.util.BitSet;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

/** A site's rows in one exchange of a job whose least cell applies to the totals. */
public final class PooledRows {
  /** These rows blur the difference of two solves, one of them without some site. */
  private static final double LEFT_OUT = 0.05;

  private final JobSpec job;
  private final Split.OfRows split;
  private final Stage.Pool pool;

  public PooledRows(JobSpec job, SiteData data, Stage.Pool pool) {
    this.job = job;
    this.split = (Split.OfRows) Datasets.atSite(job, data, true).split();
    this.pool = pool;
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
    ScaledRows validation = validation();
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
      return engine.evaluate(validation(), done -> {});
    }
  }

  private CoarseRows training() {
    int[] kept = sample(split.training());
    return new CoarseRows(
        split.scaled(),
        selected(split.training(), kept),
        i -> split.persons().applyAsLong(kept[i]),
        job.privacy().leastCell(),
        pool.enough());
  }

  private ScaledRows validation() {
    return selected(split.heldOut(), sample(split.heldOut()));
  }

  private static ScaledRows selected(ScaledRows rows, int[] kept) {
    return new ScaledRows(kept.length, (i, into) -> rows.source().read(kept[i], into));
  }

  /**
   * A row's values are part of its draw, so the coordinator cannot tell which rows are left out.
   */
  private int[] sample(ScaledRows rows) {
    float[] row = new float[split.scaled().inputs() + 1];
    return IntStream.range(0, rows.count())
        .filter(
            i -> {
              rows.source().read(i, row);
              return new CounterRandom(pool.seed(), RowData.hash(i, row)).nextDouble() >= LEFT_OUT;
            })
        .toArray();
  }
}
