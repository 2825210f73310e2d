package io.tributary.training.finetune;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.runtime.MemoryLimits;
import io.tributary.training.finetune.MemoryNeed.Engine;
import org.junit.jupiter.api.Test;

class MemoryNeedTest {
  private static final long GIB = 1L << 30;

  private static MemoryNeed ofSixteenGib(Engine engine) {
    return new MemoryNeed("it", 15 * GIB, GIB, GIB, engine, 24 * GIB);
  }

  @Test
  void aGpuHoldsWhatTheMachineCouldNot() {
    MemoryLimits small = new MemoryLimits(4 * GIB, 3 * GIB, 3 * GIB);
    assertThat(ofSixteenGib(Engine.PYTORCH_GPU).objection(1, small)).isEmpty();
    assertThat(ofSixteenGib(Engine.PYTORCH_GPU).onGpuOf(8 * GIB).objection(1, small).orElseThrow())
        .contains("the GPU has 8192 MiB");
    assertThat(ofSixteenGib(Engine.PYTORCH_CPU).objection(1, small).orElseThrow())
        .contains("this machine or container has 4096 MiB");
  }

  @Test
  void pyTorchIsNotBoundByTheMathsLibraryButHasABaseForEachWorker() {
    MemoryLimits limits = new MemoryLimits(24 * GIB, 8 * GIB, 8 * GIB);
    assertThat(ofSixteenGib(Engine.DL4J).objection(1, limits).orElseThrow())
        .contains("-Dorg.bytedeco.javacpp.maxbytes");
    assertThat(ofSixteenGib(Engine.PYTORCH_CPU).objection(1, limits)).isEmpty();
    assertThat(ofSixteenGib(Engine.PYTORCH_CPU).objection(2, limits)).isPresent();
  }
}
