package io.tributary.coordinator;

import static io.tributary.common.config.UserErrorException.failed;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.analysis.result.TableOne.Part;
import io.tributary.common.audit.Audit;
import io.tributary.common.base.CachedStarts;
import io.tributary.common.base.Submission;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.exchange.Exchanges;
import io.tributary.common.head.NoisyVersion;
import io.tributary.common.history.Histories;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.internal.keys.JobKeys;
import io.tributary.common.model.BaseModel;
import io.tributary.common.older.KnownFallbacks;
import io.tributary.common.older.OlderTables;
import io.tributary.common.page.PageServer;
import io.tributary.common.program.AnalysisProgram;
import io.tributary.common.store.Json;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsContexts;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.tls.TlsProvider;
import io.tributary.common.wire.RemoteAdmin;
import io.tributary.common.wire.Route;
import io.tributary.common.wire.SiteCheck;
import io.tributary.coordinator.internal.housekeeping.JobFetch;
import io.tributary.coordinator.internal.housekeeping.ModelSource;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.HomeBases;
import io.tributary.coordinator.store.ModelUploads;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.URL;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/**
 * Asks a running coordinator through its admin API, found by its home or its address: {@code
 * tributary job} and the demo's table. Every method throws a {@link UserErrorException} when no
 * coordinator answers, or with the coordinator's own words when it says no.
 */
public final class AdminClient implements JobReader {
  private static final int TIMEOUT_MILLIS = 10_000;
  private static final String CHECK = "/v1/check";
  private static final String PLAN = "/v1/plan";

  /** A check may ask the sites several times, and waits for the slowest each time. */
  private static final int CHECK_TIMEOUT_MILLIS = 60_000;

  private static final Duration SUBMISSION_PATIENCE = Duration.ofMinutes(2);

  private static final String FORBIDDEN = " (status 403)";
  private static final String NO_FALLBACKS = "the coordinator keeps no fallbacks";
  private static final String NO_HISTORIES = "the coordinator keeps no histories";
  private static final byte[] NOTHING = {};

  /** Posting these twice does no harm. A piece of an upload names its place. */
  private static final Pattern REPEATABLE =
      Pattern.compile(
          "/v1/(check|plan|choice|histories|links|models|(bases|weights)(/.*)?|jobs/[^/]+/(fetch|files/.*))");

  private final Path home; // on another machine: the person's directory
  private final RemoteAdmin remote; // null on this machine
  private final Route route; // null on this machine

  /** Asks the coordinator that runs in a home. */
  public AdminClient(Path home) {
    this(null, home);
  }

  /** Asks at the sites' port, with the directory of a person's certificate. */
  public AdminClient(Route route, Path identity) {
    this.route = route;
    this.home = identity;
    this.remote =
        route == null
            ? null
            : new RemoteAdmin(
                route,
                () ->
                    TlsContexts.forSite(
                        TlsMaterial.loadPerson(identity, Clock.systemUTC()),
                        TlsProvider.preferred()));
  }

  /** A page of the coordinator's audit, or of its authority's. */
  public Audit.Page audit(boolean certificates, long place) {
    return as(
        get("/v1/audit/" + (certificates ? "certs" : "home") + "/page/" + place), Audit.Page.class);
  }

  /** Returns {@code GET /v1/status}. */
  @Override
  public JobStatus status() {
    return as(get("/v1/status"), JobStatus.class);
  }

  /** Returns {@code GET /v1/rounds}. */
  public List<RoundRecord> rounds() {
    return List.of(as(get("/v1/rounds"), RoundRecord[].class));
  }

  /** A link that signs this person's browser in to the page. Only with a certificate. */
  public String pageLink() {
    return post("/v1/links", NOTHING).asText();
  }

  /** How many browsers show the page now. */
  public int viewers() {
    return get("/v1/viewers").asInt();
  }

  /** Submits a job, and first its base model if the coordinator lacks that. */
  public JobView submit(JobSpec job) {
    return submit(job, bytes -> {});
  }

  /** The same; {@code uploaded} hears how many bytes of the base model have arrived. */
  public JobView submit(JobSpec job, LongConsumer uploaded) {
    return submit(KnownFallbacks.of(job), uploaded);
  }

  /**
   * The same with fallbacks: if a site is too old for the job, the first that all sites can do
   * runs.
   *
   * @param openKeys those of {@code round.cohort} and {@code round.quorum} that the coordinator
   *     sets by the sites that accept the job
   */
  public JobView submit(
      JobSpec job, List<JobSpec> fallbacks, Set<String> openKeys, LongConsumer uploaded) {
    return submit(new Submission(job, fallbacks, openKeys), uploaded);
  }

  /** The same for a body of {@code POST /v1/jobs}, which can hold the job's stated keys. */
  public JobView submitBody(byte[] body, LongConsumer uploaded) {
    return submit(Submission.read(body, "the job"), uploaded);
  }

  private JobView submit(Submission submission, LongConsumer uploaded) {
    JobSpec job = submission.job();
    if (job.model().base() != null) {
      ModelUploads uploads =
          new ModelUploads((path, body) -> as(post(path, body), HomeBases.Upload.class));
      CachedStarts.find(job).ifPresent(uploads::sendStart);
      for (BaseModel base : submission.bases()) {
        uploads.sendBase(base, uploaded);
        Histories.ofBase(base).ifPresent(this::upload);
      }
    }

    return new RepeatedSubmission(SUBMISSION_PATIENCE, Duration.ofSeconds(1))
        .submit(job.name(), this::jobs, () -> as(offer("/v1/jobs", submission), JobView.class));
  }

  /** An older coordinator takes no fallbacks, so it gets the first job that it can read. */
  private JsonNode offer(String path, Submission submission) {
    Iterator<JobSpec> plain = submission.choices().iterator();
    byte[] body = submission.toJson();
    JobSpec sent = submission.job();
    while (true) {
      try {
        JsonNode answer = post(path, body);
        if (!sent.equals(submission.job())) {
          warnOfEarlierDefaults(submission, sent);
        }
        return answer;
      } catch (UserErrorException e) {
        if (OlderTables.needVersion4(sent)
            && e.getMessage().matches("(?s).*(unknown key |patient-ids|data is stated).*")) {
          Submission older = OlderTables.inVersion3(submission).orElseThrow(() -> e);
          warnOfEarlierDefaults(submission, older.job());
          return offer(path, older);
        }
        if (OlderTables.hasLink(sent)
            && e.getMessage().matches("(?s).*(unknown key |local\\.head).*")) {
          Submission older = OlderTables.withoutLink(submission).orElseThrow(() -> e);
          LoggerFactory.getLogger(AdminClient.class)
              .warn(
                  "The job runs without data.label.link, and may predict below zero, because the coordinator is of an older release.");
          return offer(path, older);
        }
        if (Exchanges.noisyVersion(sent) == NoisyVersion.SECOND
            && e.getMessage().matches("(?s).*(unknown key |local\\.head).*")) {
          List<JobSpec> older =
              submission.fallbacks().stream()
                  .filter(
                      job ->
                          Exchanges.noisyVersion(job) == NoisyVersion.FIRST
                              && !Exchanges.shareNoise(job))
                  .toList();
          if (!older.isEmpty()) {
            warnOfEarlierDefaults(submission, older.get(0));
            return offer(
                path,
                new Submission(older.get(0), older, submission.openKeys(), submission.stated()));
          }
        }
        if (sent.data().features() != null
            && e.getMessage()
                .matches(
                    "(?s).*(unknown key |local\\.head.*(noisy|continued)|a job with a base model[:,]).*")) {
          // An older coordinator takes no fallbacks for a table, and would drop local.head in
          // silence.
          JobSpec oldest = submission.choices().get(submission.fallbacks().size());
          if (OlderTables.lack(oldest) || Arrays.equals(body, oldest.toJson())) {
            throw e;
          }
          sent = oldest;
          body = sent.toJson();
          continue;
        }
        if (sent.analysis() != null && e.getMessage().contains("unknown key ")) {
          JobSpec trees = sent;
          sent =
              AnalysisProgram.forOlderSites(trees)
                  .filter(older -> !older.analysis().equals(trees.analysis()))
                  .orElse(sent);
          if (!sent.equals(trees)) {
            body = sent.toJson();
            continue;
          }
        }
        if (Exchanges.areNoisy(sent)
            && e.getMessage().contains("local.head")
            && e.getMessage().contains("noisy")) {
          List<JobSpec> older =
              submission.choices().stream().filter(job -> !Exchanges.areNoisy(job)).toList();
          if (!older.isEmpty()) {
            LoggerFactory.getLogger(AdminClient.class)
                .warn(
                    "The job trains its head by DP-SGD, which is weaker, because the coordinator is of an older release.");
            return offer(path, new Submission(older.get(0), older, submission.openKeys()));
          }
        }
        boolean tooNew =
            e.getMessage().contains("unknown key ")
                || (e.getMessage().contains("local.head") && e.getMessage().contains("continued"));
        if (submission.isPlain() || !plain.hasNext() || !tooNew) {
          throw e;
        }
        if (Exchanges.needSecondVersion(sent)) { // it would drop local.head in silence
          LoggerFactory.getLogger(AdminClient.class)
              .warn(
                  "The job {}, because the coordinator is of an older release.",
                  Exchanges.continueHead(sent)
                      ? "may forget the classes without new records"
                      : "trains its head, which is weaker");
          List<JobSpec> older =
              submission.fallbacks().stream()
                  .filter(job -> !Exchanges.needSecondVersion(job))
                  .toList();
          return offer(
              path,
              new Submission(
                  older.isEmpty() ? Exchanges.without(sent) : older.get(0),
                  older,
                  submission.openKeys()));
        }
        if (submission.stated().isPresent()) {
          return offer(path, submission.withoutStatedKeys());
        }
        sent = plain.next();
        body = sent.toJson();
      }
    }
  }

  private static void warnOfEarlierDefaults(Submission submission, JobSpec sent) {
    LoggerFactory.getLogger(AdminClient.class)
        .warn(
            "The job takes earlier defaults for {}, because the coordinator is of an older release.{}",
            String.join(", ", submission.changedKeys(sent)),
            Exchanges.shareNoise(submission.job()) ? " Each site adds its whole noise." : "");
  }

  /** The fallbacks of a job that are older than what it runs with. */
  public List<JobSpec> fallbacks(String name) {
    return submission(name).fallbacks();
  }

  /** The keys that a job has left to the coordinator. */
  public Set<String> openKeys(String name) {
    return submission(name).openKeys();
  }

  private Submission submission(String name) {
    return unlessOlder(() -> get(path(name) + "/fallbacks"))
        .map(
            json ->
                Submission.read(json.toString().getBytes(StandardCharsets.UTF_8), "job " + name))
        .orElseGet(() -> new Submission(spec(name), List.of()));
  }

  @Override
  public Optional<String> stated(String name) {
    return unlessOlder(() -> get(path(name) + "/stated"))
        .map(json -> json.path("stated").textValue());
  }

  @Override
  public List<String> sentLabels(String name) {
    try {
      return unlessOlder(() -> get(path(name) + "/drafts"))
          .map(json -> List.of(as(json.path("labels"), String[].class)))
          .orElse(List.of());
    } catch (UserErrorException e) {
      if (e.getMessage().endsWith(FORBIDDEN)) {
        return List.of(); // others than operators may still print a clone
      }
      throw e;
    }
  }

  /**
   * Returns the job or fallback that the sites' releases allow now; empty from an older
   * coordinator.
   */
  public Optional<JobSpec> choice(JobSpec job, List<JobSpec> fallbacks) {
    return unlessOlder(() -> post("/v1/choice", new Submission(job, fallbacks).toJson()))
        .map(json -> JobKeys.job(json, "the chosen job"));
  }

  private static Optional<JsonNode> unlessOlder(Supplier<JsonNode> request) {
    try {
      return Optional.of(request.get());
    } catch (UserErrorException e) {
      if (e.getMessage().equals(NO_FALLBACKS)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private void upload(HistoryFile ofBase) {
    try {
      post("/v1/histories", ofBase.bytes());
    } catch (UserErrorException e) {
      if (!e.getMessage().equals(NO_HISTORIES)) {
        throw e;
      }
      LoggerFactory.getLogger(AdminClient.class)
          .warn(
              "The coordinator is of an older release, so the model will lack the history of its base.");
    }
  }

  @Override
  public List<JobView> jobs() {
    return List.of(as(get("/v1/jobs"), JobView[].class));
  }

  @Override
  public JobDetails job(String name) {
    return as(get(path(name)), JobDetails.class);
  }

  @Override
  public JobSpec spec(String name) {
    byte[] json = get(path(name) + "/spec").toString().getBytes(StandardCharsets.UTF_8);
    return ConfigReader.readJson(json, JobSpec.class, "job " + name);
  }

  @Override
  public Map<String, Object> history(String name) {
    try {
      return Json.fields(get(path(name) + "/history"));
    } catch (UserErrorException e) {
      if (e.getMessage().equals(NO_HISTORIES)) {
        return Map.of();
      }
      throw e;
    }
  }

  @Override
  public JobResult result(String name) {
    return as(get(path(name) + "/result"), JobResult.class);
  }

  /** Asks every connected site whether it could take part in a job. */
  public SortedMap<String, SiteCheck> check(JobSpec job) {
    Submission known = KnownFallbacks.of(job);
    return check(job, known.fallbacks(), known.openKeys());
  }

  /** The same for the job or fallback that would run now. */
  public SortedMap<String, SiteCheck> check(
      JobSpec job, List<JobSpec> fallbacks, Set<String> openKeys) {
    SortedMap<String, SiteCheck> answers = new TreeMap<>();
    offer(CHECK, new Submission(job, fallbacks, openKeys))
        .properties()
        .forEach(site -> answers.put(site.getKey(), as(site.getValue(), SiteCheck.class)));
    return answers;
  }

  /**
   * Returns {@code POST /v1/plan} for a body of {@link #submitBody}; empty from an older
   * coordinator.
   *
   * @param asksStewards whether stewards who have not decided get the planned job, as in a check
   */
  public Map<String, Object> plan(byte[] body, boolean asksStewards) {
    Optional<JsonNode> plan = unlessOlder(() -> post(PLAN, body));
    if (asksStewards && plan.filter(json -> json.path("awaitsSteward").asBoolean()).isPresent()) {
      post(CHECK, body);
    }
    return plan.map(Json::fields).orElse(Map.of());
  }

  /** Holds a job back. */
  public JobView pause(String name) {
    return change(name, "pause");
  }

  /** Lets a paused job go on. */
  public JobView resume(String name) {
    return change(name, "resume");
  }

  /** Ends a job for good. */
  public JobView stop(String name) {
    return change(name, "stop");
  }

  /** Deletes the files of an ended job. Its signed log, its scores and the audit stay. */
  public JobDeletion delete(String name) {
    return as(post(path(name) + "/delete", NOTHING), JobDeletion.class);
  }

  @Override
  public JobView fetch(String name, Path out, BiConsumer<Long, Long> progress) throws IOException {
    return new JobFetch(() -> job(name), this::model, progress)
        .into(out, spec(name), () -> result(name), () -> history(name));
  }

  private ModelSource model(JobView job) {
    return new ModelSource() {
      @Override
      public List<Part> parts() {
        try {
          return List.of(as(post(path(job.job()) + "/fetch", NOTHING), Part[].class));
        } catch (UserErrorException e) {
          if (e.getMessage().endsWith(FORBIDDEN)) {
            return List.of();
          }
          throw e;
        }
      }

      @Override
      public byte[] piece(String name, long offset) {
        return as(
            post(path(job.job()) + "/files/" + offset, name.getBytes(StandardCharsets.UTF_8)),
            byte[].class);
      }
    };
  }

  /** Every site that is connected or ejected. */
  public List<SiteView> sites() {
    return List.of(as(get("/v1/sites"), SiteView[].class));
  }

  /** Refuses a site from now on, and ends its connection and task. */
  public SiteView eject(SiteName site) {
    return as(post("/v1/sites/" + site + "/eject", NOTHING), SiteView.class);
  }

  /** Lets an ejected site connect again. */
  public SiteView readmit(SiteName site) {
    return as(post("/v1/sites/" + site + "/readmit", NOTHING), SiteView.class);
  }

  private JobView change(String name, String verb) {
    return as(post(path(name) + "/" + verb, NOTHING), JobView.class);
  }

  private static String path(String name) {
    return "/v1/jobs/" + URLEncoder.encode(name, StandardCharsets.UTF_8);
  }

  private static <T> T as(JsonNode answer, Class<T> type) {
    try {
      return Json.MAPPER
          .reader()
          .without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES) // of a newer coordinator
          .treeToValue(answer, type);
    } catch (JsonProcessingException e) {
      throw failed(
          "the coordinator speaks another version of the admin API (%s)"
              .formatted(e.getOriginalMessage()),
          e);
    }
  }

  private JsonNode get(String path) {
    return ask("GET", path, NOTHING);
  }

  private JsonNode post(String path, byte[] body) {
    return ask("POST", path, body);
  }

  private JsonNode askRemote(String method, String path, byte[] content) {
    try {
      PageServer.Answer answer =
          remote.ask(
              method, path, content, method.equals("GET") || REPEATABLE.matcher(path).matches());
      JsonNode body = Json.MAPPER.readTree(answer.body());
      if (answer.code() / 100 != 2) {
        throw said(path, answer.code(), body);
      }
      return body;
    } catch (IOException e) {
      throw failed("no answer from " + route + ": " + e.getMessage(), e);
    }
  }

  /** By the JDK's older client: the newer one takes longer to start than all the rest. */
  private JsonNode ask(String method, String path, byte[] content) {
    if (route != null) {
      return askRemote(method, path, content);
    }
    try {
      JsonNode endpoint = Json.MAPPER.readTree(Files.readAllBytes(CoordinatorHome.endpoint(home)));
      String token =
          Files.readString(CoordinatorHome.adminToken(home), StandardCharsets.US_ASCII).strip();
      String host = InetAddress.getLoopbackAddress().getHostAddress();
      URL url = new URL("http", host, endpoint.path("adminPort").asInt(), path);
      HttpURLConnection http = (HttpURLConnection) url.openConnection(Proxy.NO_PROXY);
      http.setConnectTimeout(TIMEOUT_MILLIS);
      http.setReadTimeout(
          path.equals(CHECK) || path.equals(PLAN) ? CHECK_TIMEOUT_MILLIS : TIMEOUT_MILLIS);
      http.setRequestMethod(method);
      http.setRequestProperty("Authorization", "Bearer " + token);
      if (method.equals("POST")) {
        http.setDoOutput(true);
        http.setFixedLengthStreamingMode(content.length); // or it would send twice what fails
        http.getOutputStream().write(content);
      }
      int code = http.getResponseCode();
      try (InputStream answer = code / 100 == 2 ? http.getInputStream() : http.getErrorStream()) {
        JsonNode body = Json.MAPPER.readTree(answer == null ? NOTHING : answer.readAllBytes());
        if (code / 100 != 2) {
          throw said(path, code, body);
        }
        if (body.isMissingNode()) { // the JDK takes a closed connection for the body's end
          throw new EOFException("its answer broke off");
        }
        return body;
      }
    } catch (NoSuchFileException e) {
      throw failed(
          ("no coordinator runs in home %s: start one in another terminal by `tributary coordinator"
                  + " start --config FILE`; without --job it stays when its jobs have ended")
              .formatted(home),
          e);
    } catch (IOException e) {
      throw failed(
          "the coordinator of home "
              + home
              + " does not answer ("
              + OneLine.of(e)
              + "): is it running?",
          e);
    }
  }

  private static UserErrorException said(String path, int code, JsonNode body) {
    String message = body.path("error").asText();
    if ((code == 404 && path.equals("/v1/bases")) || message.contains("unknown key model.base")) {
      return failed("the coordinator must upgrade Tributary: it does not know model.from");
    } else if (code == 404 && path.equals("/v1/models")) {
      return failed(ModelUploads.NO_MODELS);
    } else if (code == 404 && path.equals("/v1/links")) {
      return failed("the coordinator must upgrade Tributary: it makes no links for other machines");
    } else if (code == 404 && path.matches("/v1/jobs/[^/]+/(fetch|delete)")) {
      return failed(
          "the coordinator must upgrade Tributary: it can neither send nor delete a job's files");
    } else if (code == 404
        && path.matches("/v1/(choice|plan|jobs/[^/]+/(fallbacks|stated|drafts))")) {
      return failed(NO_FALLBACKS);
    } else if (code == 404 && path.matches("/v1/(histories|jobs/[^/]+/history)")) {
      return failed(NO_HISTORIES);
    } else if (code == 400 && message.contains("unknown key ")) { // this version has read the job
      return failed("the coordinator must upgrade Tributary, for it answers: " + message);
    }
    for (UserErrorException.Kind kind : UserErrorException.Kind.values()) {
      if (kind.name().equalsIgnoreCase(body.path("kind").asText()) && code < 500 && code != 401) {
        return new UserErrorException(kind, code == 403 ? message + FORBIDDEN : message);
      }
    }
    String answer = "the coordinator answers " + code + ": " + message;
    return code == 503 ? failed(answer, new RejectedExecutionException()) : failed(answer);
  }
}
