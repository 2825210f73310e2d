package io.tributary.training.examples;

import io.tributary.common.config.Checks;
import io.tributary.training.engine.TokenBatch;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The windows of {@link EncodedText}s as examples. All windows of a text are on one side of the
 * split.
 */
public final class EncodedExamples implements ExampleSource {
  private record Window(EncodedText text, int index) {}

  private record Side(List<Window> windows, boolean training) implements Examples {
    static Side of(List<EncodedText> texts, int[] chosen, boolean training) {
      return new Side(
          IntStream.of(chosen)
              .mapToObj(texts::get)
              .flatMap(
                  text -> IntStream.range(0, text.windows()).mapToObj(i -> new Window(text, i)))
              .toList(),
          training);
    }

    @Override
    public int count() {
      return windows.size();
    }

    @Override
    public void fill(int index, TokenBatch batch, int sequence) {
      Window window = windows.get(index);
      window.text().fill(window.index(), training, batch, sequence);
    }
  }

  private final int contextLength;
  private final Side training;
  private final Side heldOut;
  private final long heldOutTargets;

  /** Splits at least two texts by a {@link HeldOutSplit}. */
  public EncodedExamples(
      List<EncodedText> texts, int contextLength, double heldOutShare, long seed) {
    Checks.atLeast("the number of labelled texts", texts.size(), 2);
    HeldOutSplit split =
        new HeldOutSplit(texts.size(), i -> texts.get(i).tokens(), heldOutShare, seed);
    this.contextLength = contextLength;
    this.training = Side.of(texts, split.training(), true);
    this.heldOut = Side.of(texts, split.heldOut(), false);
    this.heldOutTargets =
        IntStream.of(split.heldOut()).mapToLong(i -> texts.get(i).targets()).sum();
  }

  @Override
  public int contextLength() {
    return contextLength;
  }

  @Override
  public int trainingCount() {
    return training.count();
  }

  @Override
  public Examples training(long seed, int epoch) {
    return training;
  }

  @Override
  public Examples heldOut() {
    return heldOut;
  }

  @Override
  public long heldOutTargets() {
    return heldOutTargets;
  }
}
