package io.tributary.client.train;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.job.DataRules;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.RoundRules;
import java.nio.file.Path;

/** The example of docs/how-to/trainers.md. */
public final class IrisJobs {
  public static final Path IRIS = Path.of("..", "examples", "iris");

  private IrisJobs() {}

  public static JobSpec job() {
    return JobSpec.read(IRIS.resolve("job.yaml"));
  }

  static JobSpec job(DataRules data, LocalTraining local) {
    JobSpec job = job();
    return JobSpec.builder()
        .name(job.name())
        .seed(job.seed())
        .rounds(job.rounds())
        .objective(job.objective())
        .model(job.model())
        .data(data)
        .local(local)
        .round(new RoundRules(2, null, null, null, null, null, null, null))
        .update(job.update())
        .build();
  }
}
