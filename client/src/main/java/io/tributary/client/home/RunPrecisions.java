package io.tributary.client.home;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.receipts.LogFile;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.wire.TaskId;
import io.tributary.training.engine.Precision;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the precision in which a site began each run, so that a repeated task gives the same update
 * after an upgrade, or after a change of the site's file.
 *
 * <p>The home's file {@code precision} is written at a start that changes the precision. It has a
 * line {@code RUN VALUE} for each run from before a change, and {@code * VALUE} for all others.
 * Programs from before int8 wrote none.
 */
public final class RunPrecisions {
  private static final Logger LOG = LoggerFactory.getLogger(RunPrecisions.class);
  private static final String OTHER_RUNS = "*";

  private final Map<String, Precision> byRun;
  private final Precision stated;
  private final Set<String> logged = new HashSet<>();

  private RunPrecisions(Map<String, Precision> byRun, Precision stated) {
    this.byRun = byRun;
    this.stated = stated;
  }

  /** Must be called before the site connects, or a new run could be taken for an earlier one. */
  public static RunPrecisions open(SiteHome home, Precision stated) {
    Path file = home.precisions();
    try {
      boolean first = Files.notExists(file);
      Map<String, Precision> byRun = first ? new TreeMap<>() : read(file);
      if (first && (stated == Precision.FLOAT32 || stated == Precision.BFLOAT16)) {
        byRun.put(OTHER_RUNS, stated); // older programs followed these too
      }
      Precision before = byRun.getOrDefault(OTHER_RUNS, Precision.AUTO_WITHOUT_INT8);
      boolean changed = before != stated;
      if (changed) {
        knownRuns(home).forEach(run -> byRun.putIfAbsent(run, before));
        byRun.put(OTHER_RUNS, stated);
      }
      if (first || changed) {
        StringBuilder lines = new StringBuilder();
        byRun.forEach((run, precision) -> lines.append(run + " " + precision + "\n"));
        DurableFiles.writeOwnerOnly(file, lines.toString().getBytes(StandardCharsets.UTF_8));
      }
      return new RunPrecisions(byRun, stated);
    } catch (IOException | IllegalArgumentException e) {
      throw UserErrorException.failed(
          "%s cannot be used (%s): check the disk and its permissions. If it is damaged, delete it; a job that has begun may then change its precision"
              .formatted(file, e),
          e);
    }
  }

  private static Map<String, Precision> read(Path file) throws IOException {
    Map<String, Precision> byRun = new TreeMap<>();
    for (String line : Files.readAllLines(file)) {
      String[] words = line.split(" ", -1);
      if (words.length != 2) {
        throw new IllegalArgumentException("a line must have a run and a precision");
      }
      byRun.put(words[0], Precision.valueOf(words[1].toUpperCase(Locale.ROOT)));
    }
    return byRun;
  }

  private static Set<String> knownRuns(SiteHome home) throws IOException {
    Set<String> runs = new TreeSet<>();
    for (Path receipts : SiteHome.newestFirst(home.receipts(), "*")) {
      runs.add(receipts.getFileName().toString());
    }
    for (Path log : SiteHome.newestFirst(home.log(), "*" + LogFile.SUFFIX)) {
      String name = log.getFileName().toString();
      runs.add(name.substring(0, name.length() - LogFile.SUFFIX.length()));
    }
    runs.removeIf(name -> !TaskId.isRunId(name));
    return runs;
  }

  /** Returns the precision of a run's tasks, and logs once if new runs get another. */
  public Precision of(String run) {
    Precision kept = byRun.getOrDefault(run, stated);
    if (kept != stated && logged.add(run)) {
      LOG.info(
          "job={} keeps the precision that it began with, {}: training.precision {} holds for new jobs",
          run,
          kept.toString().replace('_', ' '),
          stated);
    }
    return kept;
  }
}
