package io.tributary.cli.options;

import io.tributary.cli.Usage;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.SiteConfig;
import io.tributary.client.data.DataFiles;
import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Table;
import io.tributary.common.config.Kinds;
import io.tributary.common.model.ImageSize;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** How a table is written that a command line names. */
public final class TableOptions {
  @Option(
      names = "--config",
      paramLabel = "SITE.yaml",
      description =
          "A site's file. The data is read with its column names, words and units."
              + " Default: those of the job.")
  public Path config;

  @Mixin private LayoutOptions layout = new LayoutOptions();

  @Option(
      names = "--resize",
      paramLabel = "WIDTHxHEIGHT",
      description = "Bring every picture to this size.")
  private String resize;

  /** What the runs of a study have read; null outside of one. */
  public Map<DataSource, Table> shared;

  /** A file or a directory: JSON Lines, a query or pictures by their endings, else CSV. */
  public DataSource source(Path path) {
    return source(path, false);
  }

  private DataSource source(Path path, boolean persons) {
    DataSource site = config == null ? null : SiteConfig.read(config).data();
    Map<String, Object> keys = site == null ? new HashMap<>() : Kinds.parameters(site);
    boolean json =
        DataFiles.at(path).stream().anyMatch(file -> DataFormat.at(file) == DataFormat.JSON_LINES);
    if (!persons) {
      keys.remove("person");
    }
    keys.put("path", path.toString());
    keys.put("format", json ? DataFormat.JSON_LINES : DataFormat.CSV);
    DataFormat found = DataFormat.at(path);
    if (found != DataFormat.SQL) {
      keys.remove("database");
    }
    if (found == DataFormat.SQL || found == DataFormat.IMAGES) {
      keys.put("format", found);
    } else {
      keys.remove("resize");
    }
    if (keys.get("format") != DataFormat.CSV) {
      keys.keySet()
          .removeAll(
              Set.of("delimiter", "header", "sheet", "header-line", "footer-rows", "quotes"));
    }
    if (resize != null) {
      Usage.require(
          resize.matches("\\d{1,5}x\\d{1,5}"),
          "--resize is " + resize + " but must be like 128x96");
      String[] sides = resize.split("x", -1);
      keys.put(
          "resize",
          Usage.checked(
              () -> new ImageSize(Integer.valueOf(sides[0]), Integer.valueOf(sides[1]), null)));
      keys.put("format", DataFormat.IMAGES);
    }
    return withLayout(keys);
  }

  /** Texts, with these columns in place of those of the site's file; either may be null. */
  public DataSource texts(Path path, List<String> text, String label) {
    DataSource site = config == null ? null : SiteConfig.read(config).data();
    Map<String, Object> keys = site == null ? new HashMap<>() : Kinds.parameters(site);
    keys.put("path", path.toString());
    if (text != null) {
      keys.put("text", text);
    }
    if (label != null) {
      keys.put("label", label);
    }
    return withLayout(keys);
  }

  private DataSource withLayout(Map<String, Object> keys) {
    keys.putAll(layout.stated());
    return Usage.checked(() -> Kinds.create(DataSource.class, keys));
  }

  /** Whether an option is stated that only numbers or pictures have a use for. */
  public boolean excludesTexts() {
    return layout.stated().containsKey("decimal-comma") || resize != null;
  }

  public Table read(Path path) {
    return read(path, false);
  }

  /** With or without the site's {@code data.person}, which only training needs. */
  public Table read(Path path, boolean persons) {
    if (shared != null) {
      return shared.computeIfAbsent(
          source(path, persons), source -> Table.read(source, DataLimits.standard()));
    }
    LiveLine.show("reads " + path.getFileName());
    return Table.read(source(path, persons), DataLimits.standard());
  }
}
