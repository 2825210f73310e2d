package io.tributary.client.sources;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.client.SiteConfig;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Resize;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.files.DataFiles;
import io.tributary.client.data.files.FileFormats;
import io.tributary.client.data.images.ImageCorpus;
import io.tributary.client.data.tables.Table;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.DataRules;
import io.tributary.common.job.Requirement;
import io.tributary.common.usage.Require;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How data is read that is named by a path, and not by a site's file.
 *
 * @param config a site's file, for its column names, words and units
 * @param layout keys under {@code data} that replace those of that file, such as {@code delimiter}
 * @param resize the size to which images are brought, such as 128x96
 * @param dataset whose reading is taken from the site's file; null for the one at that path, or
 *     else the default one
 */
public record DataOptions(
    @Nullable Path config,
    Map<String, Object> layout,
    @Nullable String resize,
    @Nullable String dataset) {
  /** Leaves everything to be detected. */
  public static final DataOptions DETECTED = new DataOptions(null, Map.of(), null, null);

  /** What the site requires of jobs on this data, if a whole site file or the variable says so. */
  public Optional<Requirement> requirement() {
    if (config == null || ConfigReader.readYamlKeys(config).size() == 1) {
      return Requirement.ofEnvironment();
    }
    SiteConfig site = SiteConfig.read(config);
    Stream<SitePolicy> policies =
        dataset != null
            ? Stream.of(site.forDataset(dataset).policy())
            : Stream.concat(
                Stream.of(site.policy()),
                site.datasets().keySet().stream().map(name -> site.forDataset(name).policy()));
    return policies.map(SitePolicy::require).sorted().findFirst();
  }

  private @Nullable DataSource atSite(Path path) {
    if (config == null) {
      return null;
    }
    ObjectNode file = ConfigReader.readYamlKeys(config);
    if (file.size() == 1
        && dataset == null
        && file.get("data") instanceof ObjectNode data
        && !data.has("database")) {
      // Who only simulates has no coordinator and no certificate to state.
      return ConfigReader.readJson(
          data.put("path", path.toString()).toString().getBytes(StandardCharsets.UTF_8),
          DataSource.class,
          config + ", under data");
    }
    SiteConfig site = SiteConfig.read(config);
    String absolute = path.toAbsolutePath().normalize().toString();
    if (dataset != null
        || site.datasets().isEmpty()
        || (site.data() != null && site.data().path().equals(absolute))) {
      return site.forDataset(dataset).data();
    }
    List<DataSource> atPath =
        site.datasets().values().stream()
            .map(SiteConfig.Dataset::data)
            .filter(data -> data != null && data.path().equals(absolute))
            .distinct()
            .toList();
    Require.that(
        atPath.size() == 1 || (atPath.isEmpty() && site.data() != null),
        "--dataset is missing: say as which of %s in %s the data is written"
            .formatted(String.join(", ", site.datasets().keySet()), config));
    return atPath.isEmpty() ? site.data() : atPath.get(0);
  }

  /**
   * A file or a directory: JSON Lines, a query or images by their endings, else CSV.
   *
   * @param persons whether to keep the site's {@code data.person}, which only training needs
   */
  public DataSource table(Path path, boolean persons) {
    return table(path, persons, atSite(path));
  }

  /** Reads a table to score. It may lack the column of persons that the site's own has. */
  public Table testTable(Path path, Function<DataSource, Table> reader) {
    Table table = reader.apply(table(path, false));
    DataSource asAtSite = table(path, true);
    return asAtSite.person() != null
            && Vocabulary.ofNames(table.names()).indexOf(asAtSite.person()) >= 0
        ? reader.apply(asAtSite)
        : table;
  }

  /** Gives each file of a directory its own format, and the keys that hold for that directory. */
  public Function<Path, DataSource> tablesIn(Path directory) {
    DataSource site = atSite(directory);
    return file -> table(file, true, site);
  }

  private DataSource table(Path path, boolean persons, @Nullable DataSource site) {
    Map<String, Object> keys = site == null ? new HashMap<>() : Kinds.parameters(site);
    if (layout.containsKey("image") || keys.get("image") != null) {
      return images(path, null, keys);
    }
    boolean json =
        FileFormats.at(path) != DataFormat.IMAGES
            && DataFiles.at(path).stream()
                .anyMatch(file -> FileFormats.at(file) == DataFormat.JSON_LINES);
    if (!persons) {
      keys.remove("person");
    }
    keys.put("path", path.toString());
    keys.put("format", json ? DataFormat.JSON_LINES : DataFormat.CSV);
    DataFormat found = FileFormats.at(path);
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
              Set.of(
                  "delimiter",
                  "header",
                  "sheet",
                  "hidden-rows",
                  "header-line",
                  "footer-rows",
                  "quotes"));
    }
    if (resize != null) {
      keys.put("resize", size());
      keys.put("format", DataFormat.IMAGES);
    }
    return withLayout(keys);
  }

  /**
   * Images in folders, or a table that may list them, with this column of labels if one is named.
   */
  public DataSource images(Path path, @Nullable String label) {
    DataSource site = atSite(path);
    Require.that(
        resize == null, "a pretrained model resizes its images itself: leave out --resize");
    Map<String, Object> keys = site == null ? new HashMap<>() : Kinds.parameters(site);
    keys.remove("resize");
    return images(path, label, keys);
  }

  private DataSource images(Path path, @Nullable String label, Map<String, Object> keys) {
    keys.remove("format");
    if (FileFormats.at(path) == DataFormat.IMAGES && !holdsTables(path, keys)) {
      keys.keySet().retainAll(Set.of("labels", "resize")); // the site's columns are not there
    }
    if (FileFormats.at(path) != DataFormat.SQL) {
      keys.remove("database");
    }
    keys.put("path", path.toString());
    if (label != null) {
      keys.put("label", label);
    }
    if (resize != null) {
      keys.put("resize", size());
    }
    return withLayout(keys);
  }

  private boolean holdsTables(Path path, Map<String, Object> keys) {
    Map<String, Object> asTable = new HashMap<>(keys);
    asTable.keySet().removeAll(Set.of("database", "resize"));
    asTable.put("path", path.toString());
    return new ImageCorpus(withLayout(asTable), DataRules.DEFAULT).hasTable();
  }

  private Resize size() {
    Require.that(
        String.valueOf(resize).matches("\\d{1,5}x\\d{1,5}"),
        "--resize is " + resize + " but must be like 128x96");
    String[] sides = String.valueOf(resize).split("x", -1);
    return Require.checked(() -> new Resize(Integer.valueOf(sides[0]), Integer.valueOf(sides[1])));
  }

  /** Texts, with these columns in place of those of the site's file; either may be null. */
  public DataSource texts(Path path, @Nullable List<String> text, @Nullable String label) {
    Require.that(
        !layout.containsKey("image"),
        "--image names a column of images, but the model reads texts: choose a model of images, such as facebook/dinov2-small");
    DataSource site = atSite(path);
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
    keys.putAll(layout);
    return Require.checked(() -> Kinds.create(DataSource.class, keys));
  }

  /** Whether an option is stated that only numbers or pictures have a use for. */
  public boolean excludesTexts() {
    return layout.containsKey("decimal-comma") || resize != null;
  }
}
