package io.tributary.cli.doctor;

import io.tributary.cli.progress.Activity;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.process.EngineRules;
import io.tributary.client.process.EngineTrials;
import io.tributary.client.process.TrialResult;
import io.tributary.training.GpuCard;
import io.tributary.training.TrainingEngine;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Supplier;

/** Which engine works on which device, for {@code doctor}. Every "yes" has been computed. */
final class EngineReport {
  private final Map<String, String> facts = new LinkedHashMap<>();
  private final List<String> advice = new ArrayList<>();
  private final List<String> failures = new ArrayList<>();
  private final List<TrialResult> ofDl4j = new ArrayList<>();
  private final List<Integer> gpusOfDl4j = new ArrayList<>();
  private final EngineTrials trials;
  private final EngineRules rules;
  private final boolean wantsPyTorch;
  private final boolean hasCards;

  /**
   * Runs the trials.
   *
   * @param named a PyTorch that must work; without one, that of python3 is tried on cards
   * @param onCpuToo whether the CPU is tried beside the cards
   */
  EngineReport(
      EngineTrials trials, Optional<EngineRules> named, List<GpuCard> cards, boolean onCpuToo) {
    this.trials = trials;
    rules = named.orElseGet(() -> EngineRules.of("pytorch"));
    wantsPyTorch = named.isPresent();
    hasCards = !cards.isEmpty();
    if (trials.dl4jHasCuda()
        ? !hasCards
        : (onCpuToo && TrainingEngine.missingLibrary().isEmpty())) {
      ofDl4j.add(note("dl4j", true, () -> trials.dl4j(OptionalInt.empty())));
    }
    if (wantsPyTorch && (onCpuToo || !hasCards)) {
      // A site that demands a GPU must not pass for want of one.
      String device = hasCards ? "cpu" : Objects.requireNonNullElse(rules.device(), "cpu");
      note("pytorch", true, () -> trials.pyTorch(rules, device));
    }
    if (!hasCards) {
      facts.put(
          "graphics card",
          "none: nvidia-smi is missing, fails or lists none, or CUDA_VISIBLE_DEVICES hides all");
    }
    for (int i = 0; i < cards.size(); i++) {
      examine(cards.get(i), i);
    }
  }

  private void examine(GpuCard card, int index) {
    facts.put(
        "graphics card " + index,
        String.format(
            Locale.ROOT,
            "%s, compute capability %s, %,d MiB, driver %s",
            card.name(),
            card.capability().map(Object::toString).orElse("unknown"),
            card.memoryBytes() >> 20,
            card.driver()));
    TrialResult dl4j =
        note(
            "dl4j on card " + index,
            trials.dl4jHasCuda(),
            () -> trials.dl4j(card, OptionalInt.of(index)));
    if (trials.dl4jHasCuda()) {
      ofDl4j.add(dl4j);
      if (!card.excludesDl4j()) {
        gpusOfDl4j.add(index);
      }
    } else if (!card.excludesDl4j()) {
      facts.put(
          "dl4j on card " + index, "not in this build, which runs on the CPU; one with -Pcuda may");
    }
    TrialResult pyTorch =
        note(
            "pytorch on card " + index,
            wantsPyTorch || !dl4j.passed(),
            () -> trials.pyTorch(rules, "cuda:" + index));
    if (pyTorch.passed()) {
      advice.add(
          "To train on GPU %s, write into the site's file: engine: {python: %s, kind: %s}"
              .formatted(
                  index,
                  rules.python(),
                  index == 0 ? "auto" : "pytorch, device: 'cuda:" + index + "'"));
    } else if (!dl4j.passed()) {
      advice.add(
          "No engine can use GPU " + index + " yet: docs/how-to/gpu.md says what to install.");
    }
  }

  /** Also where the first trial has failed, because fine-tuning needs fewer of ND4J's kernels. */
  void timeFineTuning() {
    for (int gpu : gpusOfDl4j) {
      note("wide layers on card " + gpu, true, () -> trials.wideFineTuning(gpu));
    }
  }

  private TrialResult note(String name, boolean required, Supplier<TrialResult> work) {
    LiveLine.show(() -> Activity.working("trying " + name + ""));
    TrialResult trial =
        TrainingEngine.missingLibrary().isPresent()
            ? new TrialResult(false, "the engine needs the full archive")
            : work.get();
    facts.put(name, trial.toString());
    if (required && !trial.passed()) {
      failures.add(name);
    }
    return trial;
  }

  Map<String, String> facts() {
    return facts;
  }

  List<String> advice() {
    return advice;
  }

  /** The names of the facts that fail a self-test. */
  List<String> failures() {
    return failures;
  }

  boolean hasCards() {
    return hasCards;
  }

  /** Whether DL4J was tried, and has worked nowhere. */
  boolean dl4jFailed() {
    return !ofDl4j.isEmpty() && ofDl4j.stream().noneMatch(TrialResult::passed);
  }
}
