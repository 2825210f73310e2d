package io.tributary.coordinator.sites;

import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.v1.Catalogue;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The data sets and columns that sites have listed. A site's list stays while it is away. For any
 * thread.
 */
public final class Catalogues {
  private static final int MAX_DATASETS = 256;
  private static final int MAX_BYTES = 1 << 17;

  private final Map<SiteName, Catalogue> bySite = new ConcurrentHashMap<>();

  /** Takes a site's newest list. One that is too long to keep counts as none. */
  public void put(SiteName site, Catalogue listed) {
    if (listed.getDatasetsCount() == 0
        || listed.getDatasetsCount() > MAX_DATASETS
        || listed.getSerializedSize() > MAX_BYTES) {
      remove(site);
    } else {
      bySite.put(site, listed);
    }
  }

  public void remove(SiteName site) {
    bySite.remove(site);
  }

  /** Returns the columns by site and data set. The default data set has the empty name. */
  public SortedMap<String, SortedMap<String, List<String>>> columns() {
    SortedMap<String, SortedMap<String, List<String>>> all = new TreeMap<>();
    bySite.forEach((site, listed) -> {
      SortedMap<String, List<String>> datasets = new TreeMap<>();
      listed.getDatasetsList().forEach(each -> datasets.put(each.getName(), each.getColumnsList()));
      all.put(site.value(), datasets);
    });
    return all;
  }
}
