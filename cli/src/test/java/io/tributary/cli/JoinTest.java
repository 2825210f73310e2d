package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tributary.certs.SiteRegister;
import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.client.join.JoinListener;
import io.tributary.client.join.JoinRequest;
import io.tributary.client.join.Link;
import io.tributary.client.join.SiteJoin;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Requirement;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.simulation.LoopbackPort;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A site's certificate from invitation to revocation, by the commands, over real TLS. */
@Timeout(120)
class JoinTest {
  private static final String DATA = " --data ../examples/patients/north.csv --no-start";
  @TempDir Path directory;
  private final Deque<AutoCloseable> open = new ArrayDeque<>();
  private CoordinatorServer coordinator;
  private int port;

  @BeforeEach
  void serve() throws IOException {
    run(0, "certs init --dir ~pki --root-key ~stick/key");
    port = LoopbackPort.free();
    serve(false);
  }

  private void serve(boolean postQuantum) throws IOException {
    coordinator =
        CoordinatorServer.start(
            CoordinatorConfig.read(
                Files.writeString(
                    directory.resolve("coordinator.yaml"),
                    "{home: home, admin: {port: 0}, listen: {host: 127.0.0.1, port: %d}, tls: {directory: pki, require-post-quantum: %b}}"
                        .formatted(port, postQuantum))));
    open.push(coordinator);
  }

  @AfterEach
  void closeAll() throws Exception {
    while (!open.isEmpty()) {
      open.pop().close();
    }
  }

  private String[] words(String command) {
    return command
        .replace("~", directory + "/")
        .replace("THERE", "127.0.0.1:" + port)
        .split(" ", -1);
  }

  private String run(int exitCode, String command) {
    StringWriter out = new StringWriter();
    assertThat(
            Main.commandLine(words(command))
                .setOut(new PrintWriter(out))
                .setErr(new PrintWriter(out))
                .execute(words(command)))
        .as(out::toString)
        .isEqualTo(exitCode);
    return out.toString();
  }

  private Process tool(String command) throws IOException {
    assumeTrue(
        Files.isExecutable(Path.of("/usr/bin", words(command)[0])),
        words(command)[0] + " is not installed");
    Process process =
        new ProcessBuilder(words("/usr/bin/" + command)).redirectErrorStream(true).start();
    open.push(process::destroyForcibly);
    return process;
  }

  /**
   * What it prints; it is given a frame of an unknown kind, so that a coordinator answers and
   * closes.
   */
  private String openssl(String command) throws IOException {
    Process process = tool("openssl " + command);
    try (OutputStream in = process.getOutputStream()) {
      in.write(new byte[command.startsWith("s_client") ? 5 : 0]);
    } catch (IOException ended) {
      assertThat(command).startsWith("s_client");
    }
    return new String(process.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
  }

  private String invite(String site) {
    return "client join "
        + run(0, "certs invite --dir ~pki --address THERE --site " + site)
            .lines()
            .filter(line -> line.startsWith("tributary://"))
            .findFirst()
            .orElseThrow();
  }

  private ClientAgent start(String site) {
    ClientAgent agent =
        ClientAgent.open(
            SiteConfig.read(directory.resolve(site + "/client.yaml")), AgentOptions.standard());
    open.push(agent);
    agent.start();
    return agent;
  }

  private void train(String name) throws Exception {
    JobSummary summary =
        coordinator
            .run(
                JobSpec.fromYaml(
                    Files.readString(Path.of("../examples/patients/job.yaml"))
                        .replace("name: patients", "name: " + name)
                        .replace("cohort: 2", "cohort: 1")))
            .get();
    assertThat(summary.isCompleted()).as(summary.reason()).isTrue();
  }

  private X509Certificate certificate(String site) {
    return PemFiles.certificates(directory.resolve(site + "/site.pem")).get(0);
  }

  @Test
  @Tag("slow")
  void aSiteJoinsTrainsIsRevokedAndComesBackWithAnotherKey() throws Exception {
    String join = invite("north");
    assertThat(run(1, join + " --dir ~north --data ~none.csv")).contains("is missing");
    assertThat(run(3, join + " --dir ~north --data ~")).contains("the key would be trained on");
    assertThat(run(1, join.replaceFirst("[0-9a-f]{64}", "0".repeat(64)) + DATA + " --dir ~north"))
        .contains("The secret was not sent");
    assertThat(
            run(
                3,
                join.replaceFirst("/[0-9a-f]{32}/", "/" + "0".repeat(32) + "/")
                    + DATA
                    + " --dir ~north"))
        .contains("unknown");
    assertThat(run(0, join + DATA + " --dir ~north"))
        .contains("300 rows", "X25519MLKEM768", "agrees", "Never leaves");
    X509Certificate first = certificate("north");
    assertThat(Certificates.life(first)).isEqualTo(Duration.ofDays(30));
    assertThat(run(3, join + " --dir ~north --data ~other.csv"))
        .contains("data.path in", "other.csv");
    run(0, join + DATA + " --dir ~north");
    assertThat(run(3, join + DATA + " --dir ~thief")).contains("no invitation is open");
    ClientAgent north = start("north");
    train("before");

    assertThat(run(3, "certs revoke --dir ~pki --site nort")).contains("did you mean north?");
    run(0, "certs revoke --dir ~pki --site north");
    assertThat(north.ending().get().message()).contains("key is revoked");
    closeAll();
    serve(false);
    assertThat(run(1, "doctor --config ~north/client.yaml")).contains("key is revoked");
    assertThat(run(0, "certs list --dir ~pki")).containsPattern("north +revoked");

    String again = invite("north") + DATA + " --dir ~north";
    closeAll();
    assertThat(run(1, again)).contains("the invitation was not used", "the same command again");
    serve(false);
    run(0, again);
    assertThat(certificate("north").getPublicKey()).isNotEqualTo(first.getPublicKey());
    start("north");
    train("after");
  }

  @Test
  @Tag("slow")
  void twoFilesDoWhatALineDoesAndAnOldCertificateRenewsItself() throws Exception {
    run(0, "certs request --site north --dir ~north");
    run(3, "certs sign --request ~north/site.csr --dir ~pki --site south --out ~signed.pem");
    run(0, "certs sign --request ~north/site.csr --dir ~pki --site north --out" + " ~signed.pem");
    run(0, "client join ~signed.pem --dir ~north" + DATA);
    PublicKey key = certificate("north").getPublicKey();
    SiteRegister then =
        new SiteRegister(
            directory.resolve("pki"), Clock.offset(Clock.systemUTC(), Duration.ofDays(-25)));
    Files.write(
        directory.resolve("north/site.pem"),
        PemFiles.pem(then.sign(new SiteName("north"), key, Duration.ofDays(30))));
    assertThat(run(0, "doctor --config ~north/client.yaml")).contains("north expires in 4 days");
    assertThat(run(0, "doctor --dir ~pki")).contains("north expires in 4 days");
    X509Certificate old = certificate("north");
    try (WatchService changes = directory.getFileSystem().newWatchService()) {
      directory
          .resolve("north")
          .register(
              changes, StandardWatchEventKinds.ENTRY_CREATE, StandardWatchEventKinds.ENTRY_MODIFY);
      start("north");
      train("job");
      while (certificate("north").equals(old)) {
        WatchKey changed = changes.take();
        changed.pollEvents();
        changed.reset();
      }
    }
    assertThat(certificate("north").getPublicKey()).isEqualTo(key);
    assertThat(run(0, "doctor --config ~north/client.yaml")).doesNotContain("WARNING");
    run(0, "client receipts verify --config ~north/client.yaml");
  }

  @Test
  @Tag("slow")
  void aRealProxyCarriesItWithAndWithoutAPassword() throws Exception {
    for (String site : List.of("open", "locked")) {
      int proxy = LoopbackPort.free();
      boolean locked = site.equals("locked");
      Files.writeString(
          directory.resolve("proxy"),
          "Port %d\nListen 127.0.0.1\nConnectPort %d\n%s"
              .formatted(proxy, port, locked ? "BasicAuth me sesame\n" : ""));
      String join = invite(site) + DATA + " --dir ~" + site + " --proxy http://";
      assertThat(run(1, join + "127.0.0.1:" + proxy)).contains("made no tunnel");
      BufferedReader log = tool("tinyproxy -d -c ~proxy").inputReader();
      assertThat(log.lines().anyMatch(line -> line.contains("Accepting connections"))).isTrue();
      if (locked) {
        assertThat(run(1, join + "me:wrong@127.0.0.1:" + proxy))
            .contains("another name and password")
            .doesNotContain("wrong");
      }
      assertThat(
              run(0, join + (locked ? "me:sesame@" : "") + "127.0.0.1:" + proxy)
                  + run(0, "client start --print-config --config ~" + site + "/client.yaml"))
          .doesNotContain("sesame");
      assertThat(log.lines().anyMatch(line -> line.contains("CONNECT 127.0.0.1:" + port))).isTrue();
    }
    start("locked");
    train("job");
  }

  @Test
  @Tag("slow")
  void opensslAgreesWithTheDoctorAndResumesNoRevokedSession() throws Exception {
    String join = invite("north");
    String guest =
        "s_client -ign_eof -alpn tributary/1 -connect THERE -verify_ip 127.0.0.1 -groups X25519"
            + " -CAfile ~pki/ca.pem";
    String site =
        guest + " -cert ~north/site.pem -cert_chain ~pki/issuer.pem -key ~north/site-key.pem";
    assertThat(openssl(guest + " -sess_out ~guest")).contains("frame kind");
    run(0, join + DATA + " --dir ~north");
    assertThat(openssl(guest)).contains("certificate required");
    assertThat(openssl(guest + " -sess_in ~guest")).doesNotContain("frame kind");

    JsonNode doctor =
        new ObjectMapper()
            .readTree(run(0, "doctor --connect THERE --ca ~pki/ca.pem --output json"));
    String seen =
        openssl(site + " -sess_out ~session -ciphersuites " + doctor.path("cipher").asText());
    assertThat(doctor.path("verified").asText()).isEqualTo("yes");
    assertThat(seen)
        .contains("Verification: OK", "New, " + doctor.path("protocol").asText(), "frame kind");
    Files.writeString(directory.resolve("seen"), seen.substring(seen.indexOf("-----BEGIN")));
    assertThat(openssl("x509 -in ~seen -noout -fingerprint -sha256").replace(":", ""))
        .containsIgnoringCase(doctor.path("certificate").asText());
    assertThat(openssl("x509 -in ~pki/ca.pem -noout -fingerprint -sha256").replace(":", ""))
        .containsIgnoringCase(doctor.path("root").asText());
    run(0, "certs init --dir ~other");
    assertThat(run(1, "doctor --connect THERE --ca ~other/ca.pem")).contains("another authority");
    assertThat(openssl(site.replace("~pki/ca", "~other/ca"))).contains("Verification error");

    String verify =
        "verify -x509_strict -purpose sslclient -CAfile ~pki/ca.pem -untrusted ~pki/issuer.pem"
            + " -crl_check -CRLfile ~pki/crl.pem ~north/site.pem";
    assertThat(openssl(verify)).endsWith(": OK\n");
    run(0, "doctor --connect THERE --config ~north/client.yaml");
    run(0, "certs revoke --dir ~pki --site north");
    assertThat(openssl(verify)).contains("certificate revoked");
    assertThat(run(1, "doctor --connect THERE --config ~north/client.yaml")).contains("revoked");
    assertThat(openssl(site + " -sess_in ~session -ciphersuites " + doctor.path("cipher").asText()))
        .contains("Reused, TLSv1.3", "key is revoked");

    closeAll();
    serve(true);
    assertThat(openssl(site)).contains("handshake failure");
    run(0, invite("south") + DATA + " --dir ~south --require-post-quantum");
  }

  @Test
  void thePrintedConfigurationHasTheDefaultBudget() throws IOException {
    String file =
        "{coordinator: {host: h, port: 1}, home: h, tls: {certificate: c, key: k, ca: a}, data: t.csv, policy: {require: %s}}";
    String print = "client start --print-config --config ~site.yaml";
    Files.writeString(directory.resolve("site.yaml"), file.formatted("secure-aggregation"));
    String printed = run(0, print);
    assertThat(printed).contains("epsilon: 8.0", "secure-aggregation");
    Files.writeString(directory.resolve("site.yaml"), printed);
    assertThat(run(0, print)).isEqualTo(printed);
    Files.writeString(directory.resolve("site.yaml"), file.formatted("nothing"));
    assertThat(run(0, print)).doesNotContain("epsilon");
  }

  @Test
  void aJavaProgramJoinsWithoutTheCommand() {
    String invitation =
        run(0, "certs invite --dir ~pki --address THERE --site north")
            .lines()
            .filter(line -> line.startsWith("tributary:"))
            .findFirst()
            .orElseThrow();
    JoinRequest request =
        new JoinRequest(
            directory.resolve("north"),
            Path.of("../examples/patients/north.csv"),
            Map.of(),
            null,
            false,
            null,
            List.of(),
            false,
            null,
            false,
            false,
            null);
    SiteConfig site =
        SiteConfig.read(new SiteJoin(request, JoinListener.SILENT).join(invitation).file());
    assertThat(Link.of(site.coordinator().route(), site.tls()).failure()).isNull();
  }

  @Test
  void aScriptStatesItsChoicesOrIsToldThatItMadeNone() throws IOException {
    String north = invite("north") + " --dir ~north" + DATA;
    assertThat(run(2, north + " --require masks")).contains("--require is 'masks'");
    assertThat(run(0, north + " --require secure-aggregation --person-column id"))
        .contains("This site requires secure-aggregation.");
    SiteConfig site = SiteConfig.read(directory.resolve("north/client.yaml"));
    assertThat(site.policy().require()).isEqualTo(Requirement.SECURE_AGGREGATION);
    assertThat(site.data().person()).isEqualTo("id");
    assertThat(run(3, north + " --require nothing")).contains("policy.require in");

    assertThat(run(0, invite("south") + " --dir ~south" + DATA)).contains("not chosen");
    assertThat(
            ConfigReader.readYamlKeys(directory.resolve("south/client.yaml"))
                .path("policy")
                .has("require"))
        .isFalse();
  }

  @Test
  void joiningSaysWhatWouldKeepTheSiteFromStarting() throws IOException {
    Files.writeString(
        directory.resolve("visits.csv"), "patient_id,age\n" + "7,50\n8,61\n9,44\n".repeat(20));
    assertThat(run(0, invite("north") + " --dir ~north --data ~visits.csv --no-start"))
        .contains("add `person: patient_id`");
  }

  @Test
  void aSiteOfAJavaProgramJoinsWithoutDataAndTheCommandCannotStartIt() {
    assertThat(run(0, invite("north") + " --dir ~north --own-trainer"))
        .contains("ClientAgent.open")
        .doesNotContain("client start");
    assertThat(SiteConfig.read(directory.resolve("north/client.yaml")).data()).isNull();
    assertThat(run(2, "client start --config ~north/client.yaml"))
        .contains("client.yaml: data is missing");
  }

  @Test
  void aSiteWhoseTrainerLoadsItsOwnDataJoinsWithoutAny() throws IOException {
    String join = invite("north") + " --dir ~north --no-start";
    assertThat(run(2, join)).contains("--data is missing", "--trainers");
    join += " --trainers ~trainers.yaml";
    Path listed = directory.resolve("trainers.yaml");
    Files.writeString(
        listed, "trainers: [{program: app.py, kind: process, command: [python3, app.py, '010']}]");
    assertThat(run(1, join)).contains("app.py is missing");
    Files.writeString(directory.resolve("app.py"), "pass");
    run(0, join);
    run(0, join);

    SiteConfig written = SiteConfig.read(directory.resolve("north/client.yaml"));
    assertThat(written.data()).isNull();
    assertThat(written.trainers().get(0).command()).containsExactly("python3", "app.py", "010");
    assertThat(written.trainers().get(0).directory()).isEqualTo(directory.toString());
    Files.writeString(listed, Files.readString(listed).replace("010", "2"));
    assertThat(run(3, join)).contains("differ");
  }
}
