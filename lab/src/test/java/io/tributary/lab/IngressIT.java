package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.util.ResourceLeakDetector;
import io.tributary.certs.SiteRegister;
import io.tributary.cli.Main;
import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.NewModelDirectory;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Route;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.lab.link.FaultyLink;
import io.tributary.simulation.LoopbackPort;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A coordinator behind a real nginx, as the guide for an IT department sets it up. */
@Tag("slow")
@Timeout(240)
class IngressIT {
  private static final String CA = " --https-ca ~nginx/ca.pem";
  private static final String TABLE = " --data ../examples/patients/north.csv";
  private static final String REMOTE = " --coordinator URL --identity ~pki/people/ada" + CA;

  @TempDir Path directory;
  private final Deque<AutoCloseable> open = new ArrayDeque<>();
  private Nginx nginx;
  private String url;
  private CoordinatorServer coordinator;

  @BeforeEach
  void serve() throws Exception {
    // The paranoid level takes a stack trace for every eight bytes that a WebSocket masks.
    ResourceLeakDetector.Level level = ResourceLeakDetector.getLevel();
    ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
    open.push(() -> ResourceLeakDetector.setLevel(level));
    nginx = new Nginx(directory.resolve("nginx"));
    open.push(nginx);
    nginx.start(nginx.server());
    url = "https://localhost:" + nginx.port + "/tributary";
    run(0, "certs init --dir ~pki");
    run(0, "certs issue --dir ~pki --operator ada");
    startCoordinator("pki", url);
  }

  private void startCoordinator(String pki, String publicUrl) throws IOException {
    String yaml =
        "home: home-of-%s\ntls: {directory: %1$s}\nadmin: {port: 0}\n".formatted(pki)
            + Nginx.printed("yaml")
                .replace("127.0.0.1}", "127.0.0.1, port: 0}")
                .replace(
                    "\"https://fed.example.org/tributary\"",
                    "\"%s\", port: %d".formatted(publicUrl, nginx.coordinatorPort));
    coordinator =
        CoordinatorServer.start(
            CoordinatorConfig.read(Files.writeString(directory.resolve("coordinator.yaml"), yaml)));
    open.push(coordinator);
  }

  @AfterEach
  void closeAll() throws Exception {
    while (!open.isEmpty()) {
      open.pop().close();
    }
  }

  /** Runs a command, in which {@code ~} is the test's directory and URL that of the ingress. */
  private String run(int exitCode, String command) {
    String[] words = command.replace("URL", url).replace("~", directory + "/").split(" ", -1);
    StringWriter said = new StringWriter();
    int ended =
        Main.commandLine(words)
            .setOut(new PrintWriter(said))
            .setErr(new PrintWriter(said))
            .execute(words);
    assertThat(ended).as(said::toString).isEqualTo(exitCode);
    return said.toString();
  }

  /** Invites a site, and returns the command with which it joins. */
  private String invite(String site, String options) {
    String line =
        run(0, "certs invite --site " + site + options)
            .lines()
            .filter(each -> each.startsWith("tributary://"))
            .findFirst()
            .orElseThrow();
    return "client join %s --no-start --threads 1 --dir ~%s".formatted(line, site);
  }

  private ClientAgent start(String site) throws IOException {
    Path file = directory.resolve(site + "/client.yaml");
    if (!Files.readString(file).contains("reconnect")) {
      Files.writeString(file, "reconnect: {longest-millis: 500}\n", StandardOpenOption.APPEND);
    }
    ClientAgent agent = ClientAgent.open(SiteConfig.read(file), AgentOptions.standard());
    open.push(agent);
    agent.start();
    return agent;
  }

  private static void await(Callable<Boolean> condition) throws Exception {
    while (!condition.call()) {
      TimeUnit.MILLISECONDS.sleep(20); // polling: neither nginx nor a file calls back
    }
  }

  private void submit(String name) throws IOException {
    Files.writeString(
        directory.resolve("job.yaml"),
        """
        name: %s
        rounds: 2
        model: {from: tiny, context-length: 48, tuning: {kind: full}}
        data: {classes: [visit, bill]}
        local: {steps: 2, batch-size: 2}
        round: {cohort: 3, quorum: 3, max-attempts: 1}
        """
            .formatted(name));
    run(0, "job submit --job ~job.yaml" + REMOTE);
  }

  private String modelOf(String name) throws Exception {
    JobSummary summary = coordinator.jobs().ended(name).get();
    assertThat(summary.outcome()).as(summary.reason()).isEqualTo("completed");
    return summary.modelDigest();
  }

  @Test
  void sitesFineTuneBesideADirectOneAndLoseNothingToARestartOrAnIdleTimeout() throws Exception {
    TransformerConfig tiny = new TransformerConfig(256, 64, 2, 2, 256, 48);
    String unusedDigest =
        NewModelDirectory.write(
            directory.resolve("tiny"),
            "tiny",
            0,
            tiny,
            InitialWeights.create(tiny.layout(), 1),
            Map.of());
    FaultyLink link = FaultyLink.to(nginx.port);
    open.push(link);
    String texts = " --text text --label topic --data ../examples/messages/";
    String viaLink = " --address https://localhost:" + link.port() + "/tributary";
    String direct = " --address localhost:" + coordinator.port();
    run(0, invite("north", " --dir ~pki" + viaLink) + texts + "north.csv" + CA);
    assertThat(run(0, invite("south", " --dir ~pki") + texts + "south.csv" + CA))
        .contains(url + ", TLSv1.3");
    run(0, invite("west", " --dir ~pki" + direct) + texts + "south.csv");
    start("north");
    start("south");
    start("west");
    submit("calm");
    String undisturbed = modelOf("calm");
    long updateBytes = link.upBytes() / 2;
    assertThat(updateBytes).as("an update of several chunks").isGreaterThan(4 * (64 << 10));

    long half = link.upBytes() + updateBytes / 2;
    link.holdAt(half);
    submit("disturbed");
    await(() -> link.upBytes() >= half - (16 << 10)); // the link passes 16 KiB at a time
    nginx.start("proxy_read_timeout 2s;" + nginx.server());
    await(() -> nginx.log().contains("upstream timed out")); // south waits for north
    link.flow();
    assertThat(modelOf("disturbed")).isEqualTo(undisturbed);
    nginx.start(nginx.server());
    for (String site : new String[] {"north", "south"}) {
      run(0, "client receipts verify --config ~" + site + "/client.yaml");
    }
  }

  @Test
  void aSiteWaitsOutARestartOfTheCoordinatorRenewsAndStaysOutOnceRevoked() throws Exception {
    run(0, "certs request --site north --dir ~north");
    run(0, "certs sign --request ~north/site.csr --dir ~pki --site north --out ~signed.pem");
    run(0, "client join ~signed.pem --no-start --dir ~north" + TABLE + CA);
    Path own = directory.resolve("north/site.pem");
    Clock earlier = Clock.offset(Clock.systemUTC(), Duration.ofDays(-25));
    Files.write(
        own,
        PemFiles.pem(
            new SiteRegister(directory.resolve("pki"), earlier)
                .sign(
                    new SiteName("north"),
                    PemFiles.certificates(own).get(0).getPublicKey(),
                    Duration.ofDays(30))));
    X509Certificate old = PemFiles.certificates(own).get(0);

    coordinator.close();
    ClientAgent north = start("north");
    await(() -> run(0, "audit show --config ~north/client.yaml").contains("answered 502"));
    startCoordinator("pki", url);
    await(() -> !PemFiles.certificates(own).get(0).equals(old));
    assertThat(run(0, "site list" + REMOTE)).contains("north", "127.0.0.1");
    assertThat(run(0, "audit show --output json --with connected" + REMOTE))
        .contains("\"peer\":\"127.0.0.1\""); // the proxy's own address would have a port

    run(0, "certs revoke --dir ~pki --site north");
    assertThat(north.ending().get().message()).contains("key is revoked");
    north.close();
    assertThat(start("north").ending().get().message()).contains("key is revoked");
    assertThat(run(1, "doctor --config ~north/client.yaml")).contains("key is revoked");
  }

  @Test
  void aDirectSiteMovesToANewRootBehindTheIngress() throws Exception {
    run(0, invite("north", " --dir ~pki --address localhost:" + coordinator.port()) + TABLE);
    coordinator.close();
    run(0, "certs init --dir ~new");
    assertThatThrownBy(() -> startCoordinator("new", "https://fed.example.org/tributary"))
        .hasMessageContaining("certs issue --coordinator --host fed.example.org");
    startCoordinator("new", url);
    String join = invite("north", " --dir ~new") + " --new-root";
    assertThat(run(1, join)).contains("not from a trusted authority", "--https-ca");
    run(0, join + CA);
    assertThat(run(0, "doctor --config ~north/client.yaml")).contains(url);
  }

  @Test
  void aSiteJoinsThroughItsOutgoingProxy() throws Exception {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/tinyproxy")), "tinyproxy is not installed");
    int port = LoopbackPort.free();
    String join =
        invite("north", " --dir ~pki") + TABLE + CA + " --proxy http://me:sesame@127.0.0.1:" + port;
    assertThat(run(1, join)).contains("made no tunnel to " + url);
    Path file =
        Files.writeString(
            directory.resolve("proxy"),
            "Port %d\nListen 127.0.0.1\nConnectPort %d\nBasicAuth me sesame\n"
                .formatted(port, nginx.port));
    Process proxy =
        new ProcessBuilder("/usr/bin/tinyproxy", "-d", "-c", file.toString())
            .redirectErrorStream(true)
            .start();
    open.push(proxy::destroyForcibly);
    BufferedReader log = proxy.inputReader();
    assertThat(log.lines().anyMatch(line -> line.contains("Accepting connections"))).isTrue();
    assertThat(run(1, join.replace("sesame", "wrong"))).contains("another name and password");
    run(0, join);
    assertThat(log.lines().anyMatch(line -> line.contains("CONNECT localhost:" + nginx.port)))
        .isTrue();
    start("north");
    await(() -> run(0, "site list" + REMOTE).contains("north"));
  }

  @Test
  void eachMistakeInTheProxyGetsItsRemedy() throws Exception {
    String doctor = "doctor --ca ~pki/ca.pem" + CA + " --connect URL";
    assertThat(run(0, doctor)).contains("TLSv1.3");
    assertThat(run(1, doctor + "/other")).contains("answered 404", "ingress.url");
    Map<String, String> remedies =
        Map.of(
            "return 302 https://login.example.org/?token=secret;",
            "a redirect to https://login.example.org/, which is not followed",
            "return 401;",
            "exempt this path",
            "return 200 welcome;",
            "this is no coordinator's ingress");
    for (Map.Entry<String, String> mistake : remedies.entrySet()) {
      nginx.start(nginx.server().replace("proxy_pass", mistake.getKey() + " proxy_pass"));
      assertThat(run(1, doctor)).contains(mistake.getValue());
    }
    nginx.start(nginx.server().replaceAll("proxy_set_header Upgrade.*", ""));
    assertThat(run(1, "job list" + REMOTE)).contains("does not pass WebSockets");
    nginx.start(nginx.server().replaceAll("proxy_set_header X-Forwarded-For.*", ""));
    assertThat(run(1, doctor)).contains("last entry of X-Forwarded-For");
  }

  @Test
  void anUploadKeepsOneConnectionAndGoesOnAfterACutAndARestart() throws Exception {
    TransformerConfig model = new TransformerConfig(256, 256, 2, 2, 1024, 48);
    String unusedDigest =
        NewModelDirectory.write(
            directory.resolve("base"),
            "base",
            0,
            model,
            InitialWeights.create(model.layout(), 1),
            Map.of());
    Files.writeString(
        directory.resolve("job.yaml"),
        "{name: cut, sites: [north], model: {from: base, context-length: 48}}");
    FaultyLink link = FaultyLink.to(nginx.port);
    open.push(link);
    link.cutAt(List.of(1_500_000L));
    link.holdAt(4_000_000);
    CompletableFuture<String> submitted =
        CompletableFuture.supplyAsync(() ->
            run(
                0,
                "job submit --job ~job.yaml"
                    + REMOTE.replace("URL", "https://localhost:" + link.port() + "/tributary")));
    await(() -> submitted.isDone() || link.upBytes() >= 4_000_000 - (16 << 10));
    assertThat(link.cuts()).isOne();
    assertThat(link.connections()).isEqualTo(2);
    coordinator.close();
    link.flow();
    await(() -> nginx.log().contains("Connection refused"));
    startCoordinator("pki", url);
    assertThat(submitted.get()).contains("cut");
  }

  @Test
  void aKeptConnectionEndsWithItsCertificate() {
    AdminClient ada =
        new AdminClient(
            Route.to(url).trusting(directory.resolve("nginx/ca.pem")),
            directory.resolve("pki/people/ada"));
    assertThat(ada.jobs()).isEmpty();
    run(0, "certs revoke --dir ~pki --person ada");
    assertThatThrownBy(ada::jobs).hasMessageContaining("is revoked");
  }

  @Test
  void pythonRunsAJobThroughItAndOutlastsACut() throws Exception {
    run(0, invite("north", " --dir ~pki") + TABLE + CA);
    start("north");
    FaultyLink link = FaultyLink.to(nginx.port);
    open.push(link);
    link.cutAt(List.of(10_000L));
    String script =
        """
        import pathlib, sys, tributary
        federation = tributary.Federation(sys.argv[1], sys.argv[2] + "/pki/people/ada", https_ca=sys.argv[2] + "/nginx/ca.pem")
        assert not any(federation.jobs() for _ in range(100))
        job = pathlib.Path(sys.argv[2], "job.yaml")
        job.write_text(open("../examples/patients/job.yaml").read().replace("cohort: 2", "cohort: 1") + "# long\\n" * 10000)
        print("AUC", federation.follow(federation.submit(job))["auc"][-1] > 0.6)
        """;
    ProcessBuilder python =
        new ProcessBuilder(
                System.getenv().getOrDefault("TRIBUTARY_TEST_PYTHON", "/usr/bin/python3"),
                "-Bc",
                script,
                "https://localhost:" + link.port() + "/tributary",
                directory.toString())
            .redirectErrorStream(true);
    python.environment().put("PYTHONPATH", "../python");
    assertThat(new String(python.start().getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .endsWith("AUC True\n");
    assertThat(link.cuts()).isOne();
    assertThat(link.connections()).isEqualTo(2);
  }
}
