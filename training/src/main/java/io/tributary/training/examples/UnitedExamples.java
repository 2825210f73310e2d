package io.tributary.training.examples;

/**
 * The examples of several sites as if they were one's: what a federation avoids, and is compared
 * with. Each keeps its own held-out part.
 */
public final class UnitedExamples {
  private UnitedExamples() {}

  public static ExampleSource of(ExampleSource first, ExampleSource second) {
    return new ExampleSource.Of(
        Math.max(first.contextLength(), second.contextLength()),
        Math.addExact(first.trainingCount(), second.trainingCount()),
        (seed, epoch) -> joined(first.training(seed, epoch), second.training(seed, epoch)),
        joined(first.heldOut(), second.heldOut()),
        first.heldOutTargets() + second.heldOutTargets());
  }

  private static Examples joined(Examples first, Examples second) {
    return Examples.of(
        Math.addExact(first.count(), second.count()),
        (index, batch, sequence) -> {
          if (index < first.count()) {
            first.fill(index, batch, sequence);
          } else {
            second.fill(index - first.count(), batch, sequence);
          }
        });
  }
}
