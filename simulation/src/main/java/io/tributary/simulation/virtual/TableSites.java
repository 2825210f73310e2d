package io.tributary.simulation.virtual;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.site.SiteData;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.Sha256;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * Sites whose files make no table together, because their formats or their columns differ. Each is
 * read by itself, as at a real site, so they can only be dealt {@code by-file}.
 */
@NullMarked
public record TableSites(SortedMap<String, TableRows> parts) implements SimulatedRecords {
  @Override
  public SiteData all() {
    throw new IllegalStateException("the sites' files make no table together");
  }

  @Override
  public SortedMap<String, List<Integer>> naturalSites(JobSpec job) {
    return SimulatedRecords.numbered(parts, part -> part.table().rows());
  }

  /** Checks the cells of each file, because a site's refusal would name none. */
  @Override
  public TableSites forRun(JobSpec job, Partition partition, Path out, Consumer<String> warnings) {
    for (TableRows part : parts.values()) {
      if (job.method().isAnalysis()) {
        AnalysisTableCheck.require(job, part.table(), part.all().rows().toArray(), warnings);
      } else {
        part.checkBeforePlan(job);
      }
    }
    return this;
  }

  @Override
  public SortedMap<SiteName, Site> deal(JobSpec job, Partition partition, int sites, int threads) {
    SortedMap<SiteName, Site> dealt = new TreeMap<>();
    named(parts, sites)
        .forEach((name, own) -> dealt.put(name, Site.keeping(own.table().rows(), own.all())));
    return dealt;
  }

  @Override
  public Deal.Counts count(JobSpec job, Partition partition, int sites) {
    throw UserErrorException.usage(
        "the sites' files differ in their formats or columns, so their classes cannot be counted together: give all files the same, or run the simulation");
  }

  @Override
  public List<DataProblem> warnings(SimulationOptions options) {
    List<DataProblem> problems = new ArrayList<>(TableRows.checkAfterPlan(options, false));
    if (!options.job().method().isAnalysis()) {
      problems.addAll(SimulatedRecords.super.warnings(options));
    }
    return problems;
  }

  @Override
  public Optional<String> overlap(JobSpec job, SiteData test) {
    return overlap(part -> part.overlap(job, test));
  }

  /** Says what a test set shares with the first site that has some of it. */
  public Optional<String> overlap(Function<TableRows, Optional<String>> withPart) {
    return parts.entrySet().stream()
        .flatMap(part ->
            withPart
                .apply(part.getValue())
                .map(found -> found + ", counting only " + OneLine.of(part.getKey()))
                .stream())
        .findFirst();
  }

  @Override
  public Optional<String> objectionToCluster() {
    return Optional.of(
        "a cluster reads all files as one table: give them the same format and columns");
  }

  @Override
  public String unit() {
    return "rows";
  }

  @Override
  public String digest() throws IOException {
    StringBuilder all = new StringBuilder();
    for (TableRows part : parts.values()) {
      all.append(part.digest());
    }
    return Sha256.hex(all.toString().getBytes(StandardCharsets.UTF_8));
  }
}
