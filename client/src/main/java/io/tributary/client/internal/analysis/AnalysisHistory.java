package io.tributary.client.internal.analysis;

import io.tributary.client.internal.home.Outbox;
import io.tributary.client.internal.home.SiteHome;
import io.tributary.client.internal.terms.RecentKeys;
import io.tributary.client.internal.terms.TaskOrder;
import io.tributary.client.refusals.Outlook;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.analysis.StateCodec;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link UsedRows} of every analysis that a site has answered, in {@code used-rows/RUN} of its
 * home. A new analysis is compared with all of them before its first sum leaves.
 */
public final class AnalysisHistory {
  /** That of a simulated site, which remembers nothing. */
  public static final AnalysisHistory NONE = new AnalysisHistory(null, Audit.NONE);

  /** Begins the caveat that a steward reads. */
  public static final String WARNING = "WARNING about this job: ";

  /** The name of the audit's line and of the event. */
  private static final String SIMILAR_ROWS = "similar-rows";

  /** It names neither a count nor a column, because the coordinator hears it. */
  private static final String REFUSAL =
      "this site's policy.refuse-similar-rows forbids rows or curves that differ by only a few from those of an earlier analysis: ask the site, whose log names it. Only jobs that share analysis.complete from the first one on avoid this";

  private static final int MAX_BYTES = 4 << 20;
  private static final Logger LOG = LoggerFactory.getLogger(AnalysisHistory.class);

  private final @Nullable Path directory;

  private final Audit audit;
  private final Set<String> told = RecentKeys.set(); // runs

  /** The home is null in a simulation. */
  public AnalysisHistory(@Nullable Path home, Audit audit) {
    this.directory = home == null ? null : home.resolve("used-rows");

    this.audit = audit;
  }

  /**
   * Says which answered analysis, the newest first, would expose a few patients together with this
   * one.
   */
  public Optional<String> warning(SiteAnalysis<?> analysis) {
    if (directory == null || Files.notExists(directory)) {
      return Optional.empty();
    }
    UsedRows rows = analysis.usedRows();
    try {
      for (Path file : SiteHome.newestFirst(directory, "*")) {
        Optional<String> difference =
            file.toString().endsWith(DurableFiles.TEMPORARY_SUFFIX)
                ? Optional.empty()
                : rows.smallDifference(read(file), analysis.policy().leastCell());
        if (difference.isPresent()) {
          return Optional.of(
              "%s of the analysis %s, which this site has answered. The two results together can expose those patients"
                  .formatted(difference.get(), file.getFileName()));
        }
      }
      return Optional.empty();
    } catch (IOException e) {
      throw new TaskRefusedException(
          "used-rows/ in this site's home cannot be read: check its permissions", e);
    }
  }

  private static UsedRows read(Path file) throws IOException {
    try {
      return StateCodec.json(UsedRows.class)
          .decode(Outbox.unsealed(BoundedFile.read(file, MAX_BYTES)));
    } catch (Outbox.DamagedException e) {
      throw new TaskRefusedException(
          "used-rows/" + file.getFileName() + " in this site's home is damaged: restore it", e);
    }
  }

  private static boolean refuses(SiteAnalysis<?> analysis) {
    return Boolean.TRUE.equals(analysis.policy().refuseSimilarRows());
  }

  /** Why the policy refuses an analysis after those that were answered, if it does. */
  public Optional<String> refusal(SiteAnalysis<?> analysis) {
    return refuses(analysis) ? warning(analysis).map(any -> REFUSAL) : Optional.empty();
  }

  /** The same for a run, whose refusal the site's people are told of. */
  synchronized Optional<String> declining(String run, SiteAnalysis<?> analysis) {
    Optional<String> warning = refuses(analysis) ? warning(analysis) : Optional.empty();
    warning.ifPresent(found -> tell(run, analysis, found));
    return warning.map(any -> REFUSAL);
  }

  /** Whether this site has begun to answer a run. */
  public boolean has(String run) {
    return directory != null && Files.exists(directory.resolve(run));
  }

  /** Compares a task's rows, tells of a finding, and in round 1 remembers them. */
  synchronized void admit(TaskOrder order, SiteAnalysis<?> analysis) throws IOException {
    String run = order.id().runId();
    if (directory == null || has(run)) {
      return;
    }
    Optional<String> warning = warning(analysis);
    warning.ifPresent(found -> tell(run, analysis, found));
    if (warning.isPresent() && refuses(analysis)) {
      throw new TaskRefusedException(REFUSAL, Outlook.LASTING.cause(null));
    }
    if (order.id().round() > 0) {
      DurableFiles.createOwnerOnlyDirectories(directory);
      SiteHome.requireRoom(directory, "sketches", "*");
      DurableFiles.syncDirectory(directory.getParent());
      DurableFiles.writeOwnerOnly(
          directory.resolve(run),
          Outbox.sealed(StateCodec.json(UsedRows.class).encode(analysis.usedRows())));
    }
  }

  private void tell(String run, SiteAnalysis<?> analysis, String warning) {
    if (!told.add(run)) {
      return;
    }
    String job = analysis.job().name();
    String message =
        "Job %s is %s: %s"
            .formatted(
                job,
                refuses(analysis)
                    ? "refused"
                    : "taken, since policy.refuse-similar-rows is not set",
                warning);
    LOG.warn("{}", message);
    audit.require(
        "site", SIMILAR_ROWS, "name", job, "refused", refuses(analysis), "reason", warning);
    audit.event(SIMILAR_ROWS, job, message);
  }
}
