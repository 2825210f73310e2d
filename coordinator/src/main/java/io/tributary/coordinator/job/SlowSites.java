package io.tributary.coordinator.job;

import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseModel;
import io.tributary.common.time.Durations;
import io.tributary.common.time.Timeout;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.round.Attendance;
import io.tributary.coordinator.round.Listing;
import io.tributary.coordinator.round.SiteState;
import io.tributary.coordinator.round.SiteTasks;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Tells the operator for which slow sites a job waits, or for which it has run out of time. */
@NullMarked
final class SlowSites {
  private SlowSites() {}

  /** Names the sites that still work on this model, each with an estimate of its remaining time. */
  static Listing awaited(JobContext context, ModelReference model, SiteTasks tasks) {
    JobSpec job = context.spec();
    long baseBytes = job.files().stream().mapToLong(BaseModel::bytes).sum();
    long modelBytes = model.manifest().totalBytes();
    Map<String, String> sites = new TreeMap<>();
    tasks.forEach((site, task) -> {
      SiteState state = task.state();
      if (state.isWorking()) {
        // A site accepts its task once it has the base model.
        long bytes = modelBytes + (state instanceof SiteState.Offered ? baseBytes : 0);
        sites.put(
            site.value(),
            task.lostAtMillis().isPresent()
                ? "not connected"
                : outlook(context.progress(), site, state, bytes));
      }
    });
    return Attendance.listing(sites)
        .after("waits for ")
        .then(
            ". The default deadline has passed, but a site is awaited while it makes progress. To go on without it, eject it");
  }

  private static String outlook(
      ProgressWatch progress, SiteName site, SiteState state, long downloadBytes) {
    if (state instanceof SiteState.Offered || state instanceof SiteState.Accepted) {
      // The site may have some of these bytes from an earlier task.
      long lacking = downloadBytes - progress.bytesMoved(site);
      return "fetching the model, " + left("up to", progress.millisForBytes(site, lacking));
    }
    long lacking = state.total() - state.done();
    return state.label()
        + (state.total() > 0
            ? ", " + (long) (100.0 * state.done() / state.total()) + "% done, "
            : ", ")
        + left(
            "about",
            state instanceof SiteState.Uploading
                ? progress.millisForBytes(site, lacking)
                : progress.millisForSteps(site, lacking));
  }

  private static String left(String certainty, OptionalLong millis) {
    return millis.isPresent()
        ? certainty + " " + Durations.roughly(Math.max(1, millis.getAsLong() / 1_000)) + " left"
        : "time left unknown";
  }

  /**
   * Returns the reason of a job that has run out of time.
   *
   * @param deadline that of the phase which has failed
   */
  static String outOfTime(JobContext context, String phase, Timeout deadline, SiteTasks tasks) {
    Map<String, String> late = new TreeMap<>();
    tasks.forEach((site, task) -> {
      if (!task.state().reason().isEmpty()) {
        late.put(site.value(), task.state().reason());
      }
    });
    return ("%1$s finished %2$s in time (%3$s). The work so far is kept, and `tributary job resume %4$s` tries again."
            + " To give the sites longer, raise round.%5$s or round.stall-millis by `tributary job clone %4$s%6$s --set`")
        .formatted(
            JobRow.STRANDED,
            phase,
            Attendance.listed(late),
            context.job().name(),
            deadline.key(),
            deadline == Timeout.DEADLINE && !context.spec().method().isAnalysis()
                ? " --from-head"
                : "");
  }
}
