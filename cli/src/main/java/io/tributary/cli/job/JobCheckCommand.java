package io.tributary.cli.job;

import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.job.JobSpec;
import io.tributary.common.stated.Submission;
import io.tributary.coordinator.job.DataCoverage;
import io.tributary.coordinator.planning.PlanView;
import io.tributary.simulation.run.ComparisonFile;
import java.io.PrintWriter;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code job check}. */
@Command(
    name = "check",
    description =
        "Show a job's plan: which sites would take part, what they merge, and the method. Trains nothing.",
    footer = {
      "",
      "Exit 0 if enough sites for the job's quorum could take part, else 3.",
      "",
      "Example:",
      "  tributary job check --config coordinator.yaml --job job.yaml"
    })
@NullMarked
final class JobCheckCommand extends JobQuestion {
  @Option(names = "--job", required = true, description = "The job's YAML file.")
  private Path job;

  @Override
  public Integer call() {
    Submission submission = resolve(ComparisonFile.read(job, this::jobs));
    JobSpec spec = submission.job();
    PlanView plan = AskedPlans.of(submission, coordinator(), /* asksStewards= */ true);

    // The keys of the JSON are the sites, so these lines stand beside it.
    PrintWriter notes = output.json() ? err() : out();
    PlanTexts.method(plan).forEach(notes::println);
    PlanTexts.notes(plan).forEach(notes::println);
    PlanTexts.advice(plan).forEach(notes::println);
    output.print(
        plan.checks(),
        out -> {
          JobTexts.checks(out, plan.checks(), plan.undecided(), spec.protectsRecords());
          plan.away()
              .forEach((site, why) -> {
                if (!plan.checks().containsKey(site)) {
                  out.printf("%-20s %s%n", site, why);
                }
              });
          new DataCoverage(spec).cutWeights().ifPresent(out::println);
          out.printf(
              "%n%s of %s %s sites could take part; %s %s. Nothing was trained.%n",
              plan.accepting().size(),
              plan.checks().size(),
              spec.namedSites().isEmpty() ? "connected" : "named",
              submission.takesAllSites() ? "the job needs at least" : "round.quorum is",
              plan.quorum());
          PlanTexts.outcome(plan).ifPresent(out::println);
        });
    return plan.outcome() == PlanView.Outcome.RUN ? 0 : Kind.REFUSED.exitCode();
  }
}
