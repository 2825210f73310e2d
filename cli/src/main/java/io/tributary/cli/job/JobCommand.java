package io.tributary.cli.job;

import io.tributary.cli.Noun;
import io.tributary.cli.Verb;
import io.tributary.common.page.ReportOrigin;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.JobSheet;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.simulation.run.ComparisonFile;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tributary job}: asks a coordinator about its jobs. */
@Command(name = "job", description = "Draft a job from your data; submit, watch and control jobs.")
final class JobCommand extends Noun {
  JobCommand() {
    super(
        JobNewCommand.class,
        JobCheckCommand.class,
        Submit.class,
        JobCompareCommand.class,
        Wait.class,
        ListAll.class,
        Show.class,
        Report.class,
        JobFetchCommand.class,
        JobCloneCommand.class,
        Pause.class,
        Resume.class,
        Stop.class,
        JobDeleteCommand.class,
        Status.class);
  }

  /** Asks about one job. */
  abstract static class OneJob extends JobQuestion {
    @Parameters(paramLabel = "NAME", description = "The job's name.")
    String name;
  }

  /** {@code job submit}. */
  @Command(
      name = "submit",
      description = "Submit a job to a running coordinator. It is queued behind earlier jobs.",
      footer = {
        "",
        JobWatch.EXIT_CODES,
        "",
        "Example:",
        "  tributary job submit --config coordinator.yaml --job job.yaml --wait"
      })
  static final class Submit extends JobQuestion {
    @Option(names = "--job", required = true, description = "The job's YAML file.")
    private Path job;

    @Mixin private WaitOptions waiting;

    @Override
    public Integer call() {
      return start(waiting, () -> submit(resolve(ComparisonFile.read(job, this::jobs))));
    }
  }

  /** {@code job wait}. */
  @Command(
      name = "wait",
      description = "Show a job's progress until it ends, and then its result.",
      footer = {
        "",
        JobWatch.EXIT_CODES,
        "",
        "Example:",
        "  tributary job wait first-job --config coordinator.yaml"
      })
  static final class Wait extends OneJob {
    @Option(names = "--timeout", paramLabel = "SECONDS", description = WaitOptions.TIMEOUT)
    private @Nullable Integer seconds;

    @Override
    public Integer call() {
      JobWatch watch = watch(name);
      Duration timeout = WaitOptions.timeout(seconds);
      return conclude(watch, watch.await(timeout), timeout);
    }
  }

  /** {@code job list}. */
  @Command(
      name = "list",
      description = "Show every job of the coordinator's state directory, oldest first.",
      footer = {"", "Example:", "  tributary job list --config coordinator.yaml"})
  static final class ListAll extends JobQuestion {
    @Override
    public Integer call() {
      return tell(jobs().jobs(), JobTexts::table);
    }
  }

  /** {@code job show}. */
  @Command(
      name = "show",
      description =
          "Show one job: rounds, sites, losses and where its model is, or the result of an analysis.",
      footer = {"", "Example:", "  tributary job show first-job --config coordinator.yaml"})
  static final class Show extends OneJob {
    @Override
    public Integer call() {
      return show(jobs().job(name));
    }
  }

  /** {@code job pause}. */
  @Command(
      name = "pause",
      description = "Pause a job. Its open tasks are withdrawn. Accepted updates stay.",
      footer = {"", "Example:", "  tributary job pause first-job --config coordinator.yaml"})
  static final class Pause extends OneJob {
    @Override
    public Integer call() {
      return tell(coordinator().pause(name), JobTexts::line);
    }
  }

  /** {@code job resume}. */
  @Command(
      name = "resume",
      description =
          "Resume a job that is paused, or has failed for lack of sites. Sites that declined are asked again. A job that has its quorum stops waiting for further sites.",
      footer = {"", "Example:", "  tributary job resume first-job --config coordinator.yaml"})
  static final class Resume extends OneJob {
    @Mixin private WaitOptions waiting;

    @Override
    public Integer call() {
      return start(waiting, () -> coordinator().resume(name));
    }
  }

  /** {@code job stop}. */
  @Command(
      name = "stop",
      description = "End a job for good. Its newest model stays, or with keep: best its best.",
      footer = {"", "Example:", "  tributary job stop first-job --config coordinator.yaml"})
  static final class Stop extends OneJob {
    @Override
    public Integer call() {
      return tell(coordinator().stop(name), JobTexts::line);
    }
  }

  /** {@code job status}. */
  @Command(
      name = "status",
      description = "Show round, sites and losses of the running job, or else of the newest one.",
      footer = {"", "Example:", "  tributary job status --config coordinator.yaml"})
  static final class Status extends JobQuestion {
    @Parameters(arity = "0..1", paramLabel = "NAME", description = "Show this job instead.")
    private String name;

    @Override
    public Integer call() {
      JobDetails job = jobs().job(name == null ? jobs().status().job() : name);
      JobStatus status = job.status();
      return show(status, status, (out, spec) -> JobTexts.status(out, job, spec));
    }
  }

  /** {@code job report}. */
  @Command(
      name = "report",
      description =
          "Write a job's report as one HTML file, with Markdown, CSV and TensorBoard"
              + " files beside it. No coordinator needs to run.",
      footer = {
        "",
        "Example:",
        "  tributary job report first-job --config coordinator.yaml --out report.html"
      })
  static final class Report extends Verb {
    @Parameters(paramLabel = "NAME", description = "The job's name.")
    private String name;

    @Option(
        names = "--config",
        defaultValue = "coordinator.yaml",
        description = "The coordinator's YAML file. Default: ${DEFAULT-VALUE}.")
    private Path config;

    @Option(
        names = "--out",
        defaultValue = "report.html",
        description = "The HTML file to write. Default: ${DEFAULT-VALUE}.")
    private Path out;

    @Option(names = "--force", description = "Replace files that are there.")
    private boolean force;

    @Override
    public Integer call() {
      CoordinatorConfig coordinator = CoordinatorConfig.read(config);
      JobSheet.report(
              Path.of(coordinator.home()),
              coordinator.tls().rootFile(),
              name,
              ReportOrigin.facts(null),
              out,
              force)
          .forEach(out()::println);
      return 0;
    }
  }
}
