package io.tributary.cli.coordinator;

import io.tributary.cli.Noun;
import io.tributary.cli.OutputFormat;
import io.tributary.cli.Verb;
import io.tributary.cli.job.DefaultCohort;
import io.tributary.cli.job.NextSteps;
import io.tributary.cli.job.RunEnding;
import io.tributary.cli.options.ParentWatch;
import io.tributary.cli.progress.Activity;
import io.tributary.cli.progress.CtrlC;
import io.tributary.cli.progress.JobLine;
import io.tributary.cli.progress.Latest;
import io.tributary.cli.progress.LiveLine;
import io.tributary.cli.progress.PageLink;
import io.tributary.cli.worker.PageWorker;
import io.tributary.common.analysis.report.AnalysisReport;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.stated.ExplainedYaml;
import io.tributary.common.stated.JobMethod;
import io.tributary.common.stated.Submission;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.store.Json;
import io.tributary.common.time.Durations;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorProcess;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.coordinator.job.BestRound;
import io.tributary.coordinator.job.DataCoverage;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.coordinator.results.ComparisonResult;
import io.tributary.coordinator.store.SpoolEncryption;
import io.tributary.coordinator.views.EndedJob;
import io.tributary.coordinator.views.HomeJobs;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tributary coordinator}: the server. */
@Command(name = "coordinator", description = "Run and back up the server that sites connect to.")
final class CoordinatorCommand extends Noun {
  CoordinatorCommand() {
    super(
        Start.class,
        CoordinatorPageCommand.class,
        NewWrappingKey.class,
        CoordinatorBackupCommand.class,
        CoordinatorRestoreCommand.class);
  }

  /** {@code coordinator start}. */
  @Command(
      name = "start",
      description = {
        "Run the coordinator until Ctrl-C or SIGTERM. It goes on with unfinished jobs,"
            + " and takes new ones.",
        "With --job it also submits that job, and ends when all jobs have ended."
      },
      footer = {
        "",
        "A coordinator that is killed loses nothing. Start it again, and it goes on.",
        "",
        "Examples:",
        "  tributary coordinator start --config coordinator.yaml --job job.yaml",
        "  tributary coordinator start --config coordinator.yaml"
      })
  static final class Start extends Verb {
    @Option(names = "--config", required = true, description = "The coordinator's YAML file.")
    private Path config;

    @Option(names = "--job", description = "A job's YAML file. Default: jobs are submitted later.")
    private Path job;

    @Option(
        names = "--keep-spools",
        description =
            "Keep the updates of published rounds, for `log replay`. The same as"
                + " spool.keep in the file.")
    private boolean keepSpools;

    @Option(
        names = "--discard-damaged-updates",
        description =
            "Discard updates that are damaged on disk, and request them again. Otherwise the coordinator lists them and does not start.")
    private boolean discardDamaged;

    @Option(
        names = "--print-config",
        description =
            "Print the effective configuration and end. For --job, it says where each value came from.")
    private boolean printConfig;

    @Option(names = "--open", description = "Open the live page in a browser.")
    private boolean open;

    @Option(
        names = "--output",
        description =
            "text, or json: the summary of --job as one object on the last line. Default:"
                + " ${DEFAULT-VALUE}.")
    private OutputFormat output = OutputFormat.TEXT;

    @Option(names = "--stop-with-parent", hidden = true)
    private Long parent;

    @Override
    public Integer call() {
      CoordinatorConfig stated = CoordinatorConfig.read(config);
      CoordinatorConfig coordinator = keepSpools ? stated.withKeptSpools() : stated;
      Optional<Submission> submission =
          Optional.ofNullable(job).map(file -> DefaultCohort.atStart(file, coordinator, err()));
      Optional<JobSpec> spelled = submission.map(Submission::job);
      if (printConfig) {
        PrintWriter out = out();
        out.println("# " + config);
        out.print(ConfigReader.toYaml(coordinator));
        submission.ifPresent(each -> {
          out.println("# " + job);
          out.print(ExplainedYaml.of(each.stated().orElseThrow(), each.job()));
        });
        out.flush();
        return 0;
      }
      if (parent != null) {
        ParentWatch.stopWith(parent);
      } else {
        CtrlC.advise("Run the same command again, and unfinished jobs resume where they were.");
      }
      submission.stream()
          .flatMap(each -> JobMethod.warnings(each.stated().orElseThrow(), each.job()).stream())
          .forEach(line -> err().println(BestRound.WARNING + line));
      Optional<JobSummary> summary =
          CoordinatorProcess.runBody(
              coordinator,
              new CoordinatorServer.StartOptions(discardDamaged, CrashPoint.NONE),
              submission.map(Submission::toJson),
              Clock.systemUTC(),
              server -> {
                PageWorker.serve(server);
                PageLink.tell(out(), server.home(), open);
                spelled.flatMap(spec -> new DataCoverage(spec).planned()).ifPresent(err()::println);
                spelled
                    .flatMap(spec -> new DataCoverage(spec).cutWeights())
                    .ifPresent(err()::println);
                LiveLine.show(line(server, spelled));
              });
      LiveLine.finish();
      if (summary.isEmpty()) {
        return 0;
      }
      Optional<AnalysisReport> report =
          summary
              .filter(ended -> ended.isCompleted() && spelled.orElseThrow().method().isAnalysis())
              .flatMap(ended -> AnalysisReport.in(Path.of(ended.modelDirectory())));
      Map<String, Object> json = Json.fields(summary.get());
      report.ifPresent(found -> json.put(AnalysisReport.KEY, found.result()));
      Optional<ComparisonResult> comparison =
          spelled
              .filter(job -> job.compare() != null)
              .map(job ->
                  new HomeJobs(Path.of(coordinator.home())).job(job.name()).modelComparison());
      comparison.ifPresent(found -> json.put(ComparisonResult.KEY, found));
      print(
          output,
          json,
          text -> {
            if (spelled.orElseThrow().asksStatistics() && summary.get().isCompleted()) {
              text.printf(
                  "%s%nWhat next:%n  %s job new --from-statistics %s --config %s --label COLUMN%n",
                  summary.get().remark(),
                  NextSteps.command(),
                  summary.get().job(),
                  NextSteps.word(config.toString()));
              return;
            }
            if (comparison.isPresent()) {
              text.print(comparison.get().text());
              return;
            }
            report.ifPresent(found -> text.printf("%s%n%n", found.text()));
            printEnd(text, spelled.orElseThrow(), summary.get(), Path.of(coordinator.home()));
            if (spelled.orElseThrow().method().isAnalysis()) {
              NextSteps.afterAnalysis(text, summary.get(), config);
            } else if (!spelled.orElseThrow().hasNoModel()) {
              NextSteps.print(text, spelled.orElseThrow(), summary.get(), config);
            }
          });
      return summary.get().isCompleted() ? 0 : UserErrorException.Kind.FAILED.exitCode();
    }

    private static Latest line(CoordinatorServer server, Optional<JobSpec> job) {
      JobLine line = new JobLine(job.map(spec -> spec.round().cohort()).orElse(0));
      job.ifPresent(line::follows);
      return new Latest(
          Activity.working("starting the coordinator"),
          () ->
              server
                  .jobs()
                  .status()
                  .handle((status, noJob) -> Optional.ofNullable(status))
                  .thenCombine(server.presence(), line::remote));
    }

    private static void printEnd(PrintWriter out, JobSpec job, JobSummary summary, Path home) {
      if (summary.modelDigest() != null && !job.method().isAnalysis()) {
        out.printf("model %s%n", summary.modelDigest());
      }
      out.println("The job ran for " + Durations.ofSeconds(summary.seconds()) + ".");
      RunEnding ending = new RunEnding();
      ending.outcome(summary.job(), summary.outcome(), summary.rounds(), summary.reason());
      EndedJob ended = EndedJob.in(home, summary.job());
      ending.scores(ended.result());
      ending.add(ended.notes());
      ending.print(out, "`job show " + summary.job() + "`");
    }
  }

  /** {@code coordinator new-wrapping-key}. */
  @Command(
      name = "new-wrapping-key",
      description = "Make the master key for encrypting the updates that are stored on disk.",
      footer = {
        "",
        "Keep it on another disk than the state directory, and a copy of it: without it, updates that are",
        "spooled encrypted when the coordinator stops are lost. Set it in coordinator.yaml:",
        "  spool: {encrypt: true, wrapping-key: FILE}",
        "",
        "Example:",
        "  tributary coordinator new-wrapping-key --out /media/keys/spool.key"
      })
  static final class NewWrappingKey extends Verb {
    @Option(names = "--out", required = true, description = "The file to make; never replaced.")
    private Path out;

    @Override
    public Integer call() {
      SpoolEncryption.createWrappingKey(out, new SecureRandom());
      out().println(out);
      return 0;
    }
  }
}
