package io.tributary.client.train.internal.data;

import io.tributary.client.data.SiteData;
import io.tributary.client.data.TableReading;
import io.tributary.common.job.JobSpec;
import io.tributary.training.table.ScaledRows;

/** The images of a network from scratch, which reads each as one row of pixels. */
final class PixelData extends RowData {
  PixelData(JobSpec job, SiteData data, boolean oneClass) {
    super(job, data, oneClass);
  }

  @Override
  public String unit() {
    return "images";
  }

  @Override
  ScaledRows.Source contents(TableReading reading, int[] rows) {
    return reading.scaled(rows, model().features()).source();
  }

  @Override
  public boolean repeatsByChance() {
    return false;
  }
}
