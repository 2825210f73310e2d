package io.tributary.client.draft;

import io.tributary.client.data.tables.Table;
import io.tributary.common.random.CounterRandom;
import java.util.Optional;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Finds a column that seems to identify patients, and has one of them twice. */
public final class RepeatedIds {
  private RepeatedIds() {}

  /**
   * Names such a column of a table that may hold several sites. These number their patients
   * independently, so an id repeats only within one.
   *
   * @param siteColumn null for a column that is named like one, or else for the files
   */
  public static Optional<String> in(Table table, @Nullable String siteColumn) {
    IntFunction<String> site =
        Optional.ofNullable(siteColumn)
            .or(() -> table.names().stream().filter(ColumnRoles.SITE::suits).findFirst())
            .map(name -> table.texts(table.column(name, "--site-column")))
            .orElse(row -> table.file(row).toString());
    return table.repeatedId(row -> CounterRandom.streamOf(site.apply(row)));
  }
}
