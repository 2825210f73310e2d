package io.tributary.client.process;

import io.tributary.training.GpuCard;
import io.tributary.training.TrainingEngine;
import java.util.OptionalInt;

/**
 * Tries an engine: training steps, compared with the CPU's. Each trial has a process of its own,
 * because a driver that does not fit may end the process that calls it.
 */
public interface EngineTrials {
  /** Those of this installation. */
  EngineTrials INSTALLED =
      new EngineTrials() {
        @Override
        public boolean dl4jHasCuda() {
          return TrainingEngine.builtForCuda();
        }

        @Override
        public TrialResult dl4j(OptionalInt gpu) {
          return Dl4jTrial.run(gpu, Dl4jTrial.Part.ALL_ENGINES);
        }

        @Override
        public TrialResult pyTorch(EngineRules rules, String device) {
          return TrialResult.of(() -> TorchTrainer.trial(rules, device));
        }
      };

  /** Whether DL4J computes on a GPU here, and never on the CPU. */
  boolean dl4jHasCuda();

  /**
   * Tries DL4J.
   *
   * @param gpu its place in {@link GpuCard#installed}; empty for the device that a site would get
   */
  TrialResult dl4j(OptionalInt gpu);

  /** The same on a card, unless it is plain that this DL4J cannot use it. */
  default TrialResult dl4j(GpuCard card, OptionalInt gpu) {
    if (card.excludesDl4j()) {
      return new TrialResult(
          false,
          "its kernels are for compute capability 3.7 to 8.9"
              + (dl4jHasCuda() ? "; install the usual build, without -Pcuda" : ""));
    }
    return dl4jHasCuda() ? dl4j(gpu) : new TrialResult(false, "this build runs on the CPU");
  }

  /** Checks and times DL4J's fine-tuning alone, on layers as wide as a real model's. */
  default TrialResult wideFineTuning(int gpu) {
    return Dl4jTrial.run(OptionalInt.of(gpu), Dl4jTrial.Part.WIDE_FINE_TUNING);
  }

  /** Tries PyTorch on {@code cpu}, {@code cuda} or {@code cuda:N}. */
  TrialResult pyTorch(EngineRules rules, String device);
}
