package io.tributary.client.data.texts;

import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Notes which site each row of a file of texts names, while the file is read for a simulation; or
 * which subgroup, for {@code evaluate}.
 */
public final class SiteColumn {
  public static final String OPTION = "--site-column";
  public static final String SUBGROUPS = "--subgroups";

  private final String name;
  private final String option;
  private final SortedMap<String, IntStream.Builder> rows = new TreeMap<>();
  private int texts;
  private int emptyTexts;

  public SiteColumn(String name, String option) {
    this.name = name;
    this.option = option;
  }

  /** The option that has named it. */
  String option() {
    return option;
  }

  String name() {
    return name;
  }

  /** Notes the next row. Empty ones count down from -1 until the number of texts is known. */
  void add(String site, boolean empty) {
    rows.computeIfAbsent(site.strip(), absent -> IntStream.builder())
        .add(empty ? ~emptyTexts++ : texts++);
  }

  /** Each site's part of what was read, if no row was bad. */
  public SortedMap<String, TextDataset> split(TextDataset all) {
    SortedMap<String, TextDataset> sites = new TreeMap<>();
    rows.forEach((site, own) ->
        sites.put(
            site,
            TextDatasets.select(
                all, own.build().map(row -> row < 0 ? texts + ~row : row).sorted().toArray())));
    return sites;
  }
}
