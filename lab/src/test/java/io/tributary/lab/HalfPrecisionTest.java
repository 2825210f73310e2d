package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.certs.CertificateAuthority;
import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.tensor.Float16;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.coordinator.job.JobSummary;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A job whose updates are halves, from a deployed client to the model, over mutual TLS. */
@Timeout(120)
@Tag("slow")
class HalfPrecisionTest {
  @SuppressWarnings("InlineFormatString")
  private static final String JOB =
      """
      name: in-%1$s
      rounds: 1
      round: {cohort: 1}
      local: {learning-rate: 0.1, steps: 1}
      update: {encoding: %1$s}
      model: {external: {program: "%2$s", tensors: [{name: w, shape: [50000]}]}}
      """;

  @TempDir Path home;

  /** Moves every weight by a tenth, which neither a float nor a half has. */
  private static final class Tenth implements LocalTrainer {
    @Override
    public LocalPlan plan(JobSpec job) {
      return new LocalPlan(1, 1, 1);
    }

    @Override
    public LocalUpdate train(TrainingTask task, TaskControl control) {
      float[] delta = new float[task.weights().length];
      Arrays.fill(delta, 0.1f);
      return new LocalUpdate(delta, 1, Map.of());
    }

    @Override
    public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
      return new LocalEvaluation(1, 1);
    }
  }

  @Test
  void aDeployedClientSendsHalfOfTheBytes() throws Exception {
    CertificateAuthority authority = CertificateAuthority.local(home.resolve("certs"));
    SiteName north = new SiteName("north");
    var unused = authority.issueSite(north, false);
    CoordinatorConfig config =
        CoordinatorConfig.local(home.resolve("certs"), home.resolve("coordinator"));
    try (CoordinatorServer coordinator = CoordinatorServer.start(config);
        ClientAgent client =
            ClientAgent.open(
                SiteConfig.local(
                    coordinator.port(), authority.siteDirectory(north), home.resolve("north")),
                AgentOptions.with(any -> new Tenth()))) {
      client.start();
      JobSummary half = coordinator.run(job("float16")).join();
      JobSummary plain = coordinator.run(job("float32")).join();
      assertThat(half.bytesUp()).isBetween(100_000L, 102_000L);
      assertThat(plain.bytesUp()).isBetween(200_000L, 202_000L);
      assertThat(weights(half)).containsOnly(Float16.rounded(0.1f));
      assertThat(weights(plain)).containsOnly(0.1f);
    }
  }

  private static JobSpec job(String encoding) {
    return JobSpec.fromYaml(JOB.formatted(encoding, "0".repeat(64)));
  }

  private static float[] weights(JobSummary end) throws Exception {
    assertThat(end.outcome()).as(end.reason()).isEqualTo("completed");
    ModelDirectory model = new ModelDirectory(Path.of(end.modelDirectory()));
    return model.weights(model.description());
  }
}
