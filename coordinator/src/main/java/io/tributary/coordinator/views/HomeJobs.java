package io.tributary.coordinator.views;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ShownState;
import io.tributary.common.stated.StatedJob;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.HomeLedger;
import io.tributary.coordinator.store.StoredPlans;
import io.tributary.coordinator.store.StoredRemarks;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * What a home says of its jobs while no coordinator runs in it. A job that one would go on with is
 * {@code suspended}.
 */
public final class HomeJobs implements JobReader {
  private final Path home;

  public HomeJobs(Path home) {
    this.home = home;
  }

  @Override
  public JobStatus status() {
    return see(views -> views.status(views.newest(), new TreeSet<>()));
  }

  @Override
  public List<JobView> jobs() {
    return see(JobViews::all);
  }

  @Override
  public JobDetails job(String name) {
    return see(views -> {
      JobRow job = views.named(name);
      return views.details(job, views.of(job), views.status(job, new TreeSet<>()));
    });
  }

  @Override
  public JobSpec spec(String name) {
    return see(views -> views.named(name).spec());
  }

  @Override
  public Optional<String> stated(String name) {
    return see(views -> new StoredPlans(home).stated(views.named(name)).map(StatedJob::toJson));
  }

  @Override
  public Map<String, Object> history(String name) {
    JobRow job = see(views -> views.named(name));
    return HomeLedger.read(home, ledger -> new JobHistories(ledger, home).fields(job));
  }

  @Override
  public List<String> sentLabels(String name) {
    return see(views -> new StoredRemarks(home).labels(views.named(name).runId()));
  }

  private <T> T see(Function<JobViews, T> question) {
    if (!Files.exists(CoordinatorHome.ledger(home))) {
      throw new UserErrorException(
          UserErrorException.Kind.FAILED,
          ("no coordinator runs in state directory %s, and none has left a ledger there: start one, or name"
                  + " another `home`")
              .formatted(home));
    }
    return HomeLedger.read(
        home,
        ledger ->
            question.apply(
                new JobViews(
                    ledger,
                    home.toAbsolutePath().normalize(),
                    job ->
                        job.state() == JobState.RUNNING
                            ? ShownState.SUSPENDED
                            : job.shownState())));
  }
}
