package io.tributary.coordinator;

import io.tributary.common.audit.Audit;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.TaskJobs;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.page.Metrics;
import io.tributary.common.page.PageServer;
import io.tributary.common.page.PageServer.Answer;
import io.tributary.common.page.Sheet;
import io.tributary.common.store.Json;
import io.tributary.common.store.Sha256;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.AdminHttp;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.NewestMap;
import io.tributary.coordinator.store.HomeBases;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the person who runs the coordinator can ask it and have it do: JSON over HTTP, by token on
 * loopback, behind a {@link PageServer} that also gets its page and metrics here, and by
 * certificate on the sites' port.
 *
 * <pre>
 * GET  /v1/status              {@link JobStatus} of the running job, or else of the newest
 * GET  /v1/rounds              its history alone
 * GET  /v1/jobs                list of {@link JobView}
 * POST /v1/jobs                a job as YAML or JSON text → 201 and its {@link JobView}
 * GET  /v1/jobs/NAME           {@link JobDetails}
 * GET  /v1/jobs/NAME/spec      the job itself, as canonical JSON; /yaml: as the text of a file
 * GET  /v1/jobs/NAME/rounds/N   some records from the N-th on; none after the last
 * GET  /v1/jobs/NAME/result    {@link JobResult} of a completed analysis
 * GET  /v1/jobs/NAME/tensors    names and shapes; /weights/N: the model from byte N on, in Base64
 * GET  /v1/audit/home/page/N    an {@link Audit.Page}; with certs for home, that of the authority
 * POST /v1/jobs/NAME/pause     → 200 and its {@link JobView}; 202 when it will take a while
 * POST /v1/jobs/NAME/resume
 * POST /v1/jobs/NAME/stop
 * POST /v1/bases             a job's model.base → how much of that file is here
 * POST /v1/bases/DIGEST/bytes/N   a piece of it, from byte N on
 * POST /v1/check             a job as text → each connected site's {@link SiteCheck}, by name
 * GET  /v1/sites               list of {@link SiteView}: who is connected or ejected
 * POST /v1/sites/NAME/eject    → 200 and its {@link SiteView}
 * POST /v1/sites/NAME/readmit
 * </pre>
 *
 * <p>An error is an object with {@code error}, a sentence, and {@code kind}, a {@link
 * UserErrorException.Kind} in lower case.
 */
final class AdminServer implements PageServer.Subject, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AdminServer.class);
  private static final int PIECE_BYTES = 1 << 20;
  private static final int REMOTE_THREADS = 4;
  private static final int MAX_WAITING = 16;

  /** What each role may ask, as method and path. */
  private static final Map<String, Pattern> RIGHTS =
      Map.of(
          "operator", Pattern.compile(".*"),
          "auditor",
              Pattern.compile(
                  "GET /v1/(status|rounds|sites|jobs(/NAME(/(spec|yaml|result|tensors|rounds/N))?)?|audit/NAME/page/N)"),
          "viewer",
              Pattern.compile(
                  "GET /v1/(status|rounds|sites|jobs(/NAME(/(spec|yaml|result|tensors|rounds/N))?)?)"),
          "steward", Pattern.compile("GET /v1/(jobs(/NAME/(spec|yaml))?|audit/NAME/page/N)"));

  /** What the coordinator has written down, and where. */
  record Books(
      Audit audit,
      Ledger ledger,
      Path home,
      Path authority,
      Predicate<PeerIdentity.Person> isRevoked) {}

  /** Who asks; a steward has a site. */
  private record Asker(String who, String role, String site, String address) {}

  private static final long ANSWER_TIMEOUT_MILLIS = 2_000;
  private static final long CHANGE_TIMEOUT_MILLIS = 5_000;

  /** Jobs whose sheets are remembered. */
  private static final int MAX_SHEETS = 4;

  private final Jobs jobs;
  private final Books books;
  private final HomeBases bases;
  private final Map<BaseModel, CompletableFuture<HomeBases.Upload>> settling =
      new ConcurrentHashMap<>();
  private final ExecutorService remote =
      new ThreadPoolExecutor(
          REMOTE_THREADS,
          REMOTE_THREADS,
          0,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(MAX_WAITING));
  private final Sites sites;
  private final Function<String, JobSheet> newSheet;
  private final BooleanSupplier ready;
  private final Map<String, JobSheet> sheets = new NewestMap<>(MAX_SHEETS);
  private final Map<JobView, JobStatus> resting =
      Collections.synchronizedMap(new NewestMap<>(MAX_SHEETS));

  AdminServer(
      Jobs jobs,
      Sites sites,
      Function<String, JobSheet> newSheet,
      BooleanSupplier ready,
      Books books) {
    this.books = books;
    this.bases = new HomeBases(books.home());
    this.jobs = jobs;
    this.sites = sites;
    this.newSheet = newSheet;
    this.ready = ready;
  }

  @Override
  public boolean isReady() {
    return ready.getAsBoolean() && PageServer.soon(sites.lastWords()) != null;
  }

  @Override
  public Sheet sheet(String wanted) {
    var words = sites.lastWords();
    List<JobView> all = PageServer.soon(jobs.list());
    return all.stream()
        .filter(job -> job.job().equals(wanted))
        .findFirst()
        .or(() -> watched(all).stream().findFirst())
        .map(
            job ->
                sheets
                    .computeIfAbsent(job.job(), newSheet)
                    .live(job, status(job), all, PageServer.soon(words)))
        .orElseGet(() -> JobSheet.withoutJobs(PageServer.soon(words)));
  }

  /** The jobs that run, or else the newest. */
  private static List<JobView> watched(List<JobView> all) {
    List<JobView> running = all.stream().filter(job -> job.state().equals("running")).toList();
    return running.isEmpty() ? all.subList(Math.max(0, all.size() - 1), all.size()) : running;
  }

  /** That of a job at rest is read from the ledger, so only once. */
  private JobStatus status(JobView job) {
    Function<JobView, JobStatus> ask = any -> PageServer.soon(jobs.show(job.job())).status();
    if (!job.state().equals("running")) {
      return resting.computeIfAbsent(job, ask);
    }
    JobStatus first = PageServer.soon(jobs.status()); // from memory; most often the only job
    return first.job().equals(job.job()) ? first : ask.apply(job);
  }

  @Override
  public void measure(Metrics into, boolean siteNames) {
    List<JobView> all = PageServer.soon(jobs.list());
    SortedMap<String, Sites.LastWord> words = PageServer.soon(sites.lastWords());
    for (JobState each : JobState.values()) {
      String state = JobViews.label(each);
      into.gauge(
          "jobs",
          "Jobs in each state",
          all.stream().filter(job -> job.state().equals(state)).count(),
          "state",
          state);
    }
    into.gauge(
        "connected.sites",
        "Sites that are connected",
        words.values().stream().filter(Sites.LastWord::connected).count());
    if (siteNames) {
      words.forEach(
          (site, word) ->
              into.gauge(
                  "site.silence.seconds",
                  "Since the last word of a site",
                  word.seconds(),
                  "site",
                  site));
    }
    for (JobView job : watched(all)) {
      JobStatus status = status(job);
      String[] run = {"run", job.runId()}; // Prometheus has the label job for itself
      into.gauge("published.rounds", "Rounds that are done", job.round(), run);
      into.gauge("planned.rounds", "Rounds of the job", job.rounds(), run);
      into.counter("received.bytes", "From sites", status.bytesUp(), run);
      into.counter("sent.bytes", "To sites", status.bytesDown(), run);
      status.history().stream()
          .filter(record -> !record.outcome().equals("aborted"))
          .reduce((earlier, later) -> later)
          .ifPresent(
              last -> {
                into.gauge("round.duration.seconds", "Of the last round", last.seconds(), run);
                into.gauge(
                    "round.overhead.seconds",
                    "Of the last round, while no site worked",
                    last.overheadSeconds(),
                    run);
                into.gauge(
                    "round.dropped.sites",
                    "Asked in the last round, but not in its model",
                    last.sites().size() - JobFigures.updates(last),
                    run);
                into.gauge(
                    "held.out.loss",
                    "Of the last round: nats, or the squared error of a scaled number",
                    last.heldOut() == null ? null : last.heldOut().loss(),
                    run);
              });
    }
  }

  /** What one method of a path does. */
  private interface Action {
    Answer answer() throws IOException;
  }

  @Override
  public Audit audit() {
    return books.audit();
  }

  @Override
  public void close() {
    remote.shutdown();
  }

  /** Answers on the sites' port. Only persons get a thread. */
  CompletableFuture<Answer> remote(AdminHttp.Request request) {
    String what = request.method() + " " + request.path();
    try {
      if (!(request.peer() instanceof PeerIdentity.Person person)) {
        String site =
            request.peer() instanceof PeerIdentity.Site known ? known.name().value() : null;
        return CompletableFuture.completedFuture(
            refusal(
                new Asker(
                    site == null ? "stranger" : "site " + site, null, site, request.address()),
                what,
                site == null ? 401 : 403,
                "the admin API needs the certificate of an operator, a steward or an auditor"));
      }
      if (books.isRevoked().test(person)) {
        return CompletableFuture.completedFuture(
            refusal(
                new Asker(person.toString(), null, person.site(), request.address()),
                what,
                403,
                "the key of " + person + " is revoked: ask for a new certificate"));
      }
      return CompletableFuture.supplyAsync(
          () -> {
            try {
              return RemoteAnswers.fitted(
                  request.bare(),
                  answer(
                      new Asker(person.toString(), person.role(), person.site(), request.address()),
                      request.method(),
                      request.path(),
                      request.body().newInput()));
            } catch (IOException | RuntimeException e) {
              LOG.warn("{} gets no answer: {}", person, e.toString());
              return busy();
            }
          },
          remote);
    } catch (RejectedExecutionException | UserErrorException e) { // or the register cannot be read
      return CompletableFuture.completedFuture(busy());
    }
  }

  private Answer refusal(Asker asker, String request, int code, String reason) {
    if (audit().isDue(asker.who() + reason)) {
      audit()
          .note(
              asker.who(),
              "was-refused",
              "site",
              asker.site(),
              "request",
              request,
              "peer",
              asker.address(),
              "status",
              code,
              "reason",
              reason);
    }
    return Answer.error(code, UserErrorException.Kind.REFUSED, reason);
  }

  @Override
  public Answer answer(boolean admin, String method, String path, InputStream body)
      throws IOException {
    return answer(
        new Asker(admin ? "admin token" : "view token", admin ? "operator" : "viewer", null, null),
        method,
        path,
        body);
  }

  private Answer answer(Asker asker, String method, String path, InputStream body)
      throws IOException {
    String[] parts = path.split("/", -1);
    String name = parts.length > 3 ? parts[3] : "";
    long number = parts.length > 5 && parts[5].matches("\\d{1,18}") ? Long.parseLong(parts[5]) : -1;
    if (parts.length > 3) {
      parts[3] = "NAME";
    }
    if (parts.length > 5) {
      parts[5] = number < 0 ? "" : "N";
    }
    String route = String.join("/", parts);
    Map<String, Action> methods = methods(asker, route, name, number, body);
    if (methods.isEmpty()) {
      return Answer.error(
          404,
          "known paths are /v1/status, /v1/rounds, /v1/check, /v1/bases, /v1/jobs, /v1/jobs/NAME,"
              + " /v1/jobs/NAME/{spec,result,rounds/N,tensors,weights/N,pause,resume,stop}, /v1/audit/home/page/N, /v1/sites and"
              + " /v1/sites/NAME/{eject,readmit}");
    }
    Action action = methods.get(method);
    if (action == null) {
      return Answer.onlyMethods(String.join(", ", new TreeSet<>(methods.keySet())));
    }
    String request = method + " " + path;
    if (!RIGHTS.get(asker.role()).matcher(method + " " + route).matches()) {
      return refusal(
          asker,
          request,
          403,
          "the role %s may not %s %s: ask an operator".formatted(asker.role(), method, route));
    }
    boolean looks = method.equals("GET");
    String site = route.startsWith("/v1/sites/") ? name : asker.site();
    Answer answer;
    try {
      // Of an upload's many pieces, the first is written down.
      if (!looks && !(route.startsWith("/v1/bases/") && number > 0)) {
        audit()
            .require(
                asker.who(), "asked", "request", request, "site", site, "peer", asker.address());
      }
      answer = action.answer();
    } catch (UserErrorException e) { // of a job's text, a site's name, or the audit
      answer = explained(e);
    }
    if (looks && audit().isDue(asker.who() + route + (answer.code() == 200 ? name : ""))) {
      audit()
          .note(asker.who(), "looked", "request", request, "site", site, "peer", asker.address());
    } else if (!looks && answer.code() >= 400) {
      audit()
          .note(
              asker.who(),
              "was-refused",
              "request",
              request,
              "site",
              site,
              "status",
              answer.code(),
              "reason",
              Json.MAPPER.readTree(answer.body()).path("error").asText());
    }
    return answer;
  }

  private JobViews views() {
    return new JobViews(books.ledger(), books.home(), row -> JobViews.label(row.state()));
  }

  private Answer rounds(String job, long first) {
    List<String> all = books.ledger().records(views().named(job).runId());
    StringJoiner some = new StringJoiner(",", "[", "]");
    for (long i = first; i < all.size() && some.length() < PIECE_BYTES; i++) {
      some.add(all.get((int) i));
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
            new ModelDirectory(Path.of(job.modelDirectory())).weightsFile(job.modelDigest()))) {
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

  private Answer auditPage(Asker asker, String name, long place) {
    Audit.Page page = Audit.page(name.equals("certs") ? books.authority() : books.home(), place);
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

  private Map<String, Action> methods(
      Asker asker, String route, String name, long number, InputStream body) {
    return switch (route) {
      case "/v1/audit/NAME/page/N" -> Map.of("GET", () -> auditPage(asker, name, number));
      case "/v1/jobs/NAME/rounds/N" -> Map.of("GET", () -> rounds(name, number));
      case "/v1/jobs/NAME/weights/N" -> Map.of("GET", () -> weights(name, number));
      case "/v1/jobs/NAME/result" ->
          Map.of("GET", () -> Answer.of(200, JobResult.of(views().of(views().named(name)))));
      case "/v1/jobs/NAME/tensors" ->
          Map.of(
              "GET",
              () ->
                  seen(
                      jobs.spec(name)
                          .thenApply(
                              job ->
                                  job.modelConfig().layout().tensors().stream()
                                      .map(
                                          tensor ->
                                              Map.of(
                                                  "name", tensor.name(), "shape", tensor.shape()))
                                      .toList())));
      case "/v1/bases" ->
          Map.of(
              "POST",
              () ->
                  settle(
                      ConfigReader.readJson(
                          body.readNBytes(ConfigReader.MAX_CONFIG_BYTES + 1),
                          BaseModel.class,
                          "the base model")));
      case "/v1/bases/NAME/bytes/N" ->
          Map.of(
              "POST",
              () ->
                  Answer.of(
                      200,
                      bases.append(name, number, body.readNBytes(AdminHttp.MAX_REQUEST_BYTES))));
      case "/v1/status" -> Map.of("GET", () -> seen(jobs.status()));
      case "/v1/rounds" -> Map.of("GET", () -> seen(jobs.status().thenApply(JobStatus::history)));
      case "/v1/jobs" ->
          Map.of(
              "GET",
              () ->
                  seen(
                      jobs.list()
                          .thenApply(
                              all ->
                                  asker.site() == null
                                      ? all
                                      : all.stream()
                                          .map(
                                              job ->
                                                  Kinds.with(
                                                      Kinds.with(job, "reason", null),
                                                      "model-directory",
                                                      null))
                                          .toList())),
              "POST",
              () -> submit(asker, job(body)));
      case "/v1/jobs/NAME" -> Map.of("GET", () -> seen(jobs.show(name)));
      case "/v1/jobs/NAME/spec" ->
          Map.of("GET", () -> seen(jobs.spec(name).thenApply(TaskJobs::withBothKeys)));
      case "/v1/jobs/NAME/yaml" ->
          Map.of("GET", () -> seen(jobs.spec(name).thenApply(ConfigReader::toYaml)));
      case "/v1/jobs/NAME/pause" -> Map.of("POST", () -> change(name, jobs.pause(name)));
      case "/v1/jobs/NAME/resume" -> Map.of("POST", () -> change(name, jobs.resume(name)));
      case "/v1/jobs/NAME/stop" -> Map.of("POST", () -> change(name, jobs.stop(name)));
      case "/v1/check" ->
          Map.of(
              "POST",
              () ->
                  done(sites.check(job(body)), Sites.CHECK_MILLIS + ANSWER_TIMEOUT_MILLIS, 200)
                      .orElseGet(AdminServer::busy));
      case "/v1/sites" -> Map.of("GET", () -> seen(sites.list()));
      case "/v1/sites/NAME/eject" -> Map.of("POST", () -> seen(sites.eject(new SiteName(name))));
      case "/v1/sites/NAME/readmit" ->
          Map.of("POST", () -> seen(sites.readmit(new SiteName(name))));
      default -> Map.of();
    };
  }

  /**
   * Hashing gigabytes outlasts a request: then the answer is 202, and who asks again waits for the
   * same work.
   */
  private Answer settle(BaseModel base) {
    CompletableFuture<HomeBases.Upload> work =
        settling.computeIfAbsent(
            base, any -> CompletableFuture.supplyAsync(() -> bases.settle(base)));
    Optional<Answer> answer = done(work, CHANGE_TIMEOUT_MILLIS, 200);
    answer.ifPresent(any -> settling.remove(base, work));
    return answer.orElseGet(() -> Answer.of(202, new HomeBases.Upload(base.bytes(), false)));
  }

  private static JobSpec job(InputStream body) throws IOException {
    byte[] text = body.readNBytes(ConfigReader.MAX_CONFIG_BYTES + 1);
    return ConfigReader.readYamlText(text, JobSpec.class, "the submitted job");
  }

  private Answer submit(Asker asker, JobSpec job) {
    return done(
            jobs.submit(job)
                .thenApply(
                    view -> {
                      audit()
                          .note(
                              asker.who(),
                              "submitted",
                              "run",
                              view.runId(),
                              "job",
                              Sha256.hex(job.toJson()));
                      return view;
                    }),
            CHANGE_TIMEOUT_MILLIS,
            201)
        .orElseGet(
            () ->
                Answer.error(
                    503,
                    "the coordinator is too busy to say whether it has taken the job: `tributary"
                        + " job list` tells"));
  }

  private Answer change(String name, CompletableFuture<JobView> change) {
    return done(change, CHANGE_TIMEOUT_MILLIS, 200)
        .or(() -> done(jobs.show(name).thenApply(JobDetails::job), ANSWER_TIMEOUT_MILLIS, 202))
        .orElseGet(AdminServer::busy);
  }

  private static Answer seen(CompletableFuture<?> answer) {
    return done(answer, ANSWER_TIMEOUT_MILLIS, 200).orElseGet(AdminServer::busy);
  }

  private static Answer busy() {
    return Answer.error(503, "the coordinator is too busy or stopping: ask again");
  }

  /** Nothing when the answer does not come in time. */
  private static Optional<Answer> done(CompletableFuture<?> answer, long timeoutMillis, int code) {
    try {
      return Optional.of(Answer.of(code, answer.get(timeoutMillis, TimeUnit.MILLISECONDS)));
    } catch (TimeoutException e) {
      return Optional.empty();
    } catch (ExecutionException e) {
      return Optional.of(
          e.getCause() instanceof UserErrorException user ? explained(user) : busy());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.of(busy());
    }
  }

  private static Answer explained(UserErrorException e) {
    int code =
        switch (e.kind()) {
          case USAGE -> 400;
          case REFUSED -> 409;
          case FAILED -> 422;
        };
    return Answer.error(code, e.kind(), e.getMessage());
  }
}
