package io.tributary.client.data.images;

import java.util.Optional;
import java.util.function.IntToDoubleFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * A decoded image.
 *
 * @param deep whether its values need 16 bits
 * @param values from 0 for black to 1, row by row, the channels of a pixel together
 * @param blankness computes {@link #whyBlank} when it is asked for
 */
public record Pixels(
    int width,
    int height,
    int channels,
    boolean deep,
    IntToDoubleFunction values,
    Supplier<Optional<String>> blankness) {
  static final String ONE_VALUE = "it is blank: all its pixels have one value";

  /** An image that is blank if all its pixels have one colour. */
  public Pixels(int width, int height, int channels, boolean deep, IntToDoubleFunction values) {
    this(
        width,
        height,
        channels,
        deep,
        values,
        () ->
            Optional.of(ONE_VALUE)
                .filter(any ->
                    IntStream.range(channels, width * height * channels)
                        .allMatch(
                            i -> values.applyAsDouble(i) == values.applyAsDouble(i % channels))));
  }

  /** If the image shows nothing, a sentence that says so, with the cause where it is known. */
  public Optional<String> whyBlank() {
    return blankness.get();
  }
}
