package io.tributary.client.config;

import io.tributary.common.config.Checks;
import io.tributary.common.config.OneLine;
import java.util.Map;
import java.util.regex.Pattern;

/** Checks the names of a site's data sets, and says them in messages. */
public final class DatasetNames {
  public static final String DEFAULT = "";

  private static final int MAX_DATASETS = 64;
  private static final Pattern NAME = Pattern.compile("[a-z0-9][a-z0-9._-]{0,62}");

  private DatasetNames() {}

  public static void requireNames(Map<String, ?> datasets) {
    Checks.range("the number of datasets", datasets.size(), 0, MAX_DATASETS);
    datasets.forEach((name, dataset) -> {
      if (!NAME.matcher(name).matches()) {
        throw new IllegalArgumentException(
            "datasets has \"%s\", but a name must have 1 to 63 of a-z 0-9 . _ - and start with a letter or digit"
                .formatted(OneLine.of(name)));
      }
      if (dataset == null) {
        throw new IllegalArgumentException(
            "datasets." + name + " is empty: name a file or a directory");
      }
    });
  }

  /** Where a data set stands in the site's file. */
  public static String keyOf(String name) {
    return name.equals(DEFAULT) ? "data" : "datasets." + name;
  }

  public static String lackOf(String name) {
    return name.equals(DEFAULT)
        ? "this site has no default data set, so one must be named"
        : "this site has no data set named " + name;
  }
}
