package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.JobRemarks;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.job.JobSpec;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class MixedSeedsTest extends Consortium {
  @Override
  LocalTrainer trainer(String site) {
    LocalTrainer real = super.trainer(site);
    return new LocalTrainer() {
      @Override
      public LocalPlan plan(JobSpec job) {
        return real.plan(job);
      }

      @Override
      public LocalUpdate train(TrainingTask task, TaskControl control) {
        LocalUpdate update = real.train(task, control);
        return site.equals("a")
            ? update
            : new LocalUpdate(
                update.delta(), update.exampleCount(), Map.of(JobRemarks.MIXED_SEED, 1.0));
      }

      @Override
      public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
        return real.evaluate(task, control);
      }
    };
  }

  @Test
  void aJobNamesTheSitesThatMixedASeedUnlessTheirPolicyListsTheMetrics() throws IOException {
    policyOfD = SitePolicy.builder().metrics(List.of()).build();
    begin("local: {steps: 1}");
    completes("job");
    time.advance(60_000);
    assertThat(notes("job")).containsPattern("The trainer at b(,| and) c sets a seed");
  }
}
