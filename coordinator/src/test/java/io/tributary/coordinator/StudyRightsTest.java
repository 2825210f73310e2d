package io.tributary.coordinator;

import static io.tributary.coordinator.TlsFederation.now;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.netty.handler.ssl.SslContext;
import io.tributary.certs.CertificateAuthority;
import io.tributary.certs.Validity;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.Kinds;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.page.PageServer.Answer;
import io.tributary.common.stated.UnresolvedJob;
import io.tributary.common.store.Json;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsContexts;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.tls.TlsProvider;
import io.tributary.common.wire.Route;
import io.tributary.common.wire.WireClient;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.sites.SiteView;
import io.tributary.coordinator.store.StoredHistories;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.lang.reflect.Field;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real coordinator with jobs of the studies heart and lung, and one of no study. */
@Tag("slow")
class StudyRightsTest {
  private static final Set<String> HEART = Set.of("heart");

  @TempDir Path directory;
  private final WireClient wire = new WireClient(Clock.systemUTC());
  private TlsFederation federation;
  private CoordinatorServer server;

  /** One way to ask the coordinator. */
  private interface Door {
    Answer ask(String method, String path, String body) throws IOException;
  }

  /** The holder of a new certificate, who is signed in to the page. */
  private final class Person {
    final AdminClient commands;
    final SslContext tls;
    final String pass;

    Person(String kind, String name, Set<String> studies) throws IOException {
      Path files = directory.resolve("people").resolve(name);
      var authority =
          new CertificateAuthority(
              directory.resolve("authority"), Clock.systemUTC(), Validity.DEFAULT);
      var unused =
          studies == null
              ? authority.issuePerson(kind, new SiteName(name), files, true)
              : authority.issuePerson(kind, new SiteName(name), studies, files, true);
      tls =
          TlsContexts.forSite(
              TlsMaterial.loadPerson(files, Clock.systemUTC()), TlsProvider.preferred());
      commands = new AdminClient(sitesPort(), files);
      String code = commands.pageLink().replaceFirst(".*#code=", "");
      pass = json(atPage("", "POST", "/v1/pass", code)).asText();
    }

    Answer page(String method, String path, String body) throws IOException {
      return atPage(pass, method, path, body);
    }

    Answer remote(String method, String path, String body) {
      return now(wire.http(sitesPort(), tls, method, path, body.getBytes(UTF_8)));
    }

    Answer get(String path) throws IOException {
      return page("GET", path, "");
    }

    List<String> may() throws IOException {
      return json(get("/v1/me")).path("may").valueStream().map(JsonNode::asText).toList();
    }
  }

  private Route sitesPort() {
    return Route.to("127.0.0.1:" + server.port());
  }

  /** Of a stream, it reads the first event. */
  private Answer atPage(String pass, String method, String path, String body) throws IOException {
    URI address = URI.create("http://127.0.0.1:" + server.adminPort() + path);
    HttpURLConnection http = (HttpURLConnection) address.toURL().openConnection(Proxy.NO_PROXY);
    http.setRequestMethod(method);
    http.setRequestProperty("Authorization", "Bearer " + pass);
    if (method.equals("POST")) {
      http.setDoOutput(true);
      http.getOutputStream().write(body.getBytes(UTF_8));
    }
    int code = http.getResponseCode();
    InputStream in = code < 400 ? http.getInputStream() : http.getErrorStream();
    String text =
        http.getContentType().equals("text/event-stream")
            ? new BufferedReader(new InputStreamReader(in, UTF_8)).readLine()
            : new String(in.readAllBytes(), UTF_8);
    http.disconnect();
    return new Answer(code, "", text, null);
  }

  private static JsonNode json(Answer answer) throws IOException {
    assertThat(answer.code()).as(answer.body()).isLessThan(300);
    return Json.MAPPER.readTree(answer.body());
  }

  private static JobSpec job(String name, String study, int cohort) {
    JobSpec job = Kinds.with(TlsFederation.job(name, 1, cohort), "seed", (long) name.hashCode());
    // A job that lacks a site must still wait when a busy machine has walked all routes.
    job = Kinds.with(job, "round", Kinds.with(job.round(), "start-wait-millis", 3_600_000L));
    return Kinds.with(job, "study", study);
  }

  private static JobSpec startingFrom(JobSpec job, String digest) {
    return Kinds.with(job, "model", Kinds.with(job.model(), "initial-weights", digest));
  }

  private static JobSpec onBase(String digest) {
    BaseModel base = new BaseModel("export", null, digest, 1, false, false);
    String yaml = "{name: new, study: heart, rounds: 1, model: {from: export}}";
    return UnresolvedJob.of(yaml.getBytes(UTF_8), "the job")
        .orElseThrow()
        .resolved(TransformerConfig.preset("gpt-tiny").edit().base(base).build(), null, () -> 2);
  }

  private static String text(JobSpec job) {
    return new String(job.toJson(), UTF_8);
  }

  private void finish(JobSpec job) {
    var unused = now(server.jobs().submit(job));
    assertThat(now(server.jobs().ended(job.name())).outcome()).isEqualTo("completed");
  }

  private JobView view(String name) {
    return now(server.jobs().show(name)).job();
  }

  @BeforeEach
  void start() throws Exception {
    federation = new TlsFederation(directory);
    server = federation.start("home", 0, 1);
    var unused = federation.site("north", server.port(), 0.5f, task -> {});
    finish(job("heart-done", "heart", 1));
    finish(job("lung-done", "lung", 1));
    finish(job("loose-done", null, 1));
  }

  @AfterEach
  void stop() throws Exception {
    wire.close();
    federation.closeAll();
  }

  @Test
  void everyRouteHasARuleThatHidesOtherStudiesFromLimitedPeopleAlone() throws Exception {
    // A task that fails at once is enough to see whose it is.
    server.delegateTo(() -> new ProcessBuilder(directory.resolve("absent").toString()), false);
    for (String name : List.of("lung-paused", "lung-waits")) { // they lack a second site
      var unused = now(server.jobs().submit(job(name, "lung", 2)));
    }
    var unusedPaused = now(server.jobs().pause("lung-paused"));
    Person boss = new Person("operator", "boss", null);
    Person ada = new Person("operator", "ada", HEART);
    Person bob = new Person("auditor", "bob", HEART);
    Person eve = new Person("steward/north", "eve", HEART);
    String task =
        json(boss.page("POST", "/v1/jobs/lung-done/export/report", "")).path("id").asText();
    List<String> hidden =
        List.of(
            "lung-done",
            "lung-paused",
            "lung-waits",
            "loose-done",
            view("lung-done").runId(),
            task);
    List<String> secrets =
        List.of("lung", "loose", view("lung-done").modelDigest(), view("loose-done").modelDigest());
    List<String> before = othersJobs();

    Set<String> pageRoutes = routesOf(boss::page);
    Set<String> remoteRoutes = routesOf(boss::remote);
    Set<String> ownRoutes = pagesOwnRoutes();
    assertThat(pageRoutes).contains("GET /v1/tasks/NAME/file", "POST /v1/jobs/NAME/delete");
    assertThat(remoteRoutes).contains("POST /v1/links", "GET /v1/audit/NAME/page/N");
    assertThat(ownRoutes).contains("GET /v1/events", "GET /metrics");

    for (Person person : List.of(eve, bob, ada)) {
      walk(person::page, pageRoutes, hidden, secrets);
      for (String route : ownRoutes) {
        if (!route.endsWith("sign-out")) {
          askOwnRoute(boss, person, route, hidden, secrets);
        }
      }
    }
    walk(ada::remote, remoteRoutes, hidden.subList(0, 2), secrets);
    Path root = directory.resolve("authority").resolve(CertificateFiles.ROOT);
    for (Path file :
        JobSheet.report(
            server.home(), root, "heart-done", Map.of(), directory.resolve("r.html"), false)) {
      if (Files.isRegularFile(file)) {
        assertThat(new String(Files.readAllBytes(file), UTF_8)).doesNotContain(secrets);
      }
    }
    assertThat(othersJobs()).isEqualTo(before);
    assertThat(boss.commands.sites()).singleElement().matches(SiteView::connected);

    // What is theirs stays open.
    assertThat(ada.commands.jobs()).extracting(JobView::job).containsExactly("heart-done");
    assertThat(ada.commands.status().job()).isEqualTo("heart-done");
    try (Audit ofCerts = new Audit(directory.resolve("authority"), null, null, Clock.systemUTC())) {
      ofCerts.note("user root", "issued", "to", "operator lu (studies: lung)");
    }
    assertThat(auditOf(boss, true)).contains("lung");
    assertThat(auditOf(boss, false)).contains("lung-done", "loose-done");
    for (Person person : List.of(eve, bob, ada)) {
      assertThat(auditOf(person, false)).contains("heart-done").doesNotContain(secrets);
      assertThat(auditOf(person, true)).isEmpty();
    }
    for (String path : List.of("/metrics", "/v1/events", "/v1/sheet", "/v1/overview/0")) {
      assertThat(ada.get(path).body()).as(path).contains("heart-done");
      assertThat(boss.get(path).body()).as(path).contains("lung-");
    }
    assertThat(json(ada.get("/v1/me")).path("studies").toString()).isEqualTo("[\"heart\"]");
    assertThat(boss.may().stream().filter(route -> !route.contains("/v1/sites/NAME/")))
        .containsExactlyElementsOf(ada.may());
    for (String route : ada.may()) {
      if (route.startsWith("GET /v1/jobs/NAME")) {
        assertThat(ask(ada::page, route, "heart-done", ""))
            .isEqualTo(ask(boss::page, route, "heart-done", ""));
      }
    }
    assertThat(ada.commands.delete("heart-done").job()).isEqualTo("heart-done");
    assertThat(ada.page("POST", "/v1/sign-out", "").code()).isEqualTo(200);

    // An operator without a limit reaches every route, for every job.
    assertThat(boss.may()).containsExactlyInAnyOrderElementsOf(pageRoutes);
    for (String name : List.of("lung-done", "loose-done")) {
      requireReach(boss::page, pageRoutes, name);
    }
    requireReach(boss::remote, remoteRoutes, "lung-waits");
    assertThat(view("lung-done").modelDirectory()).isNull();
    assertThat(view("lung-waits").state()).isEqualTo("stopped");
  }

  private static String auditOf(Person person, boolean certificates) {
    StringBuilder lines = new StringBuilder();
    for (long place = 0; place >= 0; ) {
      Audit.Page page = person.commands.audit(certificates, place);
      page.lines().forEach(lines::append);
      place = page.next() > place ? page.next() : -1;
    }
    return lines.toString();
  }

  /** The server lists its paths when it is asked for one that it lacks. */
  private static Set<String> routesOf(Door door) throws IOException {
    String known = Json.MAPPER.readTree(door.ask("GET", "/none", "").body()).path("error").asText();
    Set<String> routes = new TreeSet<>();
    for (String path : known.replace("known paths are ", "").split(", ", -1)) {
      String methods = ask(door, "PUT " + path, "any", "").body();
      Stream.of("GET", "POST").filter(methods::contains).forEach(m -> routes.add(m + " " + path));
    }
    return routes;
  }

  private static Set<String> pagesOwnRoutes() throws ReflectiveOperationException {
    Field table = Class.forName("io.tributary.common.page.PageRequest").getDeclaredField("OWN");
    table.setAccessible(true);
    Set<String> routes = new TreeSet<>();
    ((Map<?, ?>) table.get(null)).forEach((path, method) -> routes.add(method + " " + path));
    return routes;
  }

  private static Answer ask(Door door, String route, String name, String body) throws IOException {
    String[] parts = route.split(" ", -1);
    String path = parts[1].replaceFirst("/N$", "/0").replace("NAME", name);
    Answer answer = door.ask(parts[0], path, body);
    return answer.code() == 503 ? door.ask(parts[0], path, body) : answer; // on a busy machine
  }

  private List<String> othersJobs() {
    return now(server.jobs().list()).stream()
        .filter(job -> !"heart".equals(job.study()))
        .map(job -> String.join(" ", job.runId(), job.state(), job.modelDirectory()))
        .map(facts -> facts.contains("-done") ? facts : facts.replaceFirst(" [^ ]+$", ""))
        .toList();
  }

  private static void walk(Door door, Set<String> routes, List<String> hidden, List<String> secrets)
      throws IOException {
    for (String route : routes) {
      List<String> names = new ArrayList<>(List.of("heart-done"));
      if (route.contains("NAME")) {
        names.addAll(List.of("home", "north"));
        for (String name : hidden) {
          // Only the name that was asked may come back, as it does for one that nobody has.
          String absent = name.replaceFirst("^l", "x");
          Answer answer = ask(door, route, name, "");
          Answer usual = ask(door, route, absent, "");
          assertThat(answer.code() + answer.body().replace(name, absent))
              .as("%s for %s", route, name)
              .isEqualTo(usual.code() + usual.body());
        }
      }
      if (route.endsWith("/delete")) {
        names.remove("heart-done"); // the other routes need its files
      }
      for (String name : names) {
        assertThat(ask(door, route, name, "").body())
            .as("%s for %s", route, name)
            .doesNotContain("has no rule")
            .doesNotContain(secrets);
      }
      if (route.startsWith("POST") && !route.contains("NAME")) {
        for (JobSpec job : List.of(job("new", "lung", 1), job("new", null, 1))) {
          assertThat(ask(door, route, "", text(job)).code()).as(route).isNotEqualTo(201);
        }
      }
    }
  }

  /** The person without a limit asks first, since viewers share what was drawn for them. */
  private static void askOwnRoute(
      Person boss, Person limited, String route, List<String> hidden, List<String> secrets)
      throws IOException {
    String download = "/v1/tasks/" + hidden.get(hidden.size() - 1) + "/file";
    for (String query : List.of("", "?job=heart-done", "?job=lung-done")) {
      var unused = ask(boss::page, route + query, "", download);
      Answer answer = ask(limited::page, route + query, "", download);
      assertThat(query.contains("lung") ? answer.body().replace("lung-done", "") : answer.body())
          .as(route + query)
          .doesNotContain("has no rule", "ticket=")
          .doesNotContain(secrets);
    }
  }

  private static void requireReach(Door door, Set<String> routes, String name) throws IOException {
    Comparator<String> deletionLast = Comparator.comparing(route -> route.endsWith("/delete"));
    for (String route : routes.stream().sorted(deletionLast).toList()) {
      Answer answer = ask(door, route, name, "");
      assertThat(answer.code()).as(route + answer.body()).isNotIn(401, 403, 404, 500);
      assertThat(answer.body()).as(route).doesNotContain("there is no job", "limited to the");
    }
  }

  @Test
  void aLimitedPersonReachesNoOtherStudyThroughWhatTheySend() throws Exception {
    Person ada = new Person("operator", "ada", HEART);
    String theirs = view("lung-done").modelDigest();
    for (String path : List.of("/v1/jobs", "/v1/check", "/v1/plan", "/v1/weights")) {
      assertThat(ada.remote("POST", path, text(job("new", null, 1))).body())
          .contains("study is missing", "limited to the studies [heart]");
      assertThat(ada.page("POST", path, text(job("new", "lung", 1))).body())
          .contains("study is lung, but");
      for (String digest : List.of(theirs, view("loose-done").modelDigest())) {
        assertThat(
                ada.page("POST", path, text(startingFrom(job("new", "heart", 1), digest))).body())
            .contains("model.initial-weights belongs to a job outside your studies");
      }
    }
    assertThatThrownBy(() -> ada.commands.submit(job("lung-done", "heart", 1)))
        .hasMessage("the name lung-done is taken: give the new job another name");

    // A base that is an export of another study's model is known by its history.
    String base = "b".repeat(64);
    HistoryFile lungs =
        HistoryFile.of(new AdminClient(server.home()).history("lung-done")).orElseThrow();
    new StoredHistories(server.home()).keepOfBase(new HistoryFile(base, lungs.history()));
    assertThat(ada.page("POST", "/v1/jobs", text(onBase(base))).body())
        .contains("the base model belongs to a job outside your studies");
    assertThat(ada.page("POST", "/v1/jobs", text(onBase("c".repeat(64)))).body())
        .contains("lacks the base model");
    HistoryFile hearts = HistoryFile.of(ada.commands.history("heart-done")).orElseThrow();
    String disguise = new String(new HistoryFile(base, hearts.history()).bytes(), UTF_8);
    assertThat(ada.page("POST", "/v1/histories", disguise).code()).isEqualTo(409);

    // She goes on from her own model, and a deletion does not say who else uses it.
    String own = view("heart-done").modelDigest();
    assertThat(ada.commands.submit(startingFrom(job("more", "heart", 1), own)).study())
        .isEqualTo("heart");
    assertThat(auditOf(ada, false)).containsPattern("operator ada\",\"did\":\"submitted");
    finish(startingFrom(job("lung-more", "lung", 1), own));
    assertThat(ada.commands.delete("heart-done").kept())
        .singleElement()
        .asString()
        .endsWith("these jobs use it: more, jobs outside your studies.");
  }

  @Test
  void aModelsHistoryNamesItsOwnStudysJobThoughAnotherStudyHasTrainedTheSameWeights()
      throws Exception {
    finish(Kinds.with(Kinds.with(job("heart-done", "heart", 1), "study", "lung"), "name", "twin"));
    String weights = view("heart-done").modelDigest();
    assertThat(view("twin").modelDigest()).isEqualTo(weights);

    finish(startingFrom(job("more", "heart", 1), weights));

    assertThat(new Person("operator", "ada", HEART).get("/v1/jobs/more/history").body())
        .contains("heart-done")
        .doesNotContain("twin");
  }

  @Test
  void aLimitEndsThePersonsEarlierCertificateAndLinksAndOutlivesARestart() throws Exception {
    Person earlier = new Person("operator", "ada", null);
    assertThat(Files.readString(server.home().resolve("page-people/ada")))
        .doesNotContain("studies");
    assertThat(earlier.get("/v1/jobs").body()).contains("lung-done");
    Person ada = new Person("operator", "ada", HEART);
    assertThat(earlier.get("/v1/jobs").code()).isEqualTo(401);
    assertThat(earlier.remote("GET", "/v1/jobs", "").code()).isEqualTo(403);

    federation.closeAll();
    federation = new TlsFederation(directory);
    server = federation.start("home", 0, 1);
    assertThat(json(ada.get("/v1/jobs")).findValuesAsText("study")).containsExactly("heart");
    assertThat(now(server.jobs().list()))
        .extracting(JobView::study)
        .containsExactly("heart", "lung", null);
  }
}
