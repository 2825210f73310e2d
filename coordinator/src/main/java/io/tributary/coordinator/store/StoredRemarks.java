package io.tributary.coordinator.store;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Json;
import io.tributary.common.wire.TaskId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What sites have said of a job apart from their answers: {@code histories/RUN.remarks} in a home.
 */
@NullMarked
public final class StoredRemarks {
  /** Format 2 adds {@code mixesSeeds}. A file without it keeps format 1. */
  private static final int FORMAT = 2;

  private static final AtomicLong CHANGES = new AtomicLong();

  /**
   * One site's word.
   *
   * @param withdrawn the day on which its steward's withdrawal arrived, while that holds
   * @param labels of its data, which the job lacks
   * @param mixesSeeds whether its trainer drew secret numbers in spite of a seed
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Remark(
      @Nullable String withdrawn,
      List<String> labels,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean mixesSeeds) {
    public static final Remark NONE = new Remark(null, List.of(), false);

    public Remark {
      labels = List.copyOf(labels);
    }
  }

  record Stored(int format, SortedMap<String, Remark> sites) {}

  private final Path directory;

  public StoredRemarks(Path home) {
    this.directory = home.resolve(StoredHistories.DIRECTORY);
  }

  /** Counts this process's changes, so that a live page need not read the files every second. */
  public static long changes() {
    return CHANGES.get();
  }

  /** Returns a run's remarks by site. An imported history may name anything as its run. */
  public SortedMap<String, Remark> of(@Nullable String runId) {
    if (runId == null || !TaskId.isRunId(runId) || Files.notExists(file(runId))) {
      return new TreeMap<>();
    }
    try {
      Stored stored = Json.MAPPER.readValue(file(runId).toFile(), Stored.class);
      if (stored.format() < 1 || stored.format() > FORMAT || stored.sites() == null) {
        throw new IOException("it is damaged, or of a newer version");
      }
      return stored.sites();
    } catch (IOException e) {
      throw StoredHistories.failed(file(runId), e);
    }
  }

  /** Returns the labels that any site has sent, each in one spelling. */
  public List<String> labels(String runId) {
    Set<String> all = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    of(runId).values().forEach(remark -> all.addAll(remark.labels()));
    return List.copyOf(all);
  }

  public void keep(String runId, String site, Remark remark) {
    SortedMap<String, Remark> all = of(runId);
    all.put(site, remark);
    int format = all.values().stream().anyMatch(Remark::mixesSeeds) ? FORMAT : 1;
    try {
      DurableFiles.createOwnerOnlyDirectories(directory);
      DurableFiles.writeOwnerOnly(
          file(runId), Json.MAPPER.writeValueAsBytes(new Stored(format, all)));
    } catch (IOException e) {
      throw StoredHistories.failed(file(runId), e);
    }
    CHANGES.incrementAndGet();
  }

  private Path file(String runId) {
    return directory.resolve(runId + ".remarks");
  }
}
