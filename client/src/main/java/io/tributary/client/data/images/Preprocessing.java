package io.tributary.client.data.images;

import io.tributary.common.model.ImageSize;
import io.tributary.common.model.VisionRules;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.IntToDoubleFunction;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Brings an image to the size that a pretrained model reads, with the arithmetic of Pillow: first
 * along the rows and then along the columns, and an image of 8 bits is rounded after each pass.
 * Results are (channels, height, width).
 */
@NullMarked
public final class Preprocessing {
  /** The stored values of which one new value is a weighted sum. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Taps(int first, double[] weights) {
    int end() {
      return first + weights.length;
    }
  }

  private Preprocessing() {}

  /** Resizes and crops, to values from 0 for black to 1. Only what the crop keeps is computed. */
  public static float[] resized(Pixels image, VisionRules rules) {
    ImageSize size = rules.size();
    Taps[] across =
        taps(
            image.width(),
            length(rules, image.width(), image, ImageSize::width),
            size.width(),
            rules.resample());
    Taps[] down =
        taps(
            image.height(),
            length(rules, image.height(), image, ImageSize::height),
            size.height(),
            rules.resample());
    int area = size.width() * size.height();
    float[] result = new float[size.values()];
    for (int channel = 0; channel < size.channels(); channel++) {
      if (channel > 0 && image.channels() == 1) {
        System.arraycopy(result, 0, result, channel * area, area);
        continue;
      }
      float[][] rows = alongRows(image, plane(image, channel, size.channels()), across, down);
      for (int at = 0; at < area; at++) {
        Taps taps = down[at / size.width()];
        double sum = 0;
        for (int k = 0; k < taps.weights.length; k++) {
          sum += taps.weights[k] * rows[taps.first + k][at % size.width()];
        }
        result[channel * area + at] = stored(sum, image.deep());
      }
    }
    return result;
  }

  /** Subtracts each channel's mean and divides by its deviation, in place. */
  public static float[] normalized(float[] image, VisionRules rules) {
    int area = image.length / rules.size().channels();
    for (int channel = 0; channel < rules.size().channels(); channel++) {
      double mean = rules.mean().get(channel);
      double deviation = rules.deviation().get(channel);
      for (int at = channel * area; at < (channel + 1) * area; at++) {
        image[at] = (float) ((image[at] - mean) / deviation);
      }
    }
    return image;
  }

  /** The length of one side before the crop. */
  private static long length(
      VisionRules rules, int side, Pixels image, ToIntFunction<ImageSize> of) {
    ImageSize fixed = rules.wholeImage() != null ? rules.size() : rules.resize();
    return fixed != null
        ? of.applyAsInt(fixed)
        : (long) Objects.requireNonNull(rules.shortestEdge())
            * side
            / Math.min(image.width(), image.height());
  }

  /** One channel by the index of a pixel. Colour becomes grey as in ITU-R 601. */
  private static IntToDoubleFunction plane(Pixels image, int channel, int wantedChannels) {
    IntToDoubleFunction values = image.values();
    if (image.channels() == 3 && wantedChannels == 1) {
      return pixel ->
          0.299 * values.applyAsDouble(3 * pixel)
              + 0.587 * values.applyAsDouble(3 * pixel + 1)
              + 0.114 * values.applyAsDouble(3 * pixel + 2);
    }
    return pixel -> values.applyAsDouble(pixel * image.channels() + channel);
  }

  /** Rows that the crop does not need stay null. */
  private static float[][] alongRows(
      Pixels image, IntToDoubleFunction plane, Taps[] across, Taps[] down) {
    float[][] rows = new float[image.height()][];
    float[] row = new float[image.width()];
    int left = first(across);
    int right = end(across);
    for (int y = first(down), end = end(down); y < end; y++) {
      for (int x = left; x < right; x++) {
        row[x] = stored(plane.applyAsDouble(y * image.width() + x), image.deep());
      }
      rows[y] = new float[across.length];
      for (int x = 0; x < across.length; x++) {
        Taps taps = across[x];
        double sum = 0;
        for (int k = 0; k < taps.weights.length; k++) {
          sum += taps.weights[k] * row[taps.first + k];
        }
        rows[y][x] = stored(sum, image.deep());
      }
    }
    return rows;
  }

  private static int first(Taps[] all) {
    return Stream.of(all).mapToInt(Taps::first).min().orElseThrow();
  }

  private static int end(Taps[] all) {
    return Stream.of(all).mapToInt(Taps::end).max().orElseThrow();
  }

  /** A value as the image's own depth holds it. */
  private static float stored(double value, boolean deep) {
    double bounded = Math.max(0, Math.min(1, value));
    // The small term rounds halves up, which floats would miss.
    return (float) (deep ? bounded : (int) (bounded * 255 + 0.5001) / 255.0);
  }

  /** For each index of a centred crop. Beyond the image there are no taps, which gives black. */
  private static Taps[] taps(int stored, long resized, int cropped, VisionRules.Resample filter) {
    double step = (double) stored / resized;
    double stretch = Math.max(1, step); // a filter widens to antialias
    double reach = stretch * (filter == VisionRules.Resample.BICUBIC ? 2 : 1);
    Taps[] all = new Taps[cropped];
    for (int i = 0; i < cropped; i++) {
      long index = Math.floorDiv(resized - cropped, 2) + i;
      double centre = (index + 0.5) * step;
      if (index < 0 || index >= resized) {
        all[i] = new Taps(0, new double[0]);
      } else if (filter == VisionRules.Resample.NEAREST) {
        all[i] = new Taps((int) centre, new double[] {1});
      } else {
        int first = Math.max(0, (int) (centre - reach + 0.5));
        double[] weights =
            IntStream.range(first, Math.min(stored, (int) (centre + reach + 0.5)))
                .mapToDouble(at -> weight(filter, Math.abs(at + 0.5 - centre) / stretch))
                .toArray();
        double sum = Arrays.stream(weights).sum();
        all[i] = new Taps(first, Arrays.stream(weights).map(weight -> weight / sum).toArray());
      }
    }
    return all;
  }

  /** The triangle, or Keys's cubic with a = −0.5. */
  private static double weight(VisionRules.Resample filter, double x) {
    if (filter == VisionRules.Resample.BILINEAR) {
      return Math.max(0, 1 - x);
    }
    return x < 1 ? (1.5 * x - 2.5) * x * x + 1 : x < 2 ? ((2.5 - 0.5 * x) * x - 4) * x + 2 : 0;
  }
}
