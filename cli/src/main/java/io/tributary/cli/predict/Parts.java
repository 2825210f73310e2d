package io.tributary.cli.predict;

import io.tributary.training.engine.ComputeThreads;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Collects inputs until they keep all threads busy, and no longer, so that progress shows. A part
 * follows from the inputs and not from the clock, so two runs print the same digits.
 */
@NullMarked
final class Parts<T> {
  static final int MAX_ROWS = 1_024;

  /** An image for a pretrained model costs about as much as so many characters. */
  static final int IMAGE = 2_048;

  private static final long CHARACTERS_A_THREAD = 32_768;

  private final Consumer<List<T>> answer;
  private final List<T> inputs = new ArrayList<>();
  private long characters;

  Parts(Consumer<List<T>> answer) {
    this.answer = answer;
  }

  void add(T input, long size) {
    inputs.add(input);
    characters += size;
    int threads = ComputeThreads.count();
    if (inputs.size() >= MAX_ROWS
        || (inputs.size() >= 4 * threads && characters >= CHARACTERS_A_THREAD * threads)) {
      finish();
    }
  }

  void finish() {
    answer.accept(inputs);
    inputs.clear();
    characters = 0;
  }
}
