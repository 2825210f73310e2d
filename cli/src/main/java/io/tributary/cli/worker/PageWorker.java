package io.tributary.cli.worker;

import io.tributary.cli.Distribution;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.runtime.OldGarbage;
import io.tributary.common.stated.Submission;
import io.tributary.common.store.Json;
import io.tributary.common.system.NativeDirectory;
import io.tributary.common.system.NativeFailure;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.coordinator.form.Draft;
import io.tributary.coordinator.store.HomeBases;
import io.tributary.coordinator.store.ImportedModels;
import io.tributary.coordinator.workbench.Order;
import io.tributary.coordinator.workbench.WorkerProcess;
import io.tributary.coordinator.workbench.WorkerProcess.Event;
import io.tributary.training.TrainingEngine;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.jobs.StatedJobs;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;

/** Does one order of the coordinator, as {@link WorkerProcess} describes, and ends. */
public final class PageWorker {
  /** Two of them leave room for the coordinator. */
  private static final String LIMITS =
      "-XX:+UseSerialGC -Xms32m -XX:MaxRAMPercentage=40 -XX:MaxMetaspaceSize=160m -XX:MaxDirectMemorySize=128m";

  private PageWorker() {}

  /** Lets a coordinator start workers by the launcher of this installation, if there is one. */
  public static void serve(CoordinatorServer server) {
    Distribution.find()
        .ifPresent(distribution ->
            server.delegateTo(() -> command(distribution), hasTextEngines(distribution)));
  }

  private static ProcessBuilder command(Path distribution) {
    Path bin = distribution.resolve("bin");
    ProcessBuilder command =
        File.separatorChar == '\\'
            ? new ProcessBuilder(bin.resolve("tributary.cmd").toString(), "page-worker")
            : new ProcessBuilder("sh", bin.resolve("tributary").toString(), "page-worker");
    command
        .environment()
        .putAll(
            Map.of(
                "TRIBUTARY_MAIN",
                PageWorker.class.getName(),
                "TRIBUTARY_LIMITS",
                LIMITS,
                "TRIBUTARY_CLASSES",
                ""));
    // The coordinator's heap, agents and ports do not suit a second process. Its proxy and trust
    // store do.
    command
        .environment()
        .computeIfPresent(
            "TRIBUTARY_JAVA_OPTS",
            (name, options) ->
                options.replaceAll(
                    "(?<!\\S)(-Xm[sx]|-agent|-javaagent|-Dcom\\.sun\\.management)\\S*", ""));
    return command;
  }

  /** They are never on the coordinator's own class path. */
  private static boolean hasTextEngines(Path distribution) {
    String[] jars =
        distribution
            .resolve("lib/engine")
            .toFile()
            .list((folder, name) -> name.startsWith("nd4j-api"));
    return jars != null && jars.length > 0;
  }

  /** Reads the order from standard input. The argument only names the process. */
  public static void main(String[] arguments) throws IOException {
    PrintWriter events = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
    System.setOut(System.err);
    OldGarbage.watch();
    BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    WorkerProcess.Request request =
        Json.MAPPER.readValue(in.readLine(), WorkerProcess.Request.class);
    Daemons.start(
        "coordinator-watch",
        () -> {
          in.lines().forEach(ignored -> {});
          System.exit(1);
        });
    NativeDirectory.offerToNd4j();
    events.println(
        Json.of(
            outcome(
                request.order(),
                Path.of(request.directory()),
                line -> events.println(Json.of(new Event(Event.Kind.PROGRESS, line))))));
    System.exit(0);
  }

  static Event outcome(Order order, Path directory, Consumer<String> progress) {
    String why;
    try {
      return new Event(Event.Kind.RESULT, perform(order, directory, progress));
    } catch (UserErrorException e) {
      why = String.valueOf(e.getMessage());
    } catch (IOException e) {
      why =
          "the coordinator's disk failed (" + OneLine.of(e) + "): make room in its state directory";
    } catch (RuntimeException e) {
      // Without its message: that may quote a tried text.
      Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
      LoggerFactory.getLogger(PageWorker.class)
          .error("{} at {}", cause.getClass(), List.of(cause.getStackTrace()));
      why = "this is a defect: please report it with the coordinator's log";
    } catch (OutOfMemoryError e) {
      why = "the coordinator's machine has too little memory for this model: use a larger machine";
    } catch (LinkageError e) {
      why =
          "no engine runs on the coordinator's machine: "
              + TrainingEngine.missingLibrary().orElseGet(() -> NativeFailure.explain(e));
    }
    return new Event(Event.Kind.ERROR, why.replace(directory + File.separator, ""));
  }

  private static Object perform(Order order, Path directory, Consumer<String> progress)
      throws IOException {
    if (order instanceof Order.Resolve resolve) {
      return resolve(resolve, progress);
    } else if (order instanceof Order.Export export) {
      progress.accept("Exporting the model…");
      return Exports.model(export, directory);
    } else if (order instanceof Order.Report report) {
      progress.accept("Writing the report…");
      return Exports.report(report, directory);
    }
    Order.Try trial = (Order.Try) order;
    progress.accept("Loading the model…");
    return Predictions.of(trial, progress);
  }

  private static String resolve(Order.Resolve order, Consumer<String> progress) {
    progress.accept("Asking the hub for the base model…");
    JobFiles.reportTo(line -> progress.accept("The coordinator " + line));
    Submission submission =
        StatedJobs.submission(
            StatedJobs.fromUntrustedYaml(order.yaml(), Draft.SOURCE),
            order::sites,
            ImportedModels.of(Path.of(order.home()))::startOf);
    JobSpec job = submission.job();
    if (job.model().base() != null) {
      new HomeBases(Path.of(order.home())).require(job.model().base());
    }
    return new String(submission.toJson(), StandardCharsets.UTF_8);
  }
}
