package io.tributary.coordinator;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.page.Metrics;
import io.tributary.common.page.PageServer;
import io.tributary.common.page.PageServer.Answer;
import io.tributary.common.page.Sheet;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.NewestMap;
import java.io.IOException;
import java.io.InputStream;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * What the person who runs the coordinator can ask it and have it do: JSON over HTTP, on loopback
 * only, behind a {@link PageServer}, which also gets its page and metrics here.
 *
 * <pre>
 * GET  /v1/status              {@link JobStatus} of the running job, or else of the newest
 * GET  /v1/rounds              its history alone
 * GET  /v1/jobs                list of {@link JobView}
 * POST /v1/jobs                a job as YAML or JSON text → 201 and its {@link JobView}
 * GET  /v1/jobs/NAME           {@link JobDetails}
 * GET  /v1/jobs/NAME/spec      the job itself, as canonical JSON; /yaml: as the text of a file
 * POST /v1/jobs/NAME/pause     → 200 and its {@link JobView}; 202 when it will take a while
 * POST /v1/jobs/NAME/resume
 * POST /v1/jobs/NAME/stop
 * POST /v1/check             a job as text → each connected site's {@link SiteCheck}, by name
 * GET  /v1/sites               list of {@link SiteView}: who is connected or ejected
 * POST /v1/sites/NAME/eject    → 200 and its {@link SiteView}
 * POST /v1/sites/NAME/readmit
 * </pre>
 *
 * <p>An error is an object with {@code error}, a sentence, and {@code kind}, a {@link
 * UserErrorException.Kind} in lower case.
 */
final class AdminServer implements PageServer.Subject {
  private static final long ANSWER_TIMEOUT_MILLIS = 2_000;
  private static final long CHANGE_TIMEOUT_MILLIS = 5_000;
  private static final ObjectMapper JSON = JsonMapper.builder().build();

  /** Jobs whose sheets are remembered. */
  private static final int MAX_SHEETS = 4;

  private final Jobs jobs;
  private final Sites sites;
  private final Function<String, JobSheet> newSheet;
  private final BooleanSupplier ready;
  private final Map<String, JobSheet> sheets = new NewestMap<>(MAX_SHEETS);
  private final Map<JobView, JobStatus> resting =
      Collections.synchronizedMap(new NewestMap<>(MAX_SHEETS));

  AdminServer(Jobs jobs, Sites sites, Function<String, JobSheet> newSheet, BooleanSupplier ready) {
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
    return job.state().equals("running") ? ask.apply(job) : resting.computeIfAbsent(job, ask);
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
                    last.sites().size() - JobSheet.updates(last),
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
  public Answer answer(String method, String path, InputStream body) throws IOException {
    Map<String, Action> methods = methods(path, body);
    if (methods.isEmpty()) {
      return Answer.error(
          404,
          "known paths are /v1/status, /v1/rounds, /v1/check, /v1/jobs, /v1/jobs/NAME,"
              + " /v1/jobs/NAME/{spec,pause,resume,stop}, /v1/sites and"
              + " /v1/sites/NAME/{eject,readmit}");
    }
    Action action = methods.get(method);
    if (action == null) {
      return Answer.onlyMethods(String.join(", ", new TreeSet<>(methods.keySet())));
    }
    try {
      return action.answer();
    } catch (UserErrorException e) { // of a job's text or a site's name
      return explained(e);
    }
  }

  private Map<String, Action> methods(String path, InputStream body) {
    String[] parts = path.split("/", -1);
    String name = parts.length > 3 ? parts[3] : "";
    if (parts.length > 3) {
      parts[3] = "NAME";
    }
    return switch (String.join("/", parts)) {
      case "/v1/status" -> Map.of("GET", () -> seen(jobs.status()));
      case "/v1/rounds" -> Map.of("GET", () -> seen(jobs.status().thenApply(JobStatus::history)));
      case "/v1/jobs" -> Map.of("GET", () -> seen(jobs.list()), "POST", () -> submit(body));
      case "/v1/jobs/NAME" -> Map.of("GET", () -> seen(jobs.show(name)));
      case "/v1/jobs/NAME/spec" ->
          Map.of("GET", () -> seen(jobs.spec(name).thenApply(AdminServer::canonical)));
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

  /** With the keys of a job's file, not those of its Java record. */
  private static JsonNode canonical(JobSpec job) {
    try {
      return JSON.readTree(job.toJson());
    } catch (IOException e) {
      throw new IllegalStateException("canonical JSON cannot be read back", e);
    }
  }

  private static JobSpec job(InputStream body) throws IOException {
    byte[] text = body.readNBytes(ConfigReader.MAX_CONFIG_BYTES + 1);
    return ConfigReader.readYamlText(text, JobSpec.class, "the submitted job");
  }

  private Answer submit(InputStream body) throws IOException {
    return done(jobs.submit(job(body)), CHANGE_TIMEOUT_MILLIS, 201)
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
