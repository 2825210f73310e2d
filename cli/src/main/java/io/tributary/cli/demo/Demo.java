package io.tributary.cli.demo;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.MappingIterator;
import io.tributary.cli.job.NextSteps;
import io.tributary.cli.progress.Activity;
import io.tributary.cli.progress.CtrlC;
import io.tributary.cli.progress.JobLine;
import io.tributary.cli.progress.LiveLine;
import io.tributary.cli.progress.PageLink;
import io.tributary.cli.progress.Screen;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Requirement;
import io.tributary.common.store.Json;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.results.RunResult;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.simulation.FederationHome;
import io.tributary.simulation.Launcher;
import io.tributary.simulation.LocalFederation;
import io.tributary.simulation.ManagedProcess;
import io.tributary.simulation.virtual.SimulatedData;
import io.tributary.simulation.virtual.Simulation;
import io.tributary.simulation.virtual.SimulationListener;
import io.tributary.simulation.virtual.SimulationOptions;
import io.tributary.simulation.virtual.SimulationResult;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * What the demos have in common: real processes over mutual TLS on loopback, shown round by round
 * until their job has ended, in the user's directory or in one that goes with the demo.
 *
 * @param <R> what it measured
 */
abstract class Demo<R> {
  private static final long POLL_MILLIS = 200;
  private static final long PAGE_SECONDS = 20;
  private static final Duration LONGEST_START = Duration.ofMinutes(2);
  private static final Duration LONGEST_END = Duration.ofMinutes(1);
  private static final String ROUNDS_FILE = "rounds.jsonl";

  final Path distribution;
  final PrintWriter out;
  private final DemoOptions options;
  private Optional<ScratchDirectory> scratch = Optional.empty();

  Demo(DemoOptions options, Path distribution, PrintWriter out) {
    this.options = options;
    this.distribution = distribution;
    this.out = Screen.wrapping(out);
  }

  /** Runs it. */
  public final R run() throws IOException, InterruptedException {
    return inDirectory(this::run);
  }

  /** Work that has all its files in one directory. */
  interface Work<T> {
    T in(Path directory) throws IOException, InterruptedException;
  }

  final <T> T inDirectory(Work<T> work) throws IOException, InterruptedException {
    CtrlC.advise("A demo does not resume: run it again from the start. Its downloads are kept.");
    if (options.home != null) {
      Path home = options.home.toAbsolutePath().normalize();
      requireEmpty(home);
      return work.in(home);
    }
    if (options.keep) {
      return work.in(Files.createTempDirectory("tributary-demo-").toAbsolutePath());
    }
    try (ScratchDirectory own = ScratchDirectory.create("demo")) {
      scratch = Optional.of(own);
      return work.in(own.path());
    }
  }

  private static void requireEmpty(Path home) throws IOException {
    if (Files.exists(home)) {
      try (Stream<Path> files = Files.list(home)) {
        if (files.findAny().isPresent()) {
          throw new UserErrorException(
              Kind.REFUSED, "--home " + home + " is not empty: name an empty or new directory");
        }
      }
    }
  }

  /** Runs it with all its files in a directory. */
  abstract R run(Path directory) throws IOException, InterruptedException;

  /** Starts the sites, and returns the names of their processes. */
  List<String> startSites(LocalFederation federation) throws IOException {
    for (String site : federation.home().sites()) {
      federation.startSite(site);
    }
    return federation.home().sites();
  }

  /**
   * Looks at the federation several times a second.
   *
   * @param status of the job, if the coordinator has answered
   * @return what the user is told, if anything
   */
  abstract Optional<String> look(LocalFederation federation, Optional<JobStatus> status)
      throws IOException, InterruptedException;

  /**
   * Has a federation do its job, and prints a line for each round.
   *
   * @param unit what a loss is per
   */
  final JobSummary federate(FederationHome home, String unit)
      throws IOException, InterruptedException {
    try (LocalFederation federation =
        new LocalFederation(
            home.requiring(Requirement.SECURE_AGGREGATION), Launcher.of(distribution))) {
      scratch.ifPresent(own -> own.endFirst(federation::close));
      ManagedProcess coordinator = federation.startCoordinator();
      showPage(federation, coordinator);
      List<String> clients = startSites(federation);
      RoundTable table = new RoundTable(out, unit, readJob(home.job()));
      say("Every site requires secure aggregation, so the coordinator sees only sums of updates.");
      table.header();
      LiveLine.show(JobLine.of(federation.admin(), home.sites().size()));

      while (coordinator.alive()) {
        Optional<JobStatus> status = Optional.empty();
        try {
          status = Optional.of(federation.admin().status());

          table.show(status.get().history());
        } catch (UserErrorException e) {
          // busy, or just gone: the loop's condition decides which
        }
        look(federation, status).ifPresent(table::note);
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
      List<RoundRecord> records = records(home);
      table.show(records);
      LiveLine.show("stopping the sites");
      JobSummary summary = summary(coordinator);
      RunResult.of(readJob(home.job()), records)
          .keeping(summary.modelDigest())
          .kept()
          .filter(kept -> kept.number() < summary.rounds())
          .ifPresent(kept ->
              table.note("The job keeps its best model, that of round " + kept.number() + "."));
      for (String client : clients) {
        if (!federation.process(client).await(LONGEST_END)) {
          String what = home.sites().contains(client) ? "site " : "";
          table.note(what + client + " did not end by itself and is stopped");
        }
      }
      return summary;
    }
  }

  static JobSpec readJob(Path file) {
    return JobFiles.read(file);
  }

  /** Prints the link. A person gets time to follow it: a demo may be over in seconds. */
  private void showPage(LocalFederation federation, ManagedProcess coordinator)
      throws IOException, InterruptedException {
    Path home = federation.home().coordinatorHome();
    LiveLine.show("starting a coordinator");
    for (long end = System.nanoTime() + LONGEST_START.toNanos();
        !CoordinatorHome.isInhabited(home); ) {
      if (coordinator.await(Duration.ofMillis(POLL_MILLIS / 4)) || System.nanoTime() > end) {
        throw failed("the coordinator does not answer", coordinator);
      }
    }
    PageLink.tell(out, home, options.open);
    if (PageLink.onTerminal()) {
      LiveLine.show(() ->
          Activity.waiting(
              "waiting up to " + PAGE_SECONDS + " s for you to open the link or press Enter"));
      for (long waited = 0;
          waited < PAGE_SECONDS * 1_000
              && federation.admin().viewers() == 0
              && System.in.available() == 0;
          waited += POLL_MILLIS) {
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
    }
    say("");
  }

  private static JobSummary summary(ManagedProcess coordinator) {
    JobSummary summary;
    try {
      String lastLine = coordinator.endOfLog().strip().lines().reduce("", (a, b) -> b);
      summary = Json.MAPPER.readValue(lastLine, JobSummary.class);
    } catch (JsonProcessingException e) {
      throw failed("the coordinator ended without a summary", coordinator);
    }
    if (!summary.isCompleted()) {
      throw failed("the job " + summary.outcome() + ": " + summary.reason(), coordinator);
    }
    return summary;
  }

  /** The history that the coordinator has written beside the job's models. */
  static List<RoundRecord> records(FederationHome home) {
    Path file = home.run().resolve(ROUNDS_FILE);
    try (MappingIterator<RoundRecord> lines =
        Json.MAPPER.readerFor(RoundRecord.class).readValues(file.toFile())) {
      return lines.readAll();
    } catch (IOException e) {
      throw new UserErrorException(Kind.FAILED, file + " cannot be read: " + e.getMessage(), e);
    }
  }

  static UserErrorException failed(String message, ManagedProcess process) {
    return new UserErrorException(
        Kind.FAILED,
        message + "\nThe end of the log of " + process.name() + ":\n" + process.endOfLog());
  }

  @SuppressWarnings("AnnotateFormatMethod")
  final void say(String format, Object... values) {
    out.println(String.format(Locale.ROOT, format, values));
  }

  /** Prints where the model is and what to do with it, or that it is gone. */
  final void sayNext(JobSpec job, JobSummary summary, FederationHome home) {
    if (options.kept()) {
      NextSteps.print(out, job, summary, home.coordinatorConfig());
    } else {
      say("The model was in a temporary directory that is deleted now; --keep keeps it.");
    }
  }

  static String number(Double value) {
    return value == null ? "-" : String.format(Locale.ROOT, "%.3f", value);
  }

  static SimulationResult simulate(
      JobSpec job,
      SortedMap<SiteName, ? extends SiteData> sites,
      Path out,
      SimulationListener audience)
      throws IOException {
    SortedMap<SiteName, SimulatedData.Site> given = new TreeMap<>();
    sites.forEach((name, table) ->
        given.put(
            name, new SimulatedData.Site(1, engine -> new ModelTrainer(engine, table), null)));
    SimulationResult result =
        Simulation.run(
            Kinds.with(
                SimulationOptions.of(job, given, UUID.randomUUID().toString(), out),
                "workers",
                Math.min(sites.size(), Runtime.getRuntime().availableProcessors())),
            audience);
    if (!result.isCompleted()) {
      throw UserErrorException.failed(
          "the simulation " + result.outcome() + ": " + result.reason());
    }
    return result;
  }
}
