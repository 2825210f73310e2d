package io.tributary.training.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.training.examples.WindowExamples.Window;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import net.jqwik.api.constraints.DoubleRange;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

class WindowExamplesTest {
  private static WindowExamples split(int length, int context, double share, long seed) {
    return new NextTokenExamples(TextTokens.ofBytes(new byte[length]), context, share, seed);
  }

  @Property(tries = 300)
  @Tag("slow")
  void noTrainingWindowTouchesAHeldOutByteAndEachIsPredictedOnce(
      @ForAll @IntRange(min = 2, max = 30_000) int length,
      @ForAll @IntRange(min = 1, max = 80) int context,
      @ForAll @DoubleRange(min = 0, max = 0.5) double share,
      @ForAll long seed) {
    WindowExamples corpus = split(length, context, share, seed);
    int[] predicted = new int[length];
    boolean[] judged = new boolean[length];
    for (Window window : corpus.heldOutWindows()) {
      assertThat(window.count()).isLessThanOrEqualTo(context + 1);
      for (int i = (int) window.start(); i < window.end(); i++) {
        judged[i] = true;
        predicted[i] += i > window.start() ? 1 : 0;
      }
    }
    int heldOut = 0;
    int firstOfBlock = 0;
    for (int i = 0; i < length; i++) {
      assertThat(predicted[i]).isLessThanOrEqualTo(1);
      heldOut += judged[i] ? 1 : 0;
      boolean first = judged[i] && predicted[i] == 0;
      firstOfBlock += first ? 1 : 0;
      assertThat(first && i > 0 && judged[i - 1] && predicted[i - 1] == 0).isFalse();
    }
    assertThat(heldOut).isEqualTo(corpus.heldOutWithin(0, length));
    int middle = length / 3;
    int before = 0;
    for (int i = 0; i < middle; i++) {
      before += judged[i] ? 1 : 0;
    }
    assertThat(corpus.heldOutWithin(0, middle)).isEqualTo(before);
    assertThat(corpus.heldOutWithin(middle, length)).isEqualTo(heldOut - before);
    assertThat(firstOfBlock).isLessThanOrEqualTo(16);
    for (int epoch = 0; epoch < 3; epoch++) {
      List<Window> windows = corpus.trainingWindows(seed + 1, epoch);
      assertThat(windows).hasSize(corpus.trainingCount());
      for (Window window : windows) {
        assertThat(window.count()).isBetween(2, context + 1);
        for (int i = (int) window.start(); i < window.end(); i++) {
          assertThat(judged[i]).as("byte %d", i).isFalse();
        }
      }
    }
  }

  @Property(tries = 200)
  void heldOutPartIsAsLargeAsAsked(
      @ForAll @IntRange(min = 20, max = 100_000) int length, @ForAll long seed) {
    WindowExamples corpus = split(length, 64, 0.1, seed);
    assertThat(corpus.heldOutWithin(0, length)).isEqualTo(Math.round(length * 0.1));
    assertThat(corpus.trainingCount()).isPositive();
  }

  @Test
  void largeTextHasSeveralBlocksAllOverIt() {
    WindowExamples corpus = split(100_000, 64, 0.1, 3);
    for (int segment = 0; segment < 16; segment++) {
      int from = segment * 6250;
      assertThat(corpus.heldOutWindows())
          .as("segment %d", segment)
          .anyMatch(window -> window.start() >= from && window.end() <= from + 6250);
    }
  }

  @Test
  void splitAndWindowsFollowTheirSeeds() {
    WindowExamples corpus = split(20_000, 64, 0.1, 1);
    assertThat(split(20_000, 64, 0.1, 1).heldOutWindows()).isEqualTo(corpus.heldOutWindows());
    assertThat(split(20_000, 64, 0.1, 2).heldOutWindows()).isNotEqualTo(corpus.heldOutWindows());
    assertThat(corpus.trainingWindows(7, 0)).isEqualTo(corpus.trainingWindows(7, 0));
    assertThat(corpus.trainingWindows(7, 1)).isNotEqualTo(corpus.trainingWindows(7, 0));
    assertThat(corpus.trainingWindows(8, 0)).isNotEqualTo(corpus.trainingWindows(7, 0));
  }

  @Test
  void tinyTextIsTrainedOnWhole() {
    WindowExamples corpus = split(10, 64, 0.1, 1);
    assertThat(corpus.heldOutWindows()).isEmpty();
    assertThat(corpus.trainingWindows(1, 0)).containsExactly(new Window(0, 10));
  }

  @Test
  void badArgumentsAreNamed() {
    assertThatThrownBy(() -> split(1, 64, 0.1, 1)).hasMessageContaining("text has 1 tokens");
    assertThatThrownBy(() -> split(9, 0, 0.1, 1)).hasMessageContaining("windows have 1 tokens");
    assertThatThrownBy(() -> split(9, 4, 0.6, 1)).hasMessageContaining("validation share is 0.6");
    assertThatThrownBy(() -> split(9, 4, Double.NaN, 1))
        .hasMessageContaining("validation share is NaN");
  }
}
