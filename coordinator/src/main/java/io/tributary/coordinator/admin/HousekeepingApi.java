package io.tributary.coordinator.admin;

import io.tributary.common.access.Role;
import io.tributary.common.page.PageServer.Answer;
import io.tributary.common.page.Route;
import io.tributary.coordinator.deletion.JobDeletion;
import io.tributary.coordinator.deletion.JobEraser;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.scheduling.ServedJobs;
import io.tributary.coordinator.views.JobViews;
import io.tributary.coordinator.views.ModelSource;
import io.tributary.coordinator.views.StoredModel;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * The routes of {@code job fetch} and {@code job delete}, all for operators.
 *
 * <pre>
 * POST /v1/jobs/NAME/fetch     → the files of its model, each a {@link ModelSource.Part}
 * POST /v1/jobs/NAME/files/N   a file's name → a piece of it from byte N on, in Base64
 * POST /v1/jobs/NAME/delete    → a {@link JobDeletion}
 * </pre>
 */
@NullMarked
final class HousekeepingApi {
  private static final long DELETE_TIMEOUT_MILLIS = 8_000;

  private final ServedJobs jobs;
  private final JobViews views;
  private final JobEraser eraser;
  private final AwaitedUploads awaited;
  private final Consumer<String> releaseExports;

  HousekeepingApi(
      ServedJobs jobs,
      AdminServer.Books books,
      AwaitedUploads awaited,
      Consumer<String> releaseExports) {
    this.jobs = jobs;
    this.views = new JobViews(books.ledger(), books.home(), JobRow::shownState);
    this.eraser = new JobEraser(books.home(), books.ledger(), books.audit());
    this.awaited = awaited;
    this.releaseExports = releaseExports;
  }

  List<Route> routes() {
    return List.of(
        Route.action(
            "/v1/jobs/NAME/fetch", call -> Answer.of(200, model(call).parts()), Role.OPERATOR),
        Route.query("/v1/jobs/NAME/files/N", this::piece, Role.OPERATOR),
        Route.action("/v1/jobs/NAME/delete", this::delete, Role.OPERATOR));
  }

  private ModelSource model(Route.Call call) {
    return new StoredModel(views.of(views.named(call.name())));
  }

  private Answer piece(Route.Call call) throws IOException {
    String file = new String(call.body().readAllBytes(), StandardCharsets.UTF_8);
    return Answer.of(200, model(call).piece(file, call.number()));
  }

  private Answer delete(Route.Call call) {
    JobRow job = views.named(call.name());
    JobEraser.requireEnded(job);
    releaseExports.accept(job.name());
    CompletableFuture<JobDeletion> deletion =
        jobs.retire(
                job.name(),
                ended ->
                    eraser.remove(
                        ended,
                        call.visitor().who(),
                        awaited.digests(),
                        other -> call.visitor().sees(other.spec().study())))
            .thenApplyAsync(done -> {
              eraser.erase(job);
              return done;
            });
    return AdminApi.done(deletion, DELETE_TIMEOUT_MILLIS, 200)
        .orElseGet(() ->
            Answer.error(
                503, "the deletion takes a while, and goes on: `tributary job list` shows it"));
  }
}
