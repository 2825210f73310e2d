package io.tributary.cli.job;

import com.fasterxml.jackson.databind.DeserializationFeature;
import io.tributary.common.base.Submission;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.Json;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.internal.planning.Answers;
import io.tributary.coordinator.internal.planning.Facts;
import io.tributary.coordinator.internal.planning.PlanView;
import io.tributary.coordinator.internal.planning.Planner;
import io.tributary.coordinator.internal.planning.SiteAnswer;
import io.tributary.coordinator.internal.planning.Willingness;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/** Gets a job's plan from a coordinator. */
@NullMarked
final class AskedPlans {
  private AskedPlans() {}

  /** Empty if the coordinator is of a release up to 0.3.0. */
  static Optional<PlanView> of(Submission job, AdminClient coordinator, boolean asksStewards) {
    return Optional.of(coordinator.plan(job.toJson(), asksStewards))
        .filter(fields -> !fields.isEmpty())
        .map(
            fields ->
                Json.MAPPER
                    .copy()
                    .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .convertValue(fields, PlanView.class));
  }

  /** Such a coordinator only passes on its sites' answers, so the planner runs here. */
  static PlanView ofOlder(Submission job, AdminClient coordinator) {
    List<JobSpec> choices = job.choices();
    JobSpec known = job.job();
    try {
      known =
          choices.size() == 1 ? known : coordinator.choice(known, job.fallbacks()).orElse(known);
    } catch (UserErrorException e) {
      LoggerFactory.getLogger(AskedPlans.class)
          .debug("the check warns if the coordinator cannot read the job", e);
    }
    Function<JobSpec, Answers> check =
        asked -> {
          SortedMap<String, SiteAnswer> answers = new TreeMap<>();
          coordinator
              .check(asked, from(asked, choices), job.openKeys())
              .forEach(
                  (site, said) ->
                      answers.put(
                          site,
                          new SiteAnswer(Willingness.fromOlderCoordinator(said.refusal()), said)));
          return new Answers(answers);
        };
    Map<JobSpec, Answers> heard = new HashMap<>();
    PlanView plan =
        PlanView.of(
            Planner.planNow(
                Facts.Purpose.SIMULATION,
                new Submission(known, from(known, choices)),
                heard.computeIfAbsent(known, check).bySite().keySet(),
                asked -> heard.computeIfAbsent(asked, check)),
            job);
    if (!job.openKeys().contains(Submission.QUORUM)) {
      return plan;
    }
    // That coordinator fits the quorum to the willing sites when the job starts.
    return Kinds.with(
        Kinds.with(plan, "quorum", job.minSites()),
        "outcome",
        plan.accepting().size() >= job.minSites() ? PlanView.Outcome.RUN : plan.outcome());
  }

  private static List<JobSpec> from(JobSpec first, List<JobSpec> choices) {
    return choices.stream().dropWhile(each -> !each.equals(first)).toList();
  }
}
