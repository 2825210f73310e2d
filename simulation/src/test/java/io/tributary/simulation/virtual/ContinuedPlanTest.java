package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.SitePolicy;
import io.tributary.common.base.JobMethod;
import io.tributary.common.base.Submission;
import io.tributary.common.history.Histories;
import io.tributary.common.job.JobSpec;
import io.tributary.common.wire.Caller;
import io.tributary.coordinator.internal.planning.PlanView;
import io.tributary.training.jobs.JobFiles;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ContinuedPlanTest extends Consortium {
  @Override
  List<String> capabilities(String site) {
    return super.capabilities(site).stream()
        .filter(each -> !site.equals("c") || !each.equals(Caller.SOLVED_HEADS_2))
        .toList();
  }

  @Test
  void anOlderSiteThatWouldCostAModelItsClassesCanBeLeftOutAndElseTheModelSaysSo()
      throws Exception {
    policyOfD = SitePolicy.DEFAULT;
    tuning = ", tuning: {kind: head-only}";
    begin("");
    completes("job");
    JobSpec next =
        JobFiles.fromYaml(
            "{name: next, rounds: 1, data: {classes: [x, y, z]}, model: {from: runs/job/models}}",
            directory,
            "the job");
    PlanView plan = planOf(next);
    assertThat(plan.costs())
        .singleElement()
        .asString()
        .contains("older release at c.", "may lose the classes");
    assertThat(plan.alternatives())
        .map(PlanView.Alternative::action)
        .containsExactly("Go on without c");
    assertThat(
            JobMethod.kind(
                Submission.read(
                        plan.alternatives().get(0).body().getBytes(StandardCharsets.UTF_8), "it")
                    .job()))
        .isEqualTo(JobMethod.Kind.CONTINUED_HEAD);

    submit(next, 4);
    completes("next");
    assertThat(Histories.of(model("next")).caveats())
        .singleElement()
        .asString()
        .contains("may lose the classes");
  }
}
