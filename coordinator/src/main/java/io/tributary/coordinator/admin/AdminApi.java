package io.tributary.coordinator.admin;

import io.tributary.common.access.Role;
import io.tributary.common.access.Visitor;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.Checks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ShownState;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.page.PageServer.Answer;
import io.tributary.common.page.Route;
import io.tributary.common.stated.FileDigests;
import io.tributary.common.stated.Submission;
import io.tributary.common.store.Json;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.deletion.JobEraser;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.planning.PlanView;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.results.JobResult;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.results.Round;
import io.tributary.coordinator.scheduling.Jobs;
import io.tributary.coordinator.scheduling.Sites;
import io.tributary.coordinator.sites.SiteView;
import io.tributary.coordinator.store.HomeBases;
import io.tributary.coordinator.store.StoredHistories;
import io.tributary.coordinator.store.StoredPlans;
import io.tributary.coordinator.store.UploadedWeights;
import io.tributary.coordinator.views.JobHistories;
import io.tributary.coordinator.views.JobResults;
import io.tributary.coordinator.views.JobViews;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * What the person who runs the coordinator can ask it and have it do, as JSON over HTTP, and which
 * roles may. {@link StudyRules} says what a person may who is limited to studies.
 *
 * <pre>
 * GET  /v1/status              {@link JobStatus} of the running job, or else of the newest
 * GET  /v1/jobs                list of {@link JobView}
 * POST /v1/jobs                a job as YAML or JSON text → 201 and its {@link JobView}
 * GET  /v1/jobs/NAME           {@link JobDetails}
 * GET  /v1/jobs/NAME/spec      the job itself, as canonical JSON; /yaml: as the text of a file
 * GET  /v1/jobs/NAME/stated     its stated keys as YAML, and as a {@link StatedJob}
 * GET  /v1/jobs/NAME/drafts     its {@link JobDrafts}
 * GET  /v1/jobs/NAME/history   the {@link HistoryFile} of its model
 * GET  /v1/jobs/NAME/rounds/N   some records from the N-th on; none after the last
 * GET  /v1/jobs/NAME/result    {@link JobResult} of a completed analysis
 * GET  /v1/jobs/NAME/tensors    names and shapes; /weights/N: the model from byte N on, in Base64
 * GET  /v1/audit/home/page/N    an {@link Audit.Page}; with certs for home, that of the authority
 * POST /v1/jobs/NAME/pause     → 200 and its {@link JobView}; 202 when it will take a while
 * POST /v1/jobs/NAME/resume
 * POST /v1/jobs/NAME/stop
 * POST /v1/bases             a job's model.base → how much of that file is here
 * POST /v1/bases/DIGEST/bytes/N   a piece of it, from byte N on
 * POST /v1/histories         the {@link HistoryFile} of a base model
 * POST /v1/weights           a job as text → how much of its model.initial-weights is here
 * POST /v1/models            the same for a model's description and history
 * POST /v1/weights/DIGEST/bytes/N   a piece of them, in Base64
 * POST /v1/check             a job as text → each connected site's {@link SiteCheck}, by name
 * POST /v1/plan              a job as text → its {@link PlanView}
 * GET  /v1/sites               list of {@link SiteView}: who is connected or ejected
 * POST /v1/sites/NAME/eject    → 200 and its {@link SiteView}
 * POST /v1/sites/NAME/readmit
 * </pre>
 *
 * <p>An error is an object with {@code error}, a sentence, and {@code kind}, a {@link
 * UserErrorException.Kind} in lower case.
 */
final class AdminApi {
  private static final int PIECE_BYTES = 1 << 20;
  private static final long ANSWER_TIMEOUT_MILLIS = 2_000;
  private static final long CHANGE_TIMEOUT_MILLIS = 5_000;

  private final Jobs jobs;
  private final BiFunction<Submission, String, CompletableFuture<JobView>> submit;
  private final Sites sites;
  private final AdminServer.Books books;
  private final HomeBases bases;
  private final AwaitedUploads awaited;
  private final UploadedWeights uploads;
  private final Map<BaseModel, CompletableFuture<HomeBases.Upload>> settling =
      new ConcurrentHashMap<>();

  AdminApi(
      Jobs jobs,
      BiFunction<Submission, String, CompletableFuture<JobView>> submit,
      Sites sites,
      AdminServer.Books books,
      AwaitedUploads awaited) {
    this.awaited = awaited;
    this.jobs = jobs;
    this.submit = submit;
    this.sites = sites;
    this.books = books;
    this.bases = new HomeBases(books.home());
    this.uploads = new UploadedWeights(books.home());
  }

  List<Route> routes() {
    Role operator = Role.OPERATOR;
    Role[] watchers = {operator, Role.AUDITOR, Role.VIEWER};
    Role[] all = {operator, Role.AUDITOR, Role.VIEWER, Role.STEWARD};
    return List.of(
        Route.look("/v1/status", call -> seen(status(call.visitor())), watchers),
        Route.look("/v1/jobs", call -> list(call.visitor()), all),
        Route.action("/v1/jobs", call -> submit(call.visitor(), submission(call.body())), operator),
        Route.look("/v1/jobs/NAME", call -> seen(jobs.show(call.name())), watchers),
        Route.look("/v1/jobs/NAME/spec", call -> spec(call, JobKeys::of), all),
        Route.look("/v1/jobs/NAME/yaml", call -> spec(call, ConfigReader::toYaml), all),
        Route.look("/v1/jobs/NAME/drafts", call -> drafts(views().named(call.name())), operator),
        Route.look("/v1/jobs/NAME/stated", call -> spec(call, this::stated), all),
        Route.look("/v1/jobs/NAME/tensors", call -> spec(call, AdminApi::tensors), watchers),
        Route.look("/v1/jobs/NAME/rounds/N", call -> rounds(call.name(), call.number()), watchers),
        Route.look("/v1/jobs/NAME/history", call -> history(call.name()), watchers),
        Route.look("/v1/jobs/NAME/result", call -> result(call.name()), watchers),
        Route.look(
            "/v1/jobs/NAME/weights/N", call -> weights(call.name(), call.number()), operator),
        Route.action("/v1/jobs/NAME/pause", call -> change(call.name(), jobs::pause), operator),
        Route.action("/v1/jobs/NAME/resume", call -> change(call.name(), jobs::resume), operator),
        Route.action("/v1/jobs/NAME/stop", call -> change(call.name(), jobs::stop), operator),
        Route.look(
            "/v1/audit/NAME/page/N",
            call -> auditPage(call.visitor(), call.name(), call.number()),
            operator,
            Role.AUDITOR,
            Role.STEWARD),
        Route.action("/v1/bases", call -> settle(base(call.body())), operator),
        Route.action("/v1/histories", call -> keepHistory(call.body()), operator),
        Route.upload("/v1/bases/NAME/bytes/N", this::append, operator),
        Route.action("/v1/weights", call -> settleWeights(submission(call.body()).job()), operator),
        Route.action("/v1/models", call -> settleModel(call.body()), operator),
        Route.upload("/v1/weights/NAME/bytes/N", this::appendWeights, operator),
        Route.action(
            "/v1/check",
            call -> planned(sites.plan(submission(call.body()), true).thenApply(PlanView::checks)),
            operator),
        Route.action(
            "/v1/plan", call -> planned(sites.plan(submission(call.body()), false)), operator),
        Route.look("/v1/sites", call -> seen(sites.list()), watchers),
        Route.action(
            "/v1/sites/NAME/eject", call -> seen(sites.eject(new SiteName(call.name()))), operator),
        Route.action(
            "/v1/sites/NAME/readmit",
            call -> seen(sites.readmit(new SiteName(call.name()))),
            operator));
  }

  static List<JobView> seenBy(Visitor asker, List<JobView> all) {
    return all.stream().filter(job -> asker.sees(job.study())).toList();
  }

  /** Returns the status of the oldest running job that the asker sees, or else of the newest. */
  private CompletableFuture<JobStatus> status(Visitor asker) {
    if (asker.studies() == null) {
      return jobs.status();
    }
    return jobs.list()
        .thenApply(all -> seenBy(asker, all))
        .thenApply(own ->
            own.stream()
                .filter(job -> ShownState.of(job.state()) == ShownState.RUNNING)
                .min(Comparator.comparing(job -> JobViews.state(job) == ShownState.WAITING))
                .or(() -> own.stream().reduce((older, newer) -> newer))
                .orElseThrow(JobViews::noneYet))
        .thenCompose(job -> jobs.show(job.job()))
        .thenApply(JobDetails::status);
  }

  private Answer list(Visitor asker) {
    return seen(
        jobs.list()
            .thenApply(all -> seenBy(asker, all))
            .thenApply(all ->
                asker.site() == null ? all : all.stream().map(AdminApi::forSteward).toList()));
  }

  /** A reason may name other sites. */
  private static JobView forSteward(JobView job) {
    JobView shown = job;
    for (String key : List.of("reason", "model-directory", "sites", "missing-sites")) {
      shown = Kinds.with(shown, key, null);
    }
    return shown;
  }

  private Answer spec(Route.Call call, Function<JobSpec, ?> form) {
    String site = call.visitor().site();
    return seen(
        jobs.spec(call.name())
            .thenApply(job -> {
              if (site != null && AdminServer.excludes(job, site)) {
                throw UserErrorException.refused(
                    "job %s is for other sites than %s: ask an operator about it"
                        .formatted(job.name(), site));
              }
              return form.apply(job);
            }));
  }

  private static List<?> tensors(JobSpec job) {
    return job.modelConfig().layout().tensors().stream()
        .map(tensor -> Map.of("name", tensor.name(), "shape", tensor.shape()))
        .toList();
  }

  private Map<String, String> stated(JobSpec job) {
    return new StoredPlans(books.home())
        .stated(views().named(job.name()))
        .map(
            stated -> Map.of("yaml", ConfigReader.toYaml(stated.keys()), "stated", stated.toJson()))
        .orElse(Map.of());
  }

  private Answer drafts(JobRow job) {
    return Answer.of(200, new JobDrafts(books, job).of(views().of(job)));
  }

  private Answer history(String job) {
    return Answer.of(
        200, new JobHistories(books.ledger(), books.home()).fields(views().named(job)));
  }

  private Answer keepHistory(InputStream body) throws IOException {
    new StoredHistories(books.home())
        .keepOfBase(HistoryFile.parse(body.readAllBytes(), "the request"));
    return Answer.of(200, Map.of());
  }

  private Answer result(String job) {
    return Answer.of(200, JobResults.of(views().of(views().named(job))));
  }

  private static Answer planned(CompletableFuture<?> answer) {
    return done(answer, Sites.PLAN_MILLIS + ANSWER_TIMEOUT_MILLIS, 200).orElseGet(AdminApi::busy);
  }

  private JobViews views() {
    return new JobViews(books.ledger(), books.home(), JobRow::shownState);
  }

  private Answer rounds(String job, long first) {
    JobRow row = views().named(job);
    List<String> all = books.ledger().records(row.runId());
    StringJoiner some = new StringJoiner(",", "[", "]");
    for (long i = first; i < all.size() && some.length() < PIECE_BYTES; i++) {
      some.add(Json.of(new Round(row.spec(), JobViews.parsed(row, all.get((int) i))).fields()));
    }
    return new Answer(200, "application/json", some.toString(), null);
  }

  private Answer weights(String name, long offset) {
    JobView job = views().of(views().named(name));
    if (job.modelDigest() == null) {
      throw UserErrorException.failed("job " + name + " has no model yet: wait until it runs");
    }
    try (FileChannel file =
        FileChannel.open(
            new ModelDirectory(JobResults.directory(job)).weightsFile(job.modelDigest()))) {
      return Answer.of(
          200,
          Channels.newInputStream(file.position(Math.min(offset, file.size())))
              .readNBytes(PIECE_BYTES));
    } catch (IOException e) {
      throw UserErrorException.failed(
          "the model of job %s cannot be read (%s): if the job runs, ask again"
              .formatted(name, OneLine.of(e)),
          e);
    }
  }

  private Answer auditPage(Visitor asker, String name, long place) {
    Audit.Page whole = Audit.page(name.equals("certs") ? books.authority() : books.home(), place);
    Audit.Page page =
        asker.studies() == null ? whole : new StudyAudit(books.ledger(), asker).of(whole);
    return Answer.of(
        200,
        asker.site() == null
            ? page
            : new Audit.Page(
                page.lines().stream()
                    .filter(line -> line.contains(",\"site\":\"" + asker.site() + "\""))
                    .toList(),
                page.next(),
                false));
  }

  private static BaseModel base(InputStream body) throws IOException {
    return ConfigReader.readJson(
        body.readNBytes(ConfigReader.MAX_CONFIG_BYTES + 1), BaseModel.class, "the base model");
  }

  private Answer settleWeights(JobSpec job) {
    JobEraser.startingPoints(job).forEach(awaited::add);
    return Answer.of(200, uploads.settle(job));
  }

  record SentModel(ModelDescription model, String history) {
    SentModel {
      Checks.required("model", model);
      Checks.required("history", history);
    }
  }

  private Answer settleModel(InputStream body) throws IOException {
    SentModel sent = ConfigReader.readJson(body.readAllBytes(), SentModel.class, "the request");
    awaited.add(sent.model().digest());
    return Answer.of(
        200,
        uploads.settle(
            sent.model(),
            Optional.of(
                HistoryFile.parse(sent.history().getBytes(StandardCharsets.UTF_8), "the request")
                    .history())));
  }

  private Answer appendWeights(Route.Call call) throws IOException {
    return Answer.of(200, uploads.append(call.name(), call.number(), call.body().readAllBytes()));
  }

  private Answer append(Route.Call call) throws IOException {
    return Answer.of(200, bases.append(call.name(), call.number(), call.body().readAllBytes()));
  }

  /**
   * Hashing gigabytes outlasts a request: then the answer is 202, and who asks again waits for the
   * same work.
   */
  private Answer settle(BaseModel base) {
    awaited.add(base.digest());
    CompletableFuture<HomeBases.Upload> work =
        settling.computeIfAbsent(
            base, any -> CompletableFuture.supplyAsync(() -> bases.settle(base)));
    Optional<Answer> answer = done(work, CHANGE_TIMEOUT_MILLIS, 200);
    answer.ifPresent(any -> settling.remove(base, work));
    return answer.orElseGet(() -> Answer.of(202, new HomeBases.Upload(base.bytes(), false)));
  }

  static Submission submission(InputStream body) throws IOException {
    byte[] text = body.readNBytes(ConfigReader.MAX_CONFIG_BYTES + 1);
    return Submission.read(text, "the submitted job");
  }

  /** The admin token names nobody, and a steward would not know what it is. */
  private static String submitter(Visitor asker) {
    return asker.who().equals("admin token") ? "the coordinator's operator" : asker.who();
  }

  private Answer submit(Visitor asker, Submission submission) {
    JobSpec job = submission.job();
    return done(
            submit
                .apply(submission, submitter(asker))
                .whenComplete((view, refusal) -> awaited.submitted(job))
                .thenApply(view -> {
                  books
                      .audit()
                      .note(
                          asker.who(),
                          "submitted",
                          "run",
                          view.runId(),
                          "job",
                          FileDigests.of(job));
                  return view;
                }),
            Sites.PLAN_MILLIS + CHANGE_TIMEOUT_MILLIS,
            201)
        .orElseGet(() ->
            Answer.error(
                503,
                "the coordinator is too busy to say whether it has taken the job: `tributary"
                    + " job list` tells"));
  }

  private Answer change(String name, Function<String, CompletableFuture<JobView>> change) {
    return done(change.apply(name), CHANGE_TIMEOUT_MILLIS, 200)
        .or(() -> done(jobs.show(name).thenApply(JobDetails::job), ANSWER_TIMEOUT_MILLIS, 202))
        .orElseGet(AdminApi::busy);
  }

  private static Answer seen(CompletableFuture<?> answer) {
    return done(answer, ANSWER_TIMEOUT_MILLIS, 200).orElseGet(AdminApi::busy);
  }

  static Answer busy() {
    return Answer.error(503, "the coordinator is too busy or stopping: ask again");
  }

  /** Nothing when the answer does not come in time. */
  static Optional<Answer> done(CompletableFuture<?> answer, long timeoutMillis, int code) {
    try {
      return Optional.of(Answer.of(code, answer.get(timeoutMillis, TimeUnit.MILLISECONDS)));
    } catch (TimeoutException e) {
      return Optional.empty();
    } catch (ExecutionException e) {
      return Optional.of(
          e.getCause() instanceof UserErrorException user ? Answer.explaining(user) : busy());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.of(busy());
    }
  }
}
