package io.tributary.training.backend.nd4j;

import static io.tributary.training.backend.BackendCases.CLASSES;
import static io.tributary.training.backend.BackendCases.FULL;
import static io.tributary.training.backend.BackendCases.LORA;
import static io.tributary.training.backend.BackendCases.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.NativeAllocations;
import io.tributary.training.backend.BackendCases;
import io.tributary.training.engine.Precision;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.finetune.KeptActivations;
import io.tributary.training.pretrained.TinyCheckpoints;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GpuMemoryRehearsal {
  private static final long MIB = 1 << 20;

  @TempDir static Path directory;
  private static BackendCases cases;

  @BeforeAll
  static void writeCheckpoints() throws IOException {
    cases = new BackendCases(directory);
  }

  @AfterEach
  void reset() {
    StandIn.reset();
  }

  private static FineTuningEngine engine(TransformerConfig model, KeptActivations kept) {
    return new FineTuningEngine(model, new Nd4jBackend(model, true, Precision.BFLOAT16), kept);
  }

  private static float[] gradient(
      FineTuningEngine engine, TransformerConfig model, int... lengths) {
    float[] weights = TinyCheckpoints.shaken(model.layout(), 5);
    float[] gradient = new float[weights.length];
    double unused = engine.lossAndGradient(weights, batch(model, lengths), gradient);
    return gradient;
  }

  private static void steps(FineTuningEngine engine, TransformerConfig model, int count) {
    Random random = new Random(count);
    for (int step = 0; step < count; step++) {
      gradient(
          engine,
          model,
          random.ints(1L + random.nextInt(16), 1, 2 + random.nextInt(150)).toArray());
    }
  }

  /** The first steps grow the buffers, and show ND4J most of the few shapes that it keeps. */
  @Test
  void memoryStaysFlatOverAThousandStepsOfVaryingLengths() {
    StandIn.skipArithmetic();
    TransformerConfig model = cases.model("qwen3", LORA, "");
    try (FineTuningEngine engine = engine(model, KeptActivations.ALL)) {
      gradient(engine, model, IntStream.range(0, 16).map(i -> i < 8 ? 150 : 106).toArray());
      steps(engine, model, 300);

      long before = NativeAllocations.bytes();
      Map<StandIn, Long> growth = StandIn.count(() -> steps(engine, model, 1_000));
      long onHost = NativeAllocations.bytes() - before;

      System.out.printf(
          "1,000 steps added %d KiB on the device and %d KiB on the host%n",
          growth.get(StandIn.DEVICE_BYTES) >> 10, onHost >> 10);
      assertThat(growth.get(StandIn.DEVICE_BYTES)).isLessThan(MIB);
      assertThat(onHost).isLessThan(4 * MIB);
    }
  }

  @Test
  void aClosedEngineReturnsItsMemory() {
    StandIn.skipArithmetic();
    for (TransformerConfig model :
        List.of(cases.model("qwen2", LORA, ""), cases.model("bert", FULL, CLASSES))) {
      Runnable life =
          () -> {
            try (FineTuningEngine engine = engine(model, KeptActivations.ALL)) {
              steps(engine, model, 3);
            }
          };
      life.run();
      long before = NativeAllocations.bytes();

      Map<StandIn, Long> growth =
          StandIn.count(() -> Collections.nCopies(10, life).forEach(Runnable::run));

      assertThat(growth.get(StandIn.ALLOCATIONS)).isPositive();
      assertThat(growth.get(StandIn.DEVICE_BYTES)).isNotPositive();
      assertThat(NativeAllocations.bytes() - before).isLessThan(4 * MIB);
    }
  }

  @Test
  void anEnginePlansByTheFreeMemory() {
    TransformerConfig model = cases.model("llama", LORA, "");
    for (long free : new long[] {4096 * MIB, 200 * MIB}) {
      StandIn.CAPACITY_BYTES.set(free);
      try (FineTuningEngine engine = new FineTuningEngine(model)) {
        assertThat(engine.recomputes()).isEqualTo(free == 200 * MIB);
      }
    }
  }

  @Test
  void whereverTheGpuFillsUpAStepKeepsItsBitsOrDeclinesWithNumbersAndLeaksNothing() {
    TransformerConfig model = cases.model("qwen2", LORA, "");
    float[] expected;
    long needed;
    try (FineTuningEngine engine = engine(model, KeptActivations.ALL)) {
      expected = gradient(engine, model, 30, 17, 31);
      needed = StandIn.DEVICE_BYTES.get();
    }
    long idle = StandIn.DEVICE_BYTES.get();
    Set<String> outcomes = new TreeSet<>();
    for (int percent = 0; percent <= 100; percent += 2) {
      StandIn.CAPACITY_BYTES.set(idle + (needed - idle) * percent / 100);
      try (FineTuningEngine engine = engine(model, KeptActivations.ALL)) {
        assertThat(gradient(engine, model, 30, 17, 31)).isEqualTo(expected);
        outcomes.add(engine.recomputes() ? "checkpointed" : "fitted");
      } catch (UserErrorException e) {
        assertThat(e)
            .hasMessageMatching(
                "the GPU is full: .* needs 1 MiB .* 256 MiB are free. End other programs.*");
        outcomes.add("declined");
      }
      assertThat(StandIn.DEVICE_BYTES.get()).isLessThanOrEqualTo(idle);
    }
    assertThat(outcomes).containsExactly("checkpointed", "declined", "fitted");
  }

  @Test
  void anEngineThatDeclinedWorksOnAnotherThreadWhenThereIsRoomAgain() {
    TransformerConfig model = cases.model("bert", LORA, CLASSES);
    try (FineTuningEngine engine = engine(model, KeptActivations.ALL)) {
      float[] expected = gradient(engine, model, 5, 9);
      StandIn.CAPACITY_BYTES.set(0);
      assertThatThrownBy(() -> gradient(engine, model, 150))
          .hasMessageStartingWith("the GPU is full");
      StandIn.reset();

      assertThat(CompletableFuture.supplyAsync(() -> gradient(engine, model, 5, 9)).join())
          .isEqualTo(expected);
    }
  }
}
