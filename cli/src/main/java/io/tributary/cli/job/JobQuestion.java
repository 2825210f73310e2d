package io.tributary.cli.job;

import io.tributary.cli.StandardStreams;
import io.tributary.cli.options.CoordinatorQuestion;
import io.tributary.cli.progress.LiveLine;
import io.tributary.common.analysis.report.AnalysisReport;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ShownState;
import io.tributary.common.measures.Measure;
import io.tributary.common.model.BaseModel;
import io.tributary.common.stated.JobMethod;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.store.Json;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.job.BestRound;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.planning.PlanView;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.results.JobResult;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.results.RunResult;
import io.tributary.coordinator.sites.SiteView;
import io.tributary.coordinator.views.JobReader;
import io.tributary.coordinator.views.JobResults;
import io.tributary.coordinator.views.JobViews;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Asks about jobs, and prints the answer for whom it is. */
@NullMarked
abstract class JobQuestion extends CoordinatorQuestion {

  /** The lines of the plan, which the job's notes would repeat. */
  private final Set<String> told = new HashSet<>();

  /** The coordinator, or the home that it has left. */
  final JobReader jobs() {
    return isRemote() ? coordinator() : AdminClient.orHome(home());
  }

  /** Prints where a job stands, and then its result or what qualifies its scores. */
  final int show(Object answer, JobStatus status, BiConsumer<PrintWriter, JobSpec> text) {
    return show(answer, status, jobs().spec(status.job()), new RunEnding(), RunEnding::print, text);
  }

  private int show(
      Object answer,
      JobStatus status,
      JobSpec spec,
      RunEnding ending,
      BiConsumer<RunEnding, PrintWriter> last,
      BiConsumer<PrintWriter, JobSpec> text) {
    boolean completed = ShownState.of(status.state()) == ShownState.COMPLETED;
    Optional<JobResult> result =
        completed
                && spec.method().isAnalysis()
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
    if (answer instanceof JobDetails details) {
      json.put("metrics", RunResult.of(spec, details).after().metrics());
    }
    return output.print(
        json,
        out -> {
          text.accept(out, spec);
          result.ifPresent(found -> out.printf("%n%s%n", OneLine.ofEach(found.text())));
          history.ifPresent(known -> {
            out.println();
            known.lines().forEach(out::println);
          });
          if (Measure.isNoisy(spec)) {
            ending.add(RunResult.of(spec, status.history()).notes(/* completed= */ true));
          }
          warning.ifPresent(ending::warning);
          last.accept(ending, out);
        });
  }

  final int show(JobDetails job) {
    RunEnding ending = new RunEnding();
    Optional.ofNullable(job.modelComparison()).ifPresent(ending::comparison);
    return show(
        job,
        job.status(),
        jobs().spec(job.job().job()),
        ending,
        RunEnding::print,
        (out, spec) -> details(out, job, spec));
  }

  private static void details(PrintWriter out, JobDetails job, JobSpec spec) {
    study(out, spec);
    JobTexts.details(out, job, spec);
    JobTexts.contributors(out, job, spec);
    JobTexts.externalValidation(out, job, spec);
    JobTexts.comparison(out, job, spec);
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
      JobView planned = planned(job);
      printNotes(planned);
      return tell(planned, JobTexts::line);
    }
    JobTexts.line(err(), job);
    JobWatch watch = watch(job.job());
    watch.told.addAll(told);
    return conclude(watch, watch.await(job, timeout), timeout);
  }

  /** A job that ends by a comparison is followed through that, which decides no exit code. */
  private JobDetails compared(JobDetails job, JobSpec spec, @Nullable Duration timeout) {
    String name = ComparisonJob.nameAfter(spec);
    if (spec.compareAfter() == null
        || JobViews.state(job.job()) != ShownState.COMPLETED
        || jobs().jobs().stream().noneMatch(each -> each.job().equals(name))) {
      return job;
    }
    err().printf("Job %s now compares the model with the one that it continued.%n", name);
    var unusedShownWithTheJob = watch(name).await(timeout);
    LiveLine.finish();
    return jobs().job(spec.name());
  }

  /**
   * Waits out the moment in which a job that is next asks its sites, because "queued" would
   * mislead.
   */
  private JobView planned(JobView submitted) {
    JobView job = submitted;
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(8);
    try {
      while (JobViews.state(job) == ShownState.QUEUED
          && JobViews.ASKS_SITES.equals(job.reason())
          && System.nanoTime() - end < 0) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
        job = jobs().job(job.job()).job();
      }
    } catch (UserErrorException e) {
      LoggerFactory.getLogger(JobQuestion.class)
          .debug("the job was taken, but its state is not known", e);
    }
    return job;
  }

  private void printNotes(JobView job) {
    try {
      JobViews.notesIn(jobs().job(job.job())).stream()
          .map(note -> OneLine.ofEach(note.line()))
          .filter(told::add)
          .forEach(err()::println);
    } catch (UserErrorException e) {
      // The job was taken, so this must not look like a failure.
      err().println("`tributary job show " + job.job() + "` says how much the job reads.");
    }
  }

  final JobWatch watch(String name) {
    return new JobWatch(() -> jobs().job(name), () -> !(jobs() instanceof AdminClient), err())
        .of(() -> jobs().spec(name));
  }

  /** Prints a job that was followed, and returns the exit code for its state. */
  final int conclude(JobWatch watch, JobDetails ended, @Nullable Duration timeout) {
    LiveLine.finish();
    try {
      JobSpec spec = jobs().spec(ended.job().job());
      JobDetails job = compared(ended, spec, timeout);
      JobDetails withoutNotes =
          new JobDetails(
              job.job(),
              job.status(),
              List.of(),
              job.contributors(),
              job.externalValidation(),
              List.of(),
              job.modelComparison());
      show(
          job,
          job.status(),
          spec,
          watch.ending(spec, job),
          (ending, out) -> ending.print(out, "`job show " + job.job().job() + "`"),
          (out, any) -> details(out, withoutNotes, spec));
      if (!output.json()) {
        NextSteps.afterWaiting(out(), job.job(), route());
        out().flush();
      }
    } catch (UserErrorException e) {
      // The coordinator may have left meanwhile. That does not change how the job ended.
      err().println("tributary: " + OneLine.ofEach(e.getMessage()));
      output.print(ended, out -> JobTexts.line(out, ended.job()));
    }
    return JobWatch.exitCode(ended.job());
  }

  final Submission resolve(StatedJob stated) {
    return resolve(
        stated, () -> coordinator().sites().stream().filter(SiteView::connected).count());
  }

  final Submission resolve(StatedJob stated, LongSupplier connectedSites) {
    return DefaultCohort.atSubmission(
        stated, this::jobs, connectedSites, Optional.ofNullable(config), err());
  }

  /** Shows the plan, and returns the job to submit. */
  private Submission agreed(Submission job) {
    PlanView plan;
    try {
      plan = AskedPlans.of(job, coordinator(), /* asksStewards= */ false);
    } catch (UserErrorException e) {
      LoggerFactory.getLogger(JobQuestion.class)
          .debug("the plan is not known; submitting says why, if that fails too", e);
      return job;
    }
    Stream.of(
            PlanTexts.method(plan),
            PlanTexts.sites(plan),
            PlanTexts.notes(plan),
            PlanTexts.outcome(plan).stream())
        .flatMap(lines -> lines)
        .map(OneLine::ofEach)
        .filter(told::add)
        .forEach(err()::println);
    boolean refused = plan.outcome() == PlanView.Outcome.REFUSE;
    if (refused || plan.costs().isEmpty() || output.json() || !StandardStreams.isOnTerminal()) {
      PlanTexts.advice(plan).forEach(err()::println);
      if (refused) {
        throw UserErrorException.refused(
            "nothing was submitted: change the job, or ask those sites to remove the cause");
      }
      return job;
    }
    Submission chosen =
        PlanTexts.choose(
            plan,
            job,
            new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)),
            err(),
            Duration.ofMinutes(2));
    return chosen.equals(job) ? job : agreed(chosen);
  }

  final JobView submit(Submission written) {
    Submission submission = agreed(written);
    JobSpec job = submission.job();
    return coordinator()
        .submitBody(
            submission.toJson(),
            bytes ->
                LiveLine.show(
                    "uploading the base model: %d of %d MB"
                        .formatted(
                            bytes / 1_000_000,
                            job.files().stream().mapToLong(BaseModel::bytes).sum() / 1_000_000)));
  }

  final <T> int tell(T answer, BiConsumer<PrintWriter, T> text) {
    return output.print(answer, out -> text.accept(out, answer));
  }
}
