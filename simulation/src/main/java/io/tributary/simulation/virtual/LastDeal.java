package io.tributary.simulation.virtual;

import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.SiteName;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Keeps the shares that were dealt last, with their tokens. A run asks for them several times. */
@NullMarked
public final class LastDeal {
  private List<Object> key = List.of();
  private SortedMap<SiteName, SimulatedData.Site> dealt = new TreeMap<>();

  synchronized SortedMap<SiteName, SimulatedData.Site> of(
      JobSpec job,
      Partition partition,
      int sites,
      Supplier<SortedMap<SiteName, SimulatedData.Site>> deal) {
    List<Object> wanted =
        List.of(
            job.model(),
            job.data(),
            job.objective(),
            job.seed(),
            job.protectsRecords(),
            partition,
            sites);
    if (!wanted.equals(key)) {
      dealt = deal.get();
      key = wanted;
    }
    return new TreeMap<>(dealt);
  }
}
