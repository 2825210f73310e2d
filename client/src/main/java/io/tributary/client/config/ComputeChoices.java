package io.tributary.client.config;

import io.tributary.training.backend.BackendKind;
import io.tributary.training.engine.Precision;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The back end and the precision that a site's file chooses, or their defaults. */
@NullMarked
public final class ComputeChoices {
  public static final int MAX_THREADS = 256;

  private ComputeChoices() {}

  public static BackendKind backend(@Nullable String backend) {
    return backend == null ? BackendKind.ofProcess() : BackendKind.of("training.backend", backend);
  }

  public static Precision precision(@Nullable String precision) {
    return precision == null ? Precision.AUTO : Precision.of("training.precision", precision);
  }
}
