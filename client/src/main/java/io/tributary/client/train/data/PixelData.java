package io.tributary.client.train.data;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.images.ImageGroups;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.data.tables.TableReading;
import io.tributary.common.job.JobSpec;
import io.tributary.training.table.ScaledRows;
import java.util.List;
import java.util.stream.IntStream;

/** The images of a network from scratch, which reads each as one row of pixels. */
final class PixelData extends RowData {
  PixelData(JobSpec job, SiteTable data) {
    super(job, data);
  }

  @Override
  public String unit() {
    return "images";
  }

  private ImageGroups patients() {
    return new ImageGroups(data.images().orElseThrow(), IntStream.range(0, count()), job);
  }

  @Override
  public List<int[]> groups() {
    return job.data().patientIds() == null && data.persons().findAny().isEmpty()
        ? super.groups()
        : patients().all();
  }

  @Override
  public List<DataProblem> findings() {
    return withWarnings(super.findings(), privacyWarnings());
  }

  /** A report asks this of any table, also of one without images. */
  @Override
  List<String> privacyWarnings() {
    return data.images().isPresent() ? patients().warning().stream().toList() : List.of();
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
