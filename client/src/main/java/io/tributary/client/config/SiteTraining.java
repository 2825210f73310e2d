package io.tributary.client.config;

import com.fasterxml.jackson.annotation.JsonCreator;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.config.Checks;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.engine.Precision;

/**
 * What a site chooses of its own training, within what a job leaves to it; part of {@link
 * io.tributary.client.SiteConfig}.
 *
 * @param steps optimizer steps a round, at least 1; default: as many as the job says
 * @param threads of the maths library; default: all cores. Fixed when the home is made, because
 *     another number gives other bits ({@code SiteHome})
 * @param precision of the products in fine-tuning: auto (the default), float32, bfloat16 or int8
 * @param backend that computes a model with a base in the DL4J engine: cpu or nd4j. Default: that
 *     of {@code TRIBUTARY_BACKEND}; else nd4j in a CUDA build, and cpu in any other
 */
public record SiteTraining(Integer steps, Integer threads, String precision, String backend) {
  private static final String PRECISION = "training.precision";
  private static final String BACKEND = "training.backend";

  /** Everything as the job says, on all cores. */
  public static final SiteTraining AS_THE_JOB_SAYS = new SiteTraining(null, null);

  /** Checks the numbers. */
  public SiteTraining {
    if (precision != null && Precision.of(PRECISION, precision) == Precision.AUTO) {
      precision = null;
    }
    if (backend != null) {
      BackendKind unusedButChecked = BackendKind.of(BACKEND, backend);
    }
    if (threads != null) {
      Checks.range("training.threads", threads, 1, ComputeChoices.MAX_THREADS);
    }
    if (steps != null) {
      Checks.range("training.steps", steps, 1, LocalTraining.MAX_STEPS);
    }
  }

  /** With the precision that suits the processor. */
  @JsonCreator(mode = JsonCreator.Mode.DISABLED)
  public SiteTraining(Integer steps, Integer threads) {
    this(steps, threads, null, null);
  }

  public BackendKind backendOrDefault() {
    return ComputeChoices.backend(backend);
  }

  public Precision precisionOrAuto() {
    return ComputeChoices.precision(precision);
  }
}
