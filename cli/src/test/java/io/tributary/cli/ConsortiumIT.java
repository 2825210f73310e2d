package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.views.JobReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A rehearsal with real processes: six sites with two data sets each, and twelve jobs of four
 * kinds. The operator only submits, backs up and restores.
 */
@Tag("slow")
@Timeout(900)
@Tag("heavy")
class ConsortiumIT extends ExampleFederation {
  private static final List<String> SITES = List.of("a", "b", "c", "d", "e", "f");
  private static final String TRAINING =
      """
      rounds: 6
      model: {preset: logistic-regression}
      data: {features: [{name: %s, kind: number, range: [-5, 6]}], label: {name: kind, classes: [ill, well]}}
      local: {learning-rate: 0.05, batch-size: 32, steps: 2}
      """;
  private static final String MASKED = TRAINING + "privacy: {masked: true}\n";
  private static final String ANALYSIS =
      "analysis: {method: logistic, outcome: {name: kind, values: [ill, well]}, covariates: [{name: %s}]}\n";
  private static final String STATISTICS = "objective: statistics\ndata: {columns: [%s]}\n";
  private static final String ALL = "round: {cohort: 6}";
  private static final String LABS = "dataset: labs\n";

  private final Map<String, Process> processes = new HashMap<>();
  private final Map<String, String> refusals = new HashMap<>(); // by job
  private String config = "machine/coordinator.yaml";

  @Test
  void everyGoodJobCompletesAndEveryBadOneEndsWithItsCause() throws Exception {
    writeFederation();
    startCoordinator();
    startSites("abcd");
    startSites("e");
    startSites("f");

    submit("counts", STATISTICS, "age", ALL);
    queue("mistyped", TRAINING, "aeg", ALL);
    submit("killed", lasting(TRAINING), "age", ALL);
    awaitJob("killed", job -> job.round() >= 1);
    kill("e");
    kill("coordinator");
    assertThat(awaitJob("killed", job -> true).round()).isLessThan(30);
    startCoordinator();
    startSites("e");
    awaitEnd("killed");

    submit("absent", lasting(MASKED), "age", ALL);
    awaitJob("absent", job -> job.round() >= 1);
    kill("f");
    submit("odds", ANALYSIS, "age", ALL);
    queue("no-data-set", TRAINING, "age", "dataset: xrays\n" + ALL);
    submit("labs-odds", ANALYSIS, "crp", LABS + "sites: [a, b, c]");
    submit("labs-model", TRAINING, "crp", LABS + "round: {cohort: 4}"); // e declines
    submit("no-site", STATISTICS, "age", "sites: [a, z]");
    submit("labs-masked", MASKED, "crp", LABS + "sites: [a, b, c]");
    awaitEnd("labs-masked");
    assertThat(awaitJob("absent", job -> true).state()).isEqualTo("running");
    assertThat(awaitJob("odds", job -> true).reason()).isEqualTo("waits for f: not connected");

    run(0, "coordinator backup --out ~elsewhere --config ~" + config);
    kill("coordinator");
    ScratchDirectory.deleteTree(directory.resolve("machine"));
    config = "elsewhere/coordinator.yaml";
    startCoordinator();
    queue("labs-at-e", ANALYSIS, "crp", LABS + "sites: [d, e]");
    submit("labs-counts", STATISTICS, "crp", LABS + "sites: [a, f]");
    startSites("f");

    for (String good :
        List.of(
            "counts",
            "killed",
            "absent",
            "odds",
            "labs-odds",
            "labs-model",
            "labs-masked",
            "labs-counts")) {
      JobView job = awaitEnd(good);
      assertThat(job.state()).as("%s", job).isEqualTo("completed");
    }
    Map<String, String> causes =
        Map.of(
            "mistyped",
            "no column for aeg",
            "no-data-set",
            "xrays",
            "no-site",
            "z: no site of this name",
            "labs-at-e",
            "(Declined by|without) e");
    for (Map.Entry<String, String> bad : causes.entrySet()) {
      String cause = refusals.get(bad.getKey());
      if (cause == null) {
        JobView job = awaitEnd(bad.getKey());
        assertThat(job.state()).isEqualTo("failed");
        cause = job.reason();
      }
      assertThat(cause)
          .containsPattern(bad.getValue())
          .doesNotContainPattern("within \\d"); // no wait ran out
    }
    assertThat(awaitEnd("absent").sites()).isEqualTo(SITES);
    assertThat(awaitEnd("labs-model").missingSites()).containsOnlyKeys("e", "f");
    assertThat(directory.resolve("events.txt"))
        .content()
        .contains("Job odds waits for f")
        .doesNotContainPattern("(?s)Job counts waits.*Job counts waits");
    run(0, "log verify --config ~" + config);
    run(0, "audit verify --config ~" + config);
    for (String site : SITES) {
      run(0, "client receipts verify --config ~" + site + ".yaml");
    }
  }

  /** Long enough to be killed in its middle. */
  private static String lasting(String kind) {
    return kind.replace("rounds: 6", "rounds: 30");
  }

  private void writeFederation() throws IOException {
    int port;
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
    run(0, "certs init --dir ~machine/pki");
    Files.writeString(
        directory.resolve(config),
        """
        listen: {host: 127.0.0.1, port: %d}
        admin: {port: 0}
        home: home
        tls: {directory: pki}
        on-event: cat >> '%s'
        """
            .formatted(port, directory.resolve("events.txt")));
    Random random = new Random(1);
    for (String site : SITES) {
      run(0, "certs issue --dir ~machine/pki --site " + site);
      Files.move(directory.resolve("machine/pki/sites/" + site), directory.resolve(site));
      writeTable(site + "/patients.csv", "age", random);
      writeTable(site + "/labs.csv", site.equals("e") ? "sodium" : "crp", random);
      Files.writeString(
          directory.resolve(site + ".yaml"),
          """
          coordinator: {host: 127.0.0.1, port: %d}
          home: SITE/home
          tls: {certificate: SITE/site.pem, key: SITE/site-key.pem, ca: SITE/ca.pem}
          data: SITE/patients.csv
          datasets: {labs: SITE/labs.csv}
          """
              .formatted(port)
              .replace("SITE", site));
    }
  }

  private void writeTable(String file, String column, Random random) throws IOException {
    StringBuilder rows = new StringBuilder(column + ",kind\n");
    for (int row = 0; row < 200; row++) {
      rows.append(
          String.format(
              Locale.ROOT,
              "%.4f,%s%n",
              row % 2 + random.nextGaussian(),
              row % 2 == 0 ? "ill" : "well"));
    }
    Files.writeString(directory.resolve(file), rows);
  }

  private void launch(String name, String arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of(arguments.split(" ", -1)));
    command.add(0, Path.of(System.getProperty("tributary.dist"), "bin/tributary").toString());
    Process process =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve(name + ".log").toFile())
            .start();
    processes.put(name, process);
    open.push(() -> process.destroyForcibly().waitFor());
  }

  private void startCoordinator() throws Exception {
    launch("coordinator", "coordinator start --config " + config);
    while (!Files.readString(directory.resolve("coordinator.log")).contains("listening on port")) {
      poll();
    }
  }

  /** Starts one process, with a site for each letter. */
  private void startSites(String letters) throws IOException {
    launch(letters, "client start" + letters.replaceAll("[a-z]", " --config $0.yaml"));
  }

  private void kill(String name) throws InterruptedException {
    processes.remove(name).destroyForcibly().waitFor();
  }

  private void submit(String name, String kind, String column, String keys) throws IOException {
    Files.writeString(
        directory.resolve("job.yaml"), "name: " + name + "\n" + kind.formatted(column) + keys);
    run(0, "job submit --job ~job.yaml --config ~" + config);
  }

  /** Submits a bad job. It is refused at once only if enough sites are there to decline it. */
  private void queue(String name, String kind, String column, String keys) {
    String job = "name: " + name + "\n" + kind.formatted(column) + keys;
    try {
      new AdminClient(directory.resolve(config).resolveSibling("home"))
          .submitBody(job.getBytes(StandardCharsets.UTF_8), uploaded -> {});
    } catch (UserErrorException e) {
      assertThat(e.kind()).isEqualTo(UserErrorException.Kind.REFUSED);
      refusals.put(name, e.getMessage());
    }
  }

  private JobView awaitEnd(String name) throws Exception {
    return awaitJob(name, job -> false);
  }

  /** Returns the job once it is as wanted, or does not go on by itself. */
  private JobView awaitJob(String name, Predicate<JobView> wanted) throws Exception {
    JobReader jobs = AdminClient.orHome(directory.resolve(config).resolveSibling("home"));
    while (true) {
      try {
        JobView job = jobs.job(name).job();
        if (wanted.test(job) || !Set.of("queued", "running").contains(job.state())) {
          return job;
        }
      } catch (UserErrorException e) {
        assertThat(e).hasMessageContaining("too busy");
      }
      poll();
    }
  }

  private void poll() throws Exception {
    for (Map.Entry<String, Process> each : processes.entrySet()) {
      if (!each.getValue().isAlive()) {
        throw new AssertionError(Files.readString(directory.resolve(each.getKey() + ".log")));
      }
    }
    TimeUnit.MILLISECONDS.sleep(100); // polling, as a person does
  }
}
