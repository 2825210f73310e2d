package io.tributary.coordinator;

import static io.tributary.common.config.UserErrorException.failed;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.analysis.result.TableOne.Part;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Topic;
import io.tributary.common.history.Histories;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseModel;
import io.tributary.common.page.PageServer;
import io.tributary.common.stated.CachedStarts;
import io.tributary.common.stated.ReadJobs;
import io.tributary.common.stated.Submission;
import io.tributary.common.store.Json;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsContexts;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.tls.TlsProvider;
import io.tributary.common.wire.RemoteAdmin;
import io.tributary.common.wire.Route;
import io.tributary.common.wire.SiteCheck;
import io.tributary.coordinator.deletion.JobDeletion;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.results.JobResult;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.sites.SiteView;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.HomeBases;
import io.tributary.coordinator.store.ModelUploads;
import io.tributary.coordinator.views.HomeJobs;
import io.tributary.coordinator.views.JobFetch;
import io.tributary.coordinator.views.JobReader;
import io.tributary.coordinator.views.ModelSource;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.URI;
import java.net.URL;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.regex.Pattern;

/**
 * Asks a running coordinator through its admin API, found by its home or its address: {@code
 * tributary job} and the demo's table. Every method throws a {@link UserErrorException} when no
 * coordinator answers, or with the coordinator's own words when it says no.
 */
public final class AdminClient implements JobReader {
  private static final int TIMEOUT_MILLIS = 10_000;
  private static final String CHECK = "/v1/check";
  private static final String PLAN = "/v1/plan";
  private static final String JOBS = "/v1/jobs";

  /** A check may ask the sites several times, and waits for the slowest each time. */
  private static final int CHECK_TIMEOUT_MILLIS = 60_000;

  private static final Duration SUBMISSION_PATIENCE = Duration.ofMinutes(2);

  private static final byte[] NOTHING = {};

  /** Posting these twice does no harm. A piece of an upload names its place. */
  private static final Pattern REPEATABLE =
      Pattern.compile(
          "/v1/(check|plan|histories|links|models|(bases|weights)(/.*)?|jobs/[^/]+/(fetch|files/.*))");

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

  /** Returns the coordinator that runs in a home, or else what the home itself says. */
  public static JobReader orHome(Path home) {
    return CoordinatorHome.isInhabited(home) ? new AdminClient(home) : new HomeJobs(home);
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

  /** A link that signs this person's browser in to the page. Only with a certificate. */
  public String pageLink() {
    return post("/v1/links", NOTHING).asText();
  }

  /** How many browsers show the page now. */
  public int viewers() {
    return get("/v1/viewers").asInt();
  }

  /**
   * Submits a job, and first its base model if the coordinator lacks that.
   *
   * @throws UserErrorException of kind REFUSED if too many sites decline it for good
   */
  public JobView submit(JobSpec job) {
    return submit(job, bytes -> {});
  }

  /** The same; {@code uploaded} hears how many bytes of the base model have arrived. */
  public JobView submit(JobSpec job, LongConsumer uploaded) {
    return submit(ReadJobs.submissionOf(job), uploaded);
  }

  /** The same for a body of {@code POST /v1/jobs}, which can hold the job's stated keys. */
  public JobView submitBody(byte[] body, LongConsumer uploaded) {
    return submit(Submission.read(body, "the job"), uploaded);
  }

  private JobView submit(Submission submission, LongConsumer uploaded) {
    JobSpec job = submission.job();
    ModelUploads uploads =
        new ModelUploads((path, body) -> as(post(path, body), HomeBases.Upload.class));
    if (job.model().base() != null) {
      CachedStarts.find(job).ifPresent(uploads::sendStart);
    }
    long bytes = 0;
    for (BaseModel base : job.files()) {
      long before = bytes;
      uploads.sendBase(base, done -> uploaded.accept(before + done));
      Histories.ofBase(base).ifPresent(file -> post("/v1/histories", file.bytes()));
      bytes += base.bytes();
    }

    return new RepeatedSubmission(SUBMISSION_PATIENCE, Duration.ofSeconds(1))
        .submit(job.name(), this::jobs, () -> as(post(JOBS, submission.toJson()), JobView.class));
  }

  @Override
  public Optional<String> stated(String name) {
    return Optional.ofNullable(get(path(name) + "/stated").path("stated").textValue());
  }

  @Override
  public List<String> sentLabels(String name) {
    try {
      return List.of(as(get(path(name) + "/drafts").path("labels"), String[].class));
    } catch (UserErrorException e) {
      if (e.isAbout(Topic.FORBIDDEN)) {
        return List.of(); // others than operators may still print a clone
      }
      throw e;
    }
  }

  @Override
  public List<JobView> jobs() {
    return List.of(as(get(JOBS), JobView[].class));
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
    return Json.fields(get(path(name) + "/history"));
  }

  @Override
  public JobResult result(String name) {
    return as(get(path(name) + "/result"), JobResult.class);
  }

  /** Asks every connected site whether it could take part in a job. */
  public SortedMap<String, SiteCheck> check(JobSpec job) {
    SortedMap<String, SiteCheck> answers = new TreeMap<>();
    post(CHECK, ReadJobs.submissionOf(job).toJson())
        .properties()
        .forEach(site -> answers.put(site.getKey(), as(site.getValue(), SiteCheck.class)));
    return answers;
  }

  /**
   * Returns {@code POST /v1/plan} for a body of {@link #submitBody}.
   *
   * @param asksStewards whether stewards who have not decided get the planned job, as in a check
   */
  public Map<String, Object> plan(byte[] body, boolean asksStewards) {
    JsonNode plan = post(PLAN, body);
    if (asksStewards && plan.path("awaitsSteward").asBoolean()) {
      post(CHECK, body);
    }
    return Json.fields(plan);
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
          if (e.isAbout(Topic.FORBIDDEN)) {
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
        throw said(answer.code(), body);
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
      String host =
          InetAddress.getLoopbackAddress() instanceof Inet6Address ? "[::1]" : "127.0.0.1";
      URL url =
          URI.create("http://" + host + ":" + endpoint.path("adminPort").asInt() + path).toURL();
      HttpURLConnection http = (HttpURLConnection) url.openConnection(Proxy.NO_PROXY);
      http.setConnectTimeout(TIMEOUT_MILLIS);
      http.setReadTimeout(
          method.equals("POST") && Set.of(CHECK, PLAN, JOBS).contains(path)
              ? CHECK_TIMEOUT_MILLIS
              : TIMEOUT_MILLIS);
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
          throw said(code, body);
        }
        if (body.isMissingNode()) { // the JDK takes a closed connection for the body's end
          throw new EOFException("its answer broke off");
        }
        return body;
      }
    } catch (NoSuchFileException e) {
      throw failed(
          ("no coordinator runs in state directory %s: start one in another terminal by `tributary coordinator"
                  + " start --config FILE`; without --job it stays when its jobs have ended")
              .formatted(home),
          e);
    } catch (IOException e) {
      throw failed(
          "the coordinator of state directory "
              + home
              + " does not answer ("
              + OneLine.of(e)
              + "): is it running?",
          e);
    }
  }

  private static UserErrorException said(int code, JsonNode body) {
    String message = body.path("error").asText();
    if (code == 400 && message.contains("unknown key ")) { // this version has read the job
      return failed("the coordinator must upgrade Tributary, for it answers: " + message);
    }
    for (UserErrorException.Kind kind : UserErrorException.Kind.values()) {
      if (kind.name().equalsIgnoreCase(body.path("kind").asText()) && code < 500 && code != 401) {
        return code == 403
            ? new UserErrorException(kind, message + " (status 403)").about(Topic.FORBIDDEN)
            : new UserErrorException(kind, message);
      }
    }
    String answer = "the coordinator answers " + code + ": " + message;
    return code == 503 ? failed(answer, new RejectedExecutionException()) : failed(answer);
  }
}
