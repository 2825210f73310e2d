package io.tributary.cli.options;

import io.tributary.cli.progress.LiveLine;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.tables.Table;
import io.tributary.client.sources.DataOptions;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.job.JobSpec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** How a table is written that a command line names. */
public final class TableOptions {
  @Option(
      names = "--config",
      paramLabel = "SITE.yaml",
      description =
          "The site's file, which maps the data's column names, categories and units to the job's. Default: no mapping.")
  public Path config;

  @Option(
      names = "--dataset",
      paramLabel = "NAME",
      description = "Use the column mapping of this data set in the site file.")
  public String dataset;

  @Mixin private LayoutOptions layout = new LayoutOptions();

  @Option(
      names = "--resize",
      paramLabel = "WIDTHxHEIGHT",
      description = "Resize every image to this size.")
  private String resize;

  /** A model that a site has kept reads new data as the data set from which it has learned. */
  public void defaultToDatasetOf(Path model) {
    Path job = model.resolve("job.json");
    if (dataset == null && config != null && Files.isRegularFile(job)) {
      dataset = JobSpec.fromJson(ConfigReader.bytesOf(job)).dataset();
    }
  }

  public DataOptions stated() {
    return new DataOptions(config, layout.stated(), resize, dataset);
  }

  /** See {@link DataOptions#table}. */
  public DataSource source(Path path) {
    return stated().table(path, false);
  }

  /** See {@link DataOptions#texts}. */
  public DataSource texts(Path path, @Nullable List<String> text, @Nullable String label) {
    return stated().texts(path, text, label);
  }

  /** The same for rows that need no answers. */
  public DataSource prompts(Path path, @Nullable List<String> text) {
    layout.needNoAnswers();
    return texts(path, text, null);
  }

  public Table read(Path path) {
    return read(path, config);
  }

  /** See {@link DataOptions#testTable}. */
  public Table readToScore(Path path) {
    LiveLine.show("reading " + path.getFileName());
    return stated().testTable(path, source -> Table.read(source, DataLimits.standard()));
  }

  /** Reads a table with this site's file in place of {@code --config}. */
  public Table read(Path path, @Nullable Path site) {
    LiveLine.show("reading " + path.getFileName());
    return Table.read(
        new DataOptions(site, layout.stated(), resize, dataset).table(path, false),
        DataLimits.standard());
  }
}
