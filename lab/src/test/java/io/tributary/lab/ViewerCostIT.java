package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.ResourceLeakDetector;
import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.client.agent.SiteTrainers;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.page.PageServer;
import io.tributary.coordinator.AdminClient;
import io.tributary.simulation.FederationHome;
import io.tributary.simulation.Launcher;
import io.tributary.simulation.LocalFederation;
import io.tributary.simulation.ManagedProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * What five viewers of the live page cost a coordinator. Two equal federations run side by side,
 * and one is watched, because a process also grows and compiles without viewers.
 */
@Tag("slow")
@Tag("measures")
@Timeout(1_200)
class ViewerCostIT {
  private static final Duration WARM_UP = Duration.ofMinutes(6);
  private static final int MEASURED_SECONDS = 180;

  @TempDir Path directory;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final ResourceLeakDetector.Level leakDetection = ResourceLeakDetector.getLevel();

  private record Load(String name, Duration training, int otherJobs) {}

  @AfterEach
  void end() {
    threads.shutdownNow();
    ResourceLeakDetector.setLevel(leakDetection);
  }

  @Test
  void fiveViewersAreServedWithShortRoundsLongRoundsAndManyJobs() throws Exception {
    ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
    List<Future<Void>> running =
        Stream.of(
                new Load("short-rounds", Duration.ofMillis(600), 0),
                new Load("long-rounds", Duration.ofSeconds(6), 0),
                new Load("many-jobs", Duration.ofMillis(600), 200))
            .map(load -> threads.submit(() -> measure(load)))
            .toList();
    for (Future<Void> load : running) {
      load.get();
    }
  }

  private Void measure(Load load) throws Exception {
    try (Federation alone = new Federation(directory.resolve(load.name() + "-alone"));
        Federation watched = new Federation(directory.resolve(load.name() + "-watched"))) {
      Future<Void> started = threads.submit(() -> alone.start(load)); // so that both are as warm
      watched.start(load);
      started.get();
      List<Future<Void>> viewers =
          Stream.generate(() -> threads.submit(watched::view)).limit(5).toList();
      watched.runFor(WARM_UP);

      // Both are asked alike, and for little: the question costs something too.
      Supplier<List<Integer>> rounds = () -> List.of(alone.round(), watched.round());
      Supplier<Duration> added = () -> watched.processorTime().minus(alone.processorTime());
      Duration before = added.get();
      List<Integer> firstRounds = rounds.get();
      long began = System.nanoTime();
      double megabytes = 0; // the mean, because one compilation takes several MB for some seconds
      for (int second = 0; second < MEASURED_SECONDS; second++) {
        watched.runFor(Duration.ofSeconds(1));
        megabytes += (watched.megabytes() - alone.megabytes()) / MEASURED_SECONDS;
      }
      double percent = 100.0 * added.get().minus(before).toNanos() / (System.nanoTime() - began);
      System.out.printf(
          "BENCHMARK five viewers, %s: %+.2f %% of a core, %+.1f MB; rounds %s to %s%n",
          load.name(), percent, megabytes, firstRounds, rounds.get());
      assertThat(viewers).noneMatch(Future::isDone);
      assertThat(watched.round()).isGreaterThan(firstRounds.get(1));
      return null;
    }
  }

  /** A coordinator in its own process, with sites in this one. */
  private static final class Federation implements AutoCloseable {
    private final FederationHome home;
    private final LocalFederation processes;
    private final ManagedProcess coordinator;
    private final List<ClientAgent> sites = new ArrayList<>();

    Federation(Path place) throws IOException {
      home = FourHospitals.create(place, 10_000, 20);
      processes =
          new LocalFederation(home, Launcher.of(Path.of(System.getProperty("tributary.dist"))));
      coordinator = processes.startCoordinator();
    }

    /** Of the other jobs, a tenth stay in the queue. */
    Void start(Load load) throws InterruptedException {
      for (String name : FourHospitals.SITES) {
        ClientAgent site =
            ClientAgent.open(
                SiteConfig.read(home.siteConfig(name)),
                AgentOptions.with(
                    config -> new PacedTrainer(SiteTrainers.open(config), load.training())));
        sites.add(site);
        site.start();
      }
      while (!Files.exists(home.run().resolve("rounds.jsonl"))) {
        runFor(Duration.ofMillis(100));
      }
      AdminClient admin = processes.admin();
      JobSpec first = admin.spec("patients");
      for (int i = 0; i < load.otherJobs(); i++) {
        admin.submit(Kinds.with(first, "name", "other-" + i));
        if (i % 10 != 0) {
          admin.stop("other-" + i);
        }
      }
      return null;
    }

    Void view() throws IOException, InterruptedException {
      HttpClient http = HttpClient.newHttpClient();
      HttpRequest events =
          HttpRequest.newBuilder(
                  URI.create(PageServer.address(home.coordinatorHome()) + "v1/events"))
              .header(
                  "Authorization",
                  "Bearer " + Files.readString(home.coordinatorHome().resolve("view-token")))
              .build();
      while (true) {
        assertThat(http.send(events, HttpResponse.BodyHandlers.ofString()).body())
            .contains("running");
      }
    }

    void runFor(Duration time) throws InterruptedException {
      assertThat(coordinator.await(time)).as(coordinator::endOfLog).isFalse();
    }

    int round() {
      return processes.admin().jobs().get(0).round();
    }

    Duration processorTime() {
      return ProcessHandle.of(coordinator.pid())
          .orElseThrow()
          .info()
          .totalCpuDuration()
          .orElseThrow();
    }

    double megabytes() throws IOException {
      String pages = Files.readString(Path.of("/proc/" + coordinator.pid(), "statm"));
      return Long.parseLong(pages.split(" ", -1)[1]) * 4096 / 1e6;
    }

    @Override
    public void close() {
      sites.forEach(ClientAgent::close);
      processes.close();
    }
  }

  /** Takes as long on every machine, and leaves the cores to the coordinators. */
  private record PacedTrainer(LocalTrainer real, Duration training) implements LocalTrainer {
    @Override
    public LocalPlan plan(JobSpec job) {
      return real.plan(job);
    }

    @Override
    public LocalUpdate train(TrainingTask task, TaskControl control) {
      int steps = task.job().local().steps();
      for (int step = 0; step < steps; step++) {
        control.progress(step, steps);
        LockSupport.parkNanos(training.toNanos() / steps); // the work itself
      }
      return real.train(task, control);
    }

    @Override
    public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
      return real.evaluate(task, control);
    }

    @Override
    public void close() {
      real.close();
    }
  }
}
