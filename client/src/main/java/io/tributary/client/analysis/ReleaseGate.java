package io.tributary.client.analysis;

import io.tributary.client.config.SitePolicy;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.terms.RecentKeys;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.data.CommonValues;
import io.tributary.common.audit.Audit;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.SiteValues;
import io.tributary.common.program.Stage;
import io.tributary.common.program.Trait;
import io.tributary.common.wire.SiteCheck;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Every exact release of a table passes here before its first sum leaves. Two releases that differ
 * by a few persons show them by subtraction, so the gate compares each with all earlier ones, of
 * any kind. It then warns, or refuses under {@code policy.refuse-similar-rows}.
 */
@NullMarked
public final class ReleaseGate {
  /** That of a simulated site, which remembers nothing. */
  public static final ReleaseGate NONE = new ReleaseGate(null);

  /** The name of the audit's line and of the event. */
  private static final String SIMILAR_ROWS = "similar-rows";

  private static final Logger LOG = LoggerFactory.getLogger(ReleaseGate.class);

  private final @Nullable ReleaseFiles files;
  private final Audit audit;
  private final Function<JobSpec, Optional<SiteData>> newest;
  private final Function<JobSpec, Optional<SiteData>> planned;
  private final Set<String> told = RecentKeys.set();

  /** Each run's last reading that has passed, so that its next task need not sketch it again. */
  private final Map<String, WeakReference<Object>> passed = RecentKeys.map();

  /** Creates a gate without an audit, for a caller that brings each release. */
  public ReleaseGate(@Nullable Path home) {
    this(home, Audit.NONE, job -> Optional.empty(), job -> Optional.empty());
  }

  /**
   * Creates the gate of a running site.
   *
   * @param home null in a simulation
   * @param newest the data that a new job would read
   * @param planned the data that the task at hand reads
   */
  public ReleaseGate(
      @Nullable Path home,
      Audit audit,
      Function<JobSpec, Optional<SiteData>> newest,
      Function<JobSpec, Optional<SiteData>> planned) {
    this.files = home == null ? null : new ReleaseFiles(home.resolve("used-rows"));
    this.audit = audit;
    this.newest = newest;
    this.planned = planned;
  }

  /** Tells a steward which earlier release would expose a few persons together with this one. */
  public Optional<String> warning(ExactRelease release) {
    return similar(release).map(found -> found + ".");
  }

  /** Says why the policy refuses a release after the earlier ones, if it does. */
  public Optional<String> refusal(ExactRelease release) {
    return release.refusesSimilarRows()
        ? similar(release).map(any -> reason(release))
        : Optional.empty();
  }

  /** Returns the values that a job lacks, as far as the policy lets their names leave. */
  public Map<String, List<String>> commonValues(JobSpec job, SitePolicy policy, SiteTable data) {
    Map<String, List<String>> values =
        new TreeMap<>(
            CommonValues.of(job, data, Math.max(SiteCheck.LEAST_COUNT, policy.leastCell())));
    String label = SiteValues.label(job);
    if (Boolean.FALSE.equals(policy.sendLabels())) {
      values.remove(label);
    }
    if (values.isEmpty()
        || refusal(
                ExactRelease.ofStatistics(
                    job,
                    policy,
                    data.table(),
                    Stream.concat(values.keySet().stream(), Stream.of(label)).distinct().toList()))
            .isPresent()) {
      return Map.of();
    }
    audit.note(
        "site", "named-values", "name", job.name(), "columns", String.join(", ", values.keySet()));
    return Collections.unmodifiableMap(values);
  }

  /** Whether this site has begun to answer this run of an analysis. */
  public boolean hasAnalysis(String run) {
    return files != null && files.hasAnalysis(run);
  }

  /** Refuses as a task would, and remembers nothing. The run is null for {@code job check}. */
  public void check(@Nullable String run, ExactRelease release) {
    if (files != null
        && release.refusesSimilarRows()
        && (run == null || !files.hasBegun(run, release.rows()))) {
      compare(run, release);
    }
  }

  /** Checks a job that a trainer has accepted, if it solves a table's model. */
  public SiteCheck checkSolving(
      @Nullable String run, JobSpec job, SitePolicy policy, SiteCheck found) {
    if (files != null && found.refusal() == null) {
      ExactRelease.ofSolving(job, policy, newest).ifPresent(release -> check(run, release));
    }
    return found;
  }

  public Optional<SiteData> plannedData(JobSpec job) {
    return planned.apply(job);
  }

  /** Admits a task, if its job solves a table's model. */
  public void admitSolving(TaskOrder order, SitePolicy policy) {
    if (files != null) {
      JobSpec job = order.terms().job();
      // No row of a solve with pooled cells leaves before the roll call has found its sites.
      long sites =
          order.stage().kind() == Stage.Kind.ROLL_CALL
              ? UsedRows.UNKNOWN_SITES
              : order.stage().pool().seed();
      boolean pooled = Trait.POOLED_CELLS.holdsFor(job);
      boolean leaves = pooled ? sites != UsedRows.UNKNOWN_SITES : order.id().round() > 0;
      ExactRelease.ofSolving(job, policy, planned, pooled ? sites : null)
          .ifPresent(release -> admit(order.id().runId(), sites, release, leaves));
    }
  }

  /**
   * Compares a task's rows, and tells of a finding.
   *
   * @param leaves whether its sums leave now, so that the rows must be on disk first
   */
  public void admit(String run, ExactRelease release, boolean leaves) {
    admit(run, UsedRows.UNKNOWN_SITES, release, leaves);
  }

  private synchronized void admit(String run, long sites, ExactRelease release, boolean leaves) {
    WeakReference<Object> last = passed.get(run + "+" + sites);
    if (files == null || (last != null && last.refersTo(release.reading))) {
      return;
    }
    if (!files.has(run, release.rows())) {
      compare(run, release);
      if (!leaves) {
        return;
      }
      try {
        files.keep(run, release.rows());
      } catch (IOException e) {
        LOG.error("run={} cannot remember its rows: {}", run, e.toString());
        throw new TaskRefusedException(
            "this site cannot write used-rows/ in its home: its log says why",
            Outlook.PASSING.cause(e));
      }
    }
    passed.put(run + "+" + sites, new WeakReference<>(release.reading));
  }

  private Optional<String> similar(ExactRelease release) {
    return files == null
        ? Optional.empty()
        : files.similar(release.rows(), release.policy.leastCell());
  }

  private void compare(@Nullable String run, ExactRelease release) {
    Optional<String> found = similar(release);
    if (found.isEmpty()) {
      return;
    }
    if (run == null) {
      LOG.info("job={} {}", release.job.name(), found.get());
    } else {
      tell(run, release, found.get());
    }
    if (release.refusesSimilarRows()) {
      throw new TaskRefusedException(reason(release), Outlook.LASTING.cause(null));
    }
  }

  /** It names neither a count nor a column, because the coordinator hears it. */
  private static String reason(ExactRelease release) {
    return "this site's policy.refuse-similar-rows forbids rows, sites or curves that differ by only a few from those of an earlier job: ask the site, whose log names it. "
        + (release.job.method().isAnalysis()
            ? "Only jobs that share analysis.complete from the first one on avoid this"
            : "Wait for all sites or for many more rows, or train with differential privacy");
  }

  private synchronized void tell(String run, ExactRelease release, String warning) {
    if (!told.add(run + warning)) {
      return;
    }
    String job = release.job.name();
    boolean refused = release.refusesSimilarRows();
    String message =
        "Job %s is %s: %s"
            .formatted(
                job,
                refused ? "refused" : "taken, since policy.refuse-similar-rows is not set",
                warning);
    LOG.warn("{}", message);
    audit.require("site", SIMILAR_ROWS, "name", job, "refused", refused, "reason", warning);
    audit.event(SIMILAR_ROWS, job, message);
  }
}
