package io.tributary.client.process;

import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.training.GpuCard;
import io.tributary.training.TrainingEngine;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The engine that a site takes. None gets a GPU before it has passed its trial there.
 *
 * @param device of PyTorch; null for DL4J
 * @param amiss whether the site's owner probably wants something else
 */
record EngineChoice(String device, String words, boolean amiss) {
  /** Chooses, or throws with the reason for which the site cannot start. */
  static EngineChoice of(EngineRules rules, List<GpuCard> cards, EngineTrials trials) {
    Optional<String> small = TrainingEngine.missingLibrary();
    if (small.isPresent()) {
      throw failed("engine is " + rules.kind() + " but " + small.get());
    }
    if (rules.kind() == EngineRules.Kind.AUTO) {
      return cards.isEmpty() ? withoutCard(rules, trials) : best(rules, cards.get(0), trials);
    }
    String device = rules.device() != null ? rules.device() : cards.isEmpty() ? "cpu" : "cuda";
    TrialResult trial =
        device.equals("cpu")
            ? TrialResult.of(() -> TorchTrainer.probe(rules, device))
            : trials.pyTorch(rules, device);
    if (!trial.passed()) {
      throw failed(
          "engine is %s, with engine.python %s and engine.device %s, but %s. See docs/how-to/gpu.md"
              .formatted(rules.kind(), rules.python(), device, trial.words()));
    }
    return new EngineChoice(device, "pytorch: " + trial.words(), false);
  }

  private static EngineChoice withoutCard(EngineRules rules, EngineTrials trials) {
    String warnings =
        (TorchTrainer.isMissing(rules.python())
                ? "; engine.python is " + rules.python() + ", which is no program"
                : "")
            + (trials.dl4jHasCuda()
                ? "; this build for CUDA needs one for texts and convolutions"
                : "");
    return new EngineChoice(
        null,
        "dl4j by engine: auto, because no NVIDIA GPU is found" + warnings,
        !warnings.isEmpty());
  }

  private static EngineChoice best(EngineRules rules, GpuCard card, EngineTrials trials) {
    TrialResult pyTorch = trials.pyTorch(rules, "cuda");
    TrialResult dl4j = trials.dl4j(card, OptionalInt.empty());
    if (pyTorch.passed()) {
      boolean noFallback = trials.dl4jHasCuda() && !dl4j.passed();
      return new EngineChoice(
          "cuda",
          "pytorch: %s; by engine: auto, because it works on %s%s"
              .formatted(
                  pyTorch.words(),
                  card.name(),
                  noFallback
                      ? ". DL4J, which gets the jobs that PyTorch lacks, does not: " + dl4j.words()
                      : ""),
          noFallback);
    }
    if (dl4j.passed()) {
      return new EngineChoice(
          null,
          "dl4j: %s; by engine: auto, because it works on %s and PyTorch does not: %s"
              .formatted(dl4j.words(), card.name(), pyTorch.words()),
          false);
    }
    if (trials.dl4jHasCuda()) {
      throw failed(
          "engine is auto, but no engine works on %s, and this build for CUDA cannot train on the CPU. PyTorch: %s. DL4J: %s. See docs/how-to/gpu.md"
              .formatted(card.name(), pyTorch.words(), dl4j.words()));
    }
    return new EngineChoice(
        null,
        "dl4j on the CPU by engine: auto, and %s stays unused: %s"
            .formatted(card.name(), pyTorch.words()),
        true);
  }
}
