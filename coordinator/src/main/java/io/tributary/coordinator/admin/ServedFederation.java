package io.tributary.coordinator.admin;

import io.tributary.common.config.UserErrorException;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.scheduling.Jobs;
import io.tributary.coordinator.scheduling.Sites;
import io.tributary.coordinator.sites.SiteView;
import io.tributary.coordinator.views.JobViews;
import io.tributary.coordinator.workbench.Federation;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;

/** Answers the workbench from a running coordinator. */
public record ServedFederation(Jobs jobs, Sites sites, IntSupplier wirePort) implements Federation {
  private static final int WAIT_SECONDS = 5;

  @Override
  public Federation.Job job(String name) {
    JobView view = await(jobs.show(name)).job();
    return new Federation.Job(
        await(jobs.spec(name)), JobViews.state(view), view.round(), view.modelDirectory());
  }

  @Override
  public Set<String> jobNames() {
    return await(jobs.list()).stream().map(JobView::job).collect(Collectors.toSet());
  }

  @Override
  public int connectedSites() {
    return (int) await(sites.list()).stream().filter(SiteView::connected).count();
  }

  @Override
  public SortedMap<String, SortedMap<String, List<String>>> columns() {
    return sites.catalogues().columns();
  }

  @Override
  public int port() {
    return wirePort.getAsInt();
  }

  private static <T> T await(CompletableFuture<T> answer) {
    try {
      return answer.copy().orTimeout(WAIT_SECONDS, TimeUnit.SECONDS).join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof UserErrorException explained
          ? explained
          : UserErrorException.failed("the coordinator is too busy or stopping: ask again", e);
    }
  }
}
