package io.tributary.client.analysis;

import io.tributary.client.home.Outbox;
import io.tributary.client.home.SiteHome;
import io.tributary.common.analysis.StateCodec;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.receipts.LogFile;
import io.tributary.common.receipts.StatementBodies;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.TaskId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/**
 * The sites of each masked total that this site has helped to open, in {@code totals/} of its home.
 * Totals that can be subtracted from each other share a file.
 */
@NullMarked
record OpenedTotals(Path home) {
  /** The file of all exact sums and counts, which no model's training has changed. */
  static final String SUMS = "sums";

  private static final int MAX_BYTES = 64 << 20;
  private static final StateCodec<Totals> CODEC = StateCodec.json(Totals.class);

  /** The sites are sorted. There are none for a total that was opened before they were kept. */
  record Total(String run, List<String> sites) {
    /** Returns the sites that are in only one of the two. */
    Set<String> apartFrom(Total other) {
      Set<String> apart = new HashSet<>(sites);
      for (String site : other.sites) {
        if (!apart.remove(site)) {
          apart.add(site);
        }
      }
      return apart;
    }
  }

  record Totals(List<Total> all) {}

  /** Names the file of the updates or scores that start from one model. */
  static String from(TaskId.Kind kind, int round, Digest model) {
    return "%s-%s-%s".formatted(kind.name(), round, model.hex());
  }

  List<Total> read(String name) throws IOException {
    Path file = home.resolve("totals").resolve(name);
    try {
      return Files.notExists(file)
          ? List.of()
          : CODEC.decode(Outbox.unsealed(BoundedFile.read(file, MAX_BYTES))).all();
    } catch (Outbox.DamagedException e) {
      throw new IOException(file + " is damaged: restore it", e);
    }
  }

  void add(String name, Total total) throws IOException {
    List<Total> all = new ArrayList<>(read(name));
    all.add(total);
    DurableFiles.createOwnerOnlyDirectories(home.resolve("totals"));
    DurableFiles.writeOwnerOnly(
        home.resolve("totals").resolve(name), Outbox.sealed(CODEC.encode(new Totals(all))));
  }

  /** Takes the first total of each other run from its log, if no totals have been kept yet. */
  void recallEarlierThan(String run, ReleaseFiles files) throws IOException {
    if (Files.exists(home.resolve("totals"))) {
      return;
    }
    for (Path log : SiteHome.newestFirst(SiteHome.at(home).log(), "*" + LogFile.SUFFIX)) {
      String earlier = String.valueOf(log.getFileName()).replace(LogFile.SUFFIX, "");
      List<LogEntry> first = new ArrayList<>();
      try {
        LogFile.read(
            log,
            statement -> {
              LogEntry entry = StatementBodies.entry(statement.getBody());
              if (entry.sequence() == 1 && entry.opened().isPresent() && !earlier.equals(run)) {
                first.add(entry);
              }
            });
      } catch (StatementException e) {
        LoggerFactory.getLogger(OpenedTotals.class).warn("run={} {}", earlier, e.getMessage());
      }
      for (LogEntry entry : first) {
        add(
            files.of(earlier).isEmpty() ? from(TaskId.Kind.TRAIN, 1, entry.baseDigest()) : SUMS,
            new Total(earlier, List.of()));
      }
    }
  }
}
