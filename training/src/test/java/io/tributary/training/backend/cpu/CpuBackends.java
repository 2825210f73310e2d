package io.tributary.training.backend.cpu;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.Backend;

/** CPU back ends that no setting of a running process chooses. */
public final class CpuBackends {
  private CpuBackends() {}

  /** As on a processor without oneDNN. */
  public static Backend withOpenBlas(TransformerConfig config) {
    return new CpuBackend(config, new BlasMatmuls(Blas.OPEN_BLAS), false);
  }
}
