package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.common.config.Kinds;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.results.JobView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Five jobs in a row at four unequal sites that require secure aggregation, over TLS and by the
 * commands that people give. No job file has a key for privacy.
 */
@Tag("slow")
@Timeout(240)
class OrdinaryStudyTest extends ExampleFederation {
  private static final String CONFIG = " --config ~coordinator.yaml";
  private static final Map<String, Integer> ROWS =
      new TreeMap<>(Map.of("a", 300, "b", 200, "c", 150, "d", 120));

  enum Model {
    LANGUAGE_MODEL(
        "text: [text]",
        "rounds: 3, schedule: plain, model: {from: tiny, context-length: 32}, data: {held-out-share: 0.2}, local: {steps: 2, batch-size: 4, learning-rate: 0.0%d}"),
    CLASSIFIER(
        "text: [text], label: label",
        "model: {from: tiny, context-length: 32, tuning: {kind: head-only}}, data: {classes: [x, y], held-out-share: 0.2}, seed: %d"),
    TABLE(
        "",
        "model: {preset: logistic-regression}, data: {label: {name: label, classes: [x, y]}, features: [{name: id, range: [0, 5000]}, {name: dose, range: [0, %d]}]}, seed: %1$d");

    private final String reading;
    private final String keys;

    Model(String reading, String keys) {
      this.reading = reading;
      this.keys = keys;
    }

    private String record(int i) {
      String label = i % 3 == 0 || i % 7 == 0 ? "x" : "y";
      return switch (this) {
        case LANGUAGE_MODEL -> "{'text': '%d bottles on the wall'}".formatted(i);
        case CLASSIFIER ->
            "{'text': '%d %s', 'label': '%s'}".formatted(i, i % 3 == 0 ? "a" : "b", label);
        case TABLE -> "{'id': %d, 'dose': %d, 'label': '%s'}".formatted(i, i % 3, label);
      };
    }
  }

  /** Stops the site that reaches it in one of its next updates, until it is released. */
  private static final class Hold implements CrashPoint {
    final AtomicInteger updatesLeft = new AtomicInteger(-1);
    final CompletableFuture<Boolean> reached = new CompletableFuture<>();
    final CompletableFuture<Boolean> released = new CompletableFuture<>();

    @Override
    public void reached(CrashMoment moment) {
      if (moment == CrashMoment.UPDATE_TRAINED && updatesLeft.decrementAndGet() == 0) {
        reached.complete(true);
        boolean _ = released.join();
      }
    }
  }

  private final Map<String, ClientAgent> agents = new HashMap<>();
  private final Map<String, Hold> holds = new HashMap<>();
  private Model model;
  private AdminClient admin;

  @ParameterizedTest
  @EnumSource
  void everyJobCompletesAndOnlyWhatCouldShowASiteWaits(Model model) throws Exception {
    federate(model);
    boolean solves = model != Model.LANGUAGE_MODEL;

    submit("first", 3);
    completes("first", "a", "b", "c", "d");

    submit("other-settings", 4);
    completes("other-settings", "a", "b", "c", "d");

    holds.get("d").updatesLeft.set(solves ? 4 : 2);
    submit("killed", 5);
    kill("d");
    if (solves) {
      approve("killed", "Going on without d would show its own sums", "a", "b", "c");
    }
    completes("killed", "a", "b", "c");

    start("d");
    agents.get("c").close();
    until(() -> isConnected("d") && !isConnected("c"));
    holds.get("a").updatesLeft.set(solves ? 3 : 2);
    submit("late", 3);
    approve("late", "differ only by c", "a", "b", "d");
    holds.get("a").reached.join();
    start("c");
    until(() -> view("late").sites().contains("c"));
    holds.get("a").released.complete(true);
    completes("late", "a", "b", "d");
    assertThat(view("late").sites().contains("c"))
        .as("a solve keeps the sites of its first total, and rounds take a late site")
        .isEqualTo(!solves);

    for (String site : ROWS.keySet()) {
      addRecords(site, ROWS.get(site), 30);
    }
    submit("next-month", 3);
    completes("next-month", "a", "b", "c", "d");
  }

  private void federate(Model chosen) throws Exception {
    model = chosen;
    TinyChatModel.write(directory.resolve("tiny"), TinyChatModel.TEMPLATE);
    copy("patients");
    change("coordinator.yaml", "744.", "0");
    run(0, "certs init --dir ~pki");
    for (String site : ROWS.keySet()) {
      run(0, "certs issue --dir ~pki --site " + site);
      addRecords(site, 0, ROWS.get(site));
    }
    serve();
    admin = new AdminClient(coordinator.home());
    for (String site : ROWS.keySet()) {
      start(site);
    }
    until(() -> ROWS.keySet().stream().allMatch(this::isConnected));
  }

  private void addRecords(String site, int from, int count) throws IOException {
    int first = 1_000 * (1 + site.charAt(0) - 'a') + from;
    Files.writeString(
        directory.resolve(site + ".jsonl"),
        IntStream.range(first, first + count)
            .mapToObj(i -> model.record(i).replace('\'', '"') + "\n")
            .collect(Collectors.joining()),
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
  }

  private void start(String site) throws IOException {
    String config =
        """
        coordinator: {host: 127.0.0.1, port: %d}
        home: NAME-home
        tls: {certificate: pki/sites/NAME/site.pem, key: pki/sites/NAME/site-key.pem, ca: pki/ca.pem}
        data: {path: NAME.jsonl, %s}
        training: {threads: 1}
        policy: {require: secure-aggregation}
        """
            .formatted(coordinator.port(), model.reading)
            .replace("NAME", site);
    Hold hold = new Hold();
    ClientAgent agent =
        ClientAgent.open(
            SiteConfig.read(Files.writeString(directory.resolve(site + ".yaml"), config)),
            Kinds.with(AgentOptions.standard(), "crash", hold));
    open.push(agent);
    open.push(() -> hold.released.complete(true));
    holds.put(site, hold);
    agents.put(site, agent);
    agent.start();
  }

  /** Ends a site while it holds an update that it has not sent. */
  private void kill(String site) throws InterruptedException {
    holds.get(site).reached.join();
    CompletableFuture<Void> closed = CompletableFuture.runAsync(agents.get(site)::close);
    until(() -> !isConnected(site));
    holds.get(site).released.complete(true);
    closed.join();
  }

  private void submit(String job, int setting) throws IOException {
    Files.writeString(
        directory.resolve("job.yaml"),
        "{name: %s, round: {rejoin-grace-millis: 300}, %s}"
            .formatted(job, model.keys.formatted(setting)));
    run(0, "job submit --job ~job.yaml" + CONFIG);
  }

  /** Sees the job wait with this sentence, and lets these sites' stewards approve it. */
  private void approve(String job, String sentence, String... sites) throws InterruptedException {
    until(() -> view(job).waitsForRepeat() != null || hasEnded(job));
    assertThat(view(job).reason()).contains(sentence);
    for (String site : sites) {
      String config = " --config ~" + site + ".yaml";
      until(() -> run(0, "client jobs" + config).matches("(?s).*" + job + " [^\n]*waits.*"));
      run(0, "client explain " + job + config);
      run(0, "client approve " + job + config);
    }
    until(() -> view(job).waitsForRepeat() == null);
  }

  private void completes(String job, String... sites) throws InterruptedException {
    until(() -> view(job).waitsForRepeat() != null || hasEnded(job));
    JobDetails details = admin.job(job);
    assertThat(details.job().state())
        .as(job + ": " + details.job().reason())
        .isEqualTo("completed");
    assertThat(admin.spec(job).masksUpdates()).isTrue();
    List<RoundRecord> rounds = details.status().history();
    assertThat(details.job().sites()).as(job).contains(sites);
    assertThat(rounds.getLast().heldOut().sites())
        .as("the scores by site of " + job)
        .filteredOn(site -> site.loss() != null)
        .map(RoundRecord.SiteLoss::site)
        .contains(sites);
  }

  private boolean isConnected(String site) {
    return admin.sites().stream().anyMatch(it -> it.site().equals(site) && it.connected());
  }

  private JobView view(String job) {
    return admin.job(job).job();
  }

  private boolean hasEnded(String job) {
    return !List.of("queued", "running").contains(view(job).state());
  }

  private void until(BooleanSupplier condition) throws InterruptedException {
    long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime() < end).as(() -> admin.jobs().toString()).isTrue();
      TimeUnit.MILLISECONDS.sleep(20); // polling, as a person does
    }
  }
}
