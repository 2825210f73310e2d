package io.tributary.cli.job;

import io.tributary.cli.Noun;
import io.tributary.cli.Usage;
import io.tributary.cli.Verb;
import io.tributary.cli.options.CoordinatorQuestion;
import io.tributary.cli.progress.LiveLine;
import io.tributary.common.analysis.report.AnalysisReport;
import io.tributary.common.base.JobMethod;
import io.tributary.common.base.MoreClasses;
import io.tributary.common.base.StatedJob;
import io.tributary.common.base.Submission;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.exchange.PrivateOutlook;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.internal.JobClasses;
import io.tributary.common.job.internal.ShownState;
import io.tributary.common.page.ReportOrigin;
import io.tributary.common.store.Json;
import io.tributary.common.wire.SiteCheck;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.JobDetails;
import io.tributary.coordinator.JobReader;
import io.tributary.coordinator.JobResult;
import io.tributary.coordinator.JobSheet;
import io.tributary.coordinator.JobView;
import io.tributary.coordinator.SiteView;
import io.tributary.coordinator.internal.views.BegunJobs;
import io.tributary.coordinator.internal.views.JobResults;
import io.tributary.coordinator.internal.views.ShownLoss;
import io.tributary.coordinator.job.BestRound;
import io.tributary.coordinator.job.DataCoverage;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.PrivateResults;
import io.tributary.coordinator.store.DeletedJobs;
import io.tributary.training.jobs.JobChanges;
import io.tributary.training.jobs.StatedJobs;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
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
        Check.class,
        Submit.class,
        Wait.class,
        ListAll.class,
        Show.class,
        Report.class,
        JobFetchCommand.class,
        Clone.class,
        Pause.class,
        Resume.class,
        Stop.class,
        JobDeleteCommand.class,
        Status.class);
  }

  /** Asks about jobs, and prints the answer for whom it is. */
  abstract static class Question extends CoordinatorQuestion {

    /** The coordinator, or the home that it has left. */
    final JobReader jobs() {
      return isRemote() ? coordinator() : JobReader.of(home());
    }

    /** Prints where a job stands, and then its result or what qualifies its scores. */
    final int show(Object answer, JobStatus status, BiConsumer<PrintWriter, JobSpec> text) {
      return show(answer, status, jobs().spec(status.job()), new RunEnding(), text);
    }

    private int show(
        Object answer,
        JobStatus status,
        JobSpec spec,
        RunEnding ending,
        BiConsumer<PrintWriter, JobSpec> text) {
      boolean completed = ShownState.of(status.state()) == ShownState.COMPLETED;
      Optional<JobResult> result =
          completed
                  && spec.analysis() != null
                  && !JobResults.isDeleted(jobs().job(status.job()).job())
              ? Optional.of(jobs().result(status.job()))
              : Optional.empty();
      Optional<String> warning =
          completed ? new BestRound(spec, status.history()).notConverged() : Optional.empty();
      Optional<ModelHistory> history = history(spec, status);
      Map<String, Object> json = Json.fields(answer);
      history.ifPresent(known -> json.put("modelHistory", known.fields()));
      result.ifPresent(found -> json.put(AnalysisReport.KEY, found.analysis()));
      warning.ifPresent(why -> json.put("warning", why));
      return output.print(
          json,
          out -> {
            text.accept(out, spec);
            result.ifPresent(found -> out.printf("%n%s%n", OneLine.ofEach(found.text())));
            history.ifPresent(
                known -> {
                  out.println();
                  known.lines().forEach(out::println);
                });
            if (ShownLoss.isNoisy(spec)) {
              ending.result(
                  PrivateResults.remark(spec, new BestRound(spec, status.history()).kept(false)));
            }
            warning.ifPresent(ending::warning);
            ending.print(out);
          });
    }

    final int show(JobDetails job) {
      return show(job, job.status(), (out, spec) -> details(out, job, spec));
    }

    private static void details(PrintWriter out, JobDetails job, JobSpec spec) {
      study(out, spec);
      JobTexts.details(out, job, spec);
      JobTexts.contributors(out, job, spec);
      JobTexts.externalValidation(out, job, spec);
    }

    private Optional<ModelHistory> history(JobSpec spec, JobStatus status) {
      return ModelHistory.isKeptFor(spec)
          ? HistoryFile.of(jobs().history(status.job()))
              .map(HistoryFile::history)
              .or(() -> Optional.of(ModelHistory.statedBy(spec, status.round())))
          : Optional.empty();
    }

    private static void study(PrintWriter out, JobSpec job) {
      BiConsumer<String, @Nullable String> line =
          (key, text) -> {
            if (text != null) {
              out.println(key + ": " + OneLine.ofEach(text));
            }
          };
      line.accept("study", job.study());
      line.accept("purpose", job.purpose());
      line.accept("reference", job.reference());
      line.accept("data set", job.dataset());
      line.accept("sites", job.sites() == null ? null : String.join(", ", job.sites()));
      line.accept("method", JobMethod.name(job).orElse(null));
    }

    /** Sets a job going, and follows it if that is wanted. */
    final int start(WaitOptions waiting, Supplier<JobView> start) {
      Duration timeout = waiting.timeout();
      JobView job;
      try {
        job = start.get();
      } catch (UserErrorException e) {
        if (!(e.getCause() instanceof TimeoutException)) {
          throw e;
        }
        LiveLine.finish();
        err().println("tributary: " + e.getMessage());
        return JobWatch.OUTCOME_UNKNOWN;
      }
      JobTexts.unknownSites(err(), job);
      if (!waiting.wanted) {
        printNotes(job);
        return tell(job, JobTexts::line);
      }
      JobTexts.line(err(), job);
      JobWatch watch = watch(job.job());
      return conclude(watch, watch.await(job, timeout));
    }

    private void printNotes(JobView job) {
      try {
        jobs()
            .job(job.job())
            .notes()
            .forEach(
                note ->
                    err()
                        .println(
                            (DataCoverage.isWarning(note) ? BestRound.WARNING : "")
                                + OneLine.ofEach(note)));
      } catch (UserErrorException e) {
        // The job was taken, so this must not look like a failure.
        err().println("`tributary job show " + job.job() + "` says how much the job reads.");
      }
    }

    final JobWatch watch(String name) {
      return new JobWatch(() -> jobs().job(name), () -> !(jobs() instanceof AdminClient), err());
    }

    /** Prints a job that was followed, and returns the exit code for its state. */
    final int conclude(JobWatch watch, JobDetails job) {
      LiveLine.finish();

      try {
        JobSpec spec = jobs().spec(job.job().job());
        JobDetails withoutNotes =
            new JobDetails(
                job.job(), job.status(), List.of(), job.contributors(), job.externalValidation());
        show(
            job,
            job.status(),
            spec,
            watch.ending(spec, job),
            (out, any) -> details(out, withoutNotes, spec));
        if (!output.json()) {
          NextSteps.afterWaiting(out(), job.job(), route());
          out().flush();
        }
      } catch (UserErrorException e) {
        // The coordinator may have left meanwhile. That does not change how the job ended.
        err().println("tributary: " + OneLine.ofEach(e.getMessage()));
        output.print(job, out -> JobTexts.line(out, job.job()));
      }
      return JobWatch.exitCode(job.job());
    }

    final Submission resolve(StatedJob stated) {
      return resolve(
          stated, () -> coordinator().sites().stream().filter(SiteView::connected).count());
    }

    final Submission resolve(StatedJob stated, LongSupplier connectedSites) {
      return DefaultCohort.atSubmission(
          stated, this::jobs, connectedSites, Optional.ofNullable(config), err());
    }

    static Optional<String> outlook(JobSpec job, Map<String, SiteCheck> checks) {
      List<Long> records =
          checks.values().stream().map(SiteCheck::usableRows).filter(Objects::nonNull).toList();
      // A site that is away, or that waits for its steward, may be large.
      return records.size() < Math.max(checks.size(), job.round().cohort())
          ? Optional.empty()
          : PrivateOutlook.warning(job, records).map(why -> BestRound.WARNING + why);
    }

    final JobView submit(Submission submission) {
      JobSpec job = submission.job();
      if (job.protectsRecords()) {
        try {
          outlook(job, coordinator().check(job, submission.fallbacks(), submission.openKeys()))
              .ifPresent(err()::println);
        } catch (UserErrorException e) {
          LoggerFactory.getLogger(JobCommand.class)
              .debug("the sites' sizes are not known; submitting says why, if that fails too", e);
        }
      }
      return coordinator()
          .submitBody(
              submission.toJson(),
              bytes ->
                  LiveLine.show(
                      "uploading the base model: %d of %d MB"
                          .formatted(bytes / 1_000_000, job.model().base().bytes() / 1_000_000)));
    }

    final <T> int tell(T answer, BiConsumer<PrintWriter, T> text) {
      return output.print(answer, out -> text.accept(out, answer));
    }
  }

  /** Asks about one job. */
  abstract static class OneJob extends Question {
    @Parameters(paramLabel = "NAME", description = "The job's name.")
    String name;
  }

  /** {@code job check}. */
  @Command(
      name = "check",
      description = "Ask every connected site whether it could take part in a job. Trains nothing.",
      footer = {
        "",
        "Exit 0 if enough sites for the job's quorum could take part, else 3.",
        "",
        "Example:",
        "  tributary job check --config coordinator.yaml --job job.yaml"
      })
  static final class Check extends Question {
    @Option(names = "--job", required = true, description = "The job's YAML file.")
    private Path job;

    @Override
    public Integer call() {
      Submission submission = StatedJobs.withMergedFallbacks(resolve(StatedJobs.read(job)));
      JobSpec spec = submission.job();
      CheckedJob checked =
          CheckedJob.of(submission, coordinator(), line -> err().println(BestRound.WARNING + line));
      Map<String, SiteCheck> checks = checked.answers();
      long able = checked.able();
      JobSpec chosen = checked.job();
      // The keys of the JSON are the sites, so these lines stand beside it.
      PrintWriter notes = output.json() ? err() : out();
      JobMethod.name(chosen).ifPresent(name -> notes.println("method: " + name));
      JobMethod.warnings(submission.stated().orElseThrow(), chosen)
          .forEach(line -> notes.println(BestRound.WARNING + line));
      outlook(spec, checks).ifPresent(notes::println);
      output.print(
          checks,
          out -> {
            JobTexts.checks(out, checks, spec.protectsRecords());
            new DataCoverage(spec).cutWeights().ifPresent(out::println);
            out.printf(
                "%n%s of %s %s sites could take part; %s %s. Nothing was" + " trained.%n",
                able,
                checks.size(),
                spec.namedSites().isEmpty() ? "connected" : "named",
                submission.takesAllSites() ? "the job needs at least" : "round.quorum is",
                submission.minSites());
          });
      return able >= submission.minSites() ? 0 : Kind.REFUSED.exitCode();
    }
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
  static final class Submit extends Question {
    @Option(names = "--job", required = true, description = "The job's YAML file.")
    private Path job;

    @Mixin private WaitOptions waiting;

    @Override
    public Integer call() {
      return start(waiting, () -> submitFile(StatedJobs.read(job)));
    }

    private JobView submitFile(StatedJob stated) {
      try {
        return submit(StatedJobs.withMergedFallbacks(resolve(stated)));
      } catch (UserErrorException e) {
        if (stated.continuedWeights() == null
            || !String.valueOf(e.getMessage()).startsWith("model.initial-weights")) {
          throw e;
        }
        err()
            .println(
                BestRound.WARNING
                    + "The coordinator cannot continue this model, perhaps because it is older. So the model becomes a new base, and with other classes its head starts from chance.");
        return submit(resolve(StatedJobs.withMergedBase(stated)));
      }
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
      return conclude(watch, watch.await(WaitOptions.timeout(seconds)));
    }
  }

  /** {@code job list}. */
  @Command(
      name = "list",
      description = "Show every job of the coordinator's home, oldest first.",
      footer = {"", "Example:", "  tributary job list --config coordinator.yaml"})
  static final class ListAll extends Question {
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
  static final class Status extends Question {
    @Parameters(arity = "0..1", paramLabel = "NAME", description = "Show this job instead.")
    private String name;

    @Override
    public Integer call() {
      JobDetails job = jobs().job(name == null ? jobs().status().job() : name);
      JobStatus status = job.status();
      return show(
          status, status, (out, spec) -> JobTexts.status(out, job, spec, status.modelDigest()));
    }
  }

  /** {@code job clone}: a job like another, with changes. */
  @Command(
      name = "clone",
      description = {
        "Submit a copy of a job, with changes; or print that copy.",
        "The changes act like edits of the job's file, so its defaults follow them.",
        "With --from-head it continues the job's model: classes are matched by name, and those without new records are kept.",
        "Labels that sites have sent are added to the classes, unless you set those."
      },
      footer = {
        "",
        "Examples:",
        "  tributary job clone first-job --config coordinator.yaml --name longer \\",
        "    --set rounds=50",
        "  tributary job clone first-job --config coordinator.yaml --name second \\",
        "    --from-head --set local.learning-rate=0.001 --unset update.clipping-norm \\",
        "    --print > second.yaml"
      })
  static final class Clone extends Question {
    @Parameters(paramLabel = "JOB", description = "The job to clone, in whatever state.")
    private String source;

    @Option(names = "--name", required = true, description = "The new job's name.")
    private String name;

    @Option(
        names = "--set",
        paramLabel = "KEY=VALUE",
        description = "Another value for a key of the job; VALUE is YAML. May be repeated.")
    private Map<String, String> set = new LinkedHashMap<>();

    @Option(
        names = "--unset",
        paramLabel = "KEY",
        description =
            "Remove a key from the job's file, so that it has its default. Not so for a fine-tuning job that an earlier release stored: use --set there. May be repeated.")
    private List<String> unset = List.of();

    @Option(
        names = "--from-head",
        description = "Start from the newest model of the other job: sets model.initial-weights.")
    private boolean fromHead;

    @Option(
        names = "--print",
        description =
            "Print the job's YAML with all its defaults, and submit nothing. Needs no running coordinator.")
    private boolean print;

    @Mixin private WaitOptions waiting;

    @Override
    public Integer call() {
      Usage.require(!print || !waiting.wanted, "--print submits nothing: leave out --wait");
      JobReader jobs = jobs();
      Submission stored = stored(jobs);
      Submission job =
          JobChanges.clone(
              stored,
              unset,
              changes(jobs, stored),
              edited -> {
                StatedJob stated =
                    fromHead
                        ? edited.continuing(stored.stated().orElseThrow(), stored.job())
                        : edited;
                return print ? resolve(stated, stored.job().round()::cohort) : resolve(stated);
              },
              warning -> err().println(BestRound.WARNING + OneLine.ofEach(warning)));
      if (print) {
        JobMethod.warnings(job.stated().orElseGet(() -> StatedJob.copyOf(job.job())), job.job())
            .forEach(line -> err().println(BestRound.WARNING + line));
        if (job.job().model().initialWeights() != null) {
          warnOfWithdrawals(jobs);
        }
        out().print(ConfigReader.toYaml(job.job()));
        out().flush();
        return 0;
      }
      return start(waiting, () -> submit(job));
    }

    private void warnOfWithdrawals(JobReader jobs) {
      try {
        HistoryFile.of(jobs.history(source)).stream()
            .flatMap(file -> file.history().withdrawalWarnings().stream())
            .forEach(line -> err().println(BestRound.WARNING + line));
      } catch (UserErrorException e) {
        LoggerFactory.getLogger(JobCommand.class)
            .debug("a steward may not read the history; submitting warns too", e);
      }
    }

    private Submission stored(JobReader jobs) {
      Submission stored = BegunJobs.named(source, jobs);
      return print || !Submission.hasDefaults(stored.job())
          ? stored
          : new Submission(
              stored.job(),
              coordinator().fallbacks(source),
              coordinator().openKeys(source),
              stored.stated());
    }

    private Map<String, String> changes(JobReader jobs, Submission stored) {
      Map<String, String> changes = new LinkedHashMap<>();
      changes.put("name", name);
      if (fromHead) {
        JobView from = jobs.job(source).job();
        if (JobResults.isDeleted(from)) {
          throw DeletedJobs.refusal(source);
        }
        String head = from.modelDigest();
        if (head == null) {
          throw new UserErrorException(
              Kind.FAILED,
              "job " + source + " has no model yet: wait for its first, or leave out --from-head");
        }
        changes.put("model.initial-weights", "'" + head + "'");
      } else if (stored.job().model().initialWeights() != null
          && Stream.concat(set.keySet().stream(), unset.stream())
              .noneMatch(key -> key.matches("model(\\.from|\\.initial-weights)?"))) {
        err()
            .println(
                "The clone starts from the same model as "
                    + source
                    + " did. To continue that job's result, add --from-head.");
      }
      List<String> labels = jobs.sentLabels(source);
      if (!labels.isEmpty()
          && Stream.concat(set.keySet().stream(), unset.stream())
              .noneMatch(key -> key.matches("data(\\.label)?(\\.classes|\\.entities)?"))) {
        changes.putAll(
            MoreClasses.change(
                stored.stated().orElseGet(() -> StatedJob.copyOf(stored.job())),
                stored.job(),
                labels));
        err()
            .println(
                "The clone's classes include the labels that sites have sent: "
                    + JobClasses.listed(labels)
                    + ".");
      }
      changes.putAll(set);
      return changes;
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
