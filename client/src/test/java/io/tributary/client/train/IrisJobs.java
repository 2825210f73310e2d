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
    return new JobSpec(
        job.name(),
        job.seed(),
        job.rounds(),
        job.objective(),
        job.model(),
        data,
        local,
        new RoundRules(2, null, null, null, null, null, null, null),
        job.update());
  }
}
