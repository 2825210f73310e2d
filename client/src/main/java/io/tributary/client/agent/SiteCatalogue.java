package io.tributary.client.agent;

import io.tributary.client.config.DatasetNames;
import io.tributary.client.config.SiteDatasets;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.files.FileChanges;
import io.tributary.client.data.tables.ListedColumns;
import io.tributary.common.config.OneLine;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.wire.v1.Catalogue;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.JobRemark;
import io.tributary.common.wire.v1.SiteLimits;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells a coordinator that has asked which data sets and columns this site lists, with its limits
 * and its remarks on jobs, and again when they change. Confined to the agent's thread; tables are
 * read on another.
 */
final class SiteCatalogue {
  private static final Logger LOG = LoggerFactory.getLogger(SiteCatalogue.class);

  /** Of all columns' names, so that the message fits into one frame. */
  private static final int MAX_BYTES = 128 << 10;

  private static final int FRAMING_BYTES = 4;

  private final Map<String, SiteDatasets.Entry> listed;
  private final List<FileChanges> files;
  private final Executor agentThread;
  private @Nullable Catalogue known;
  private @Nullable Consumer<Envelope> asker;
  private boolean reading;
  private final Supplier<List<JobRemark>> remarks;
  private final Supplier<SiteLimits> limits;
  private List<JobRemark> told = List.of();

  public SiteCatalogue(
      SiteDatasets datasets,
      Supplier<SiteLimits> limits,
      Supplier<List<JobRemark>> remarks,
      Executor agentThread,
      Clock clock) {
    this.limits = limits;
    this.remarks = remarks;
    this.listed = datasets.listed();
    this.agentThread = agentThread;
    this.files =
        listed.values().stream()
            .flatMap(entry -> Stream.ofNullable(entry.source()))
            .map(source -> new FileChanges(source, clock))
            .toList();
    this.known = files.isEmpty() ? read() : null;
  }

  /** A connection has opened, on which nobody has asked yet. */
  public void connected() {
    asker = null;
  }

  public void asked(Consumer<Envelope> send) {
    asker = send;
    tell();
    lookAgain();
  }

  public void lookAgain() {
    if (asker != null && !remarks.get().equals(told)) {
      tell();
    }
    if (asker != null
        && !reading
        && (known == null || files.stream().anyMatch(FileChanges::changed))) {
      reading = true;
      Daemons.named("site-catalogue")
          .newThread(() -> {
            Catalogue now = read();
            agentThread.execute(() -> found(now));
          })
          .start();
    }
  }

  private void found(Catalogue now) {
    reading = false;
    if (!now.equals(known)) {
      known = now;
      tell();
    }
  }

  private void tell() {
    if (asker != null) {
      told = remarks.get();
      // Plans wait for the limits, and reading a table may take long.
      Catalogue.Builder listing =
          known == null ? Catalogue.newBuilder().setReading(true) : known.toBuilder();
      asker.accept(
          Envelope.newBuilder()
              .setCatalogue(listing.addAllRemarks(told).setLimits(limits.get()))
              .build());
    }
  }

  private Catalogue read() {
    Catalogue.Builder all = Catalogue.newBuilder();
    listed.forEach((name, entry) ->
        all.addDatasetsBuilder().setName(name).addAllColumns(columns(name, entry)));
    return all.build();
  }

  private List<String> columns(String name, SiteDatasets.Entry entry) {
    DataSource source = entry.source();
    try {
      List<String> columns = source == null ? List.of() : ListedColumns.of(source);
      if (entry.policy().columns() != null) {
        columns =
            entry.policy().columns().stream()
                .filter(Vocabulary.ofNames(columns)::contains)
                .toList();
      }
      if (columns.stream()
              .mapToLong(column -> column.getBytes(StandardCharsets.UTF_8).length + FRAMING_BYTES)
              .sum()
          <= MAX_BYTES / listed.size()) {
        return columns;
      }
      LOG.warn(
          "the {} columns of {} are too many to be listed: choose some by policy.columns",
          columns.size(),
          DatasetNames.keyOf(name));
    } catch (RuntimeException e) {
      LOG.warn("the columns of {} are not listed: {}", DatasetNames.keyOf(name), OneLine.of(e));
    }
    return List.of();
  }
}
