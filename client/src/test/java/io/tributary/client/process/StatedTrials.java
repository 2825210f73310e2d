package io.tributary.client.process;

import java.util.OptionalInt;

/** Stands for the engines on a GPU. */
record StatedTrials(boolean pyTorchWorks, boolean dl4jHasCuda, boolean dl4jWorks)
    implements EngineTrials {
  @Override
  public TrialResult dl4j(OptionalInt gpu) {
    return new TrialResult(dl4jWorks, dl4jWorks ? "agrees" : "crashed");
  }

  @Override
  public TrialResult pyTorch(EngineRules rules, String device) {
    return new TrialResult(pyTorchWorks, pyTorchWorks ? "agrees" : "no kernel image");
  }
}
