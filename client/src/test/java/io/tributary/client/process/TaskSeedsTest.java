package io.tributary.client.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.train.TrainingTask;
import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.SiteName;
import org.junit.jupiter.api.Test;

class TaskSeedsTest {
  private static final JobSpec JOB = ProcessJobs.job();

  @Test
  void aTaskWithASecretTellsNothingOfThePublicSeed() {
    float[] weights = new float[JOB.modelConfig().layout().parameterCount()];
    TrainingTask task = new TrainingTask(JOB, 1, new SiteName("north"), weights);
    String publicSeed = "\"seed\":" + (task.batchSeed() >>> 11);
    assertThat(new String(ParentMessage.train(task, null, null, true).line(), UTF_8))
        .contains(publicSeed, "\"public-seed\":true")
        .doesNotContain("secret");
    assertThat(new String(ParentMessage.train(task, null, "ab".repeat(32), null).line(), UTF_8))
        .contains("\"secret\":\"abab")
        .doesNotContain(publicSeed, "public-seed");
  }
}
