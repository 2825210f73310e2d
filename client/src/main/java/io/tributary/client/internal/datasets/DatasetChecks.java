package io.tributary.client.internal.datasets;

import io.tributary.client.SiteConfig;
import io.tributary.client.data.DataSource;
import io.tributary.client.internal.terms.SiteDatasets;
import io.tributary.common.config.Checks;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;

/** Checks what the entries of a site's {@code datasets} must keep to together. */
public final class DatasetChecks {
  private static final int MAX_DATASETS = 64;
  private static final Pattern NAME = Pattern.compile("[a-z0-9][a-z0-9._-]{0,62}");

  private DatasetChecks() {}

  public static void requireNames(Map<String, SiteConfig.Dataset> datasets) {
    Checks.range("the number of datasets", datasets.size(), 0, MAX_DATASETS);
    datasets.forEach(
        (name, dataset) -> {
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

  /** Records under two budgets would give away the sum of both. */
  public static void requireOwnFilesForOwnBudgets(Path file, SiteDatasets datasets) {
    datasets
        .byName()
        .forEach(
            (name, own) ->
                datasets
                    .byName()
                    .forEach(
                        (otherName, other) -> {
                          if (own.ownBudget() != null
                              && !name.equals(otherName)
                              && shareFiles(own, other)) {
                            throw UserErrorException.usage(
                                "%s: datasets.%s has a privacy budget of its own, but %s reads the same files: state one budget for the whole site"
                                    .formatted(file, name, SiteDatasets.keyOf(otherName)));
                          }
                        }));
  }

  private static boolean shareFiles(SiteDatasets.Entry one, SiteDatasets.Entry other) {
    DataSource first = one.source();
    DataSource second = other.source();
    return first != null
        && second != null
        && (real(first).startsWith(real(second)) || real(second).startsWith(real(first)));
  }

  private static Path real(DataSource source) {
    try {
      return Path.of(source.path()).toRealPath();
    } catch (IOException e) {
      return Path.of(source.path()); // reading it says what is wrong
    }
  }
}
