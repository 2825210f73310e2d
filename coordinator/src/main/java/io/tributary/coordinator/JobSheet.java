package io.tributary.coordinator;

import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.coordinator.page.JobReport;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.round.Attendance;
import io.tributary.coordinator.store.HomeLedger;
import io.tributary.coordinator.views.JobViews;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;

/** Writes a job's report. */
public final class JobSheet {
  private JobSheet() {}

  /**
   * Writes a job's report as {@link Sheet#write} does, and events for TensorBoard in a directory
   * beside it. A coordinator may run meanwhile.
   *
   * @param root the file of the federation's root
   * @param about what the caller has to add, such as versions
   */
  public static List<Path> report(
      Path home, Path root, String name, Map<String, Cell> about, Path html, boolean replace) {
    X509Certificate trusted = TlsMaterial.loadRoot(root);
    return HomeLedger.read(
        home,
        ledger ->
            new JobReport(home, ledger, name, trusted, stored -> live(home, stored))
                .write(about, html, replace));
  }

  private static JobView live(Path home, JobView stored) {
    try {
      JobView live = AdminClient.orHome(home).job(stored.job()).job();
      // If the job has ended meanwhile, the rounds that were read are not all of them.
      return JobViews.state(live).isEnded()
          ? stored
          : Kinds.with(live, "sites-in-reason", Attendance.namedIn(live.reason()));
    } catch (UserErrorException noAnswer) {
      return stored; // a report needs only the ledger
    }
  }
}
