package io.tributary.training.kernels;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** For any Java and processor, and for lengths that do not fill a vector. */
class PlainKernels implements Kernels {
  /** Adding it rounds to an integer, which then stands in the lowest bits. */
  static final float TO_INTEGER = 0x1.8p23f;

  @Override
  public int lanes() {
    return 8;
  }

  @Override
  public int tileRows() {
    return 1;
  }

  @Override
  public void multiply(float[] inputs, int rows, Panels panels, float[] sums, int column) {
    Panels.Type type = panels.type();
    int inputBytes = (int) panels.inputBytes();
    float[] weights = new float[Panels.WIDTH];
    for (int panel = 0; panel < panels.count(); panel++) {
      ByteBuffer bytes =
          panels
              .memory()
              .asSlice(panel * panels.step(), (long) panels.depth() * inputBytes)
              .asByteBuffer()
              .order(ByteOrder.LITTLE_ENDIAN);
      for (int k = 0; k < panels.depth(); k++) {
        for (int j = 0; j < weights.length; j++) {
          weights[j] = type.read(bytes, k * inputBytes + type.place(j) * type.bytes);
        }
        for (int row = 0; row < rows; row++) {
          fma(
              inputs[row * STRIDE + k],
              weights,
              sums,
              row * STRIDE + column + panel * Panels.WIDTH);
        }
      }
    }
  }

  private static void fma(float x, float[] weights, float[] sums, int at) {
    for (int j = 0; j < weights.length; j++) {
      sums[at + j] = Math.fma(x, weights[j], sums[at + j]);
    }
  }

  /**
   * In double, because a vocabulary has many small terms; four at a time, so that additions need
   * not wait for each other.
   */
  @Override
  public double sum(float[] x, int n) {
    double sum = 0;
    int i = 0;
    for (; i < n - 3; i += 4) {
      sum += (x[i] + x[i + 1]) + (x[i + 2] + x[i + 3]);
    }
    for (; i < n; i++) {
      sum += x[i];
    }
    return sum;
  }

  @Override
  public float dot(float[] x, float[] y, int n) {
    float sum = 0;
    int i = 0;
    for (; i < n - 3; i += 4) {
      sum += (x[i] * y[i] + x[i + 1] * y[i + 1]) + (x[i + 2] * y[i + 2] + x[i + 3] * y[i + 3]);
    }
    for (; i < n; i++) {
      sum += x[i] * y[i];
    }
    return sum;
  }

  /** x = (x − shift) · scale. */
  @Override
  public void shiftAndScale(float[] x, float shift, float scale, int n) {
    for (int i = 0; i < n; i++) {
      x[i] = (x[i] - shift) * scale;
    }
  }

  /**
   * By products alone: a series gives y = e^(x/128) − 1, y·(y + 2) doubles that exponent three
   * times without losing small values, and four squares do the rest.
   */
  @Override
  public void exp(float[] x, float shift, float scale, int n) {
    shiftAndScale(x, shift, scale, n);
    for (int i = 0; i < n; i++) {
      x[i] = Math.max(-EDGE, Math.min(EDGE, x[i]));
    }
    for (int i = 0; i < n; i++) {
      float t = x[i] * (1f / 128);
      x[i] =
          t * (1 + t * (1f / 2 + t * (1f / 6 + t * (1f / 24 + t * (1f / 120 + t * (1f / 720))))));
    }
    for (int i = 0; i < n; i++) {
      float y = x[i];
      y *= y + 2;
      y *= y + 2;
      y = y * (y + 2) + 1;
      y *= y;
      y *= y;
      y *= y;
      x[i] = y * y;
    }
  }

  @Override
  public float max(float[] x, int n) {
    float largest = x[0];
    for (int i = 1; i < n; i++) {
      if (x[i] > largest) {
        largest = x[i];
      }
    }
    return largest;
  }

  @Override
  public void add(float[] x, int at, float[] y, int from, int n) {
    for (int i = 0; i < n; i++) {
      x[at + i] += y[from + i];
    }
  }

  @Override
  public void widen(short[] bits, float[] into, int at, int n) {
    for (int i = 0; i < n; i++) {
      into[at + i] = widened(bits[i]);
    }
  }

  @Override
  public void rotate(float[] x, int at, float[] angles, float sign) {
    int half = angles.length / 2;
    for (int i = 0; i < half; i++) {
      float a = x[at + i];
      float b = x[at + half + i];
      float sine = sign * angles[half + i];
      x[at + i] = a * angles[i] - b * sine;
      x[at + half + i] = b * angles[i] + a * sine;
    }
  }

  @Override
  public void narrow(float[] values, int from, short[] bits, int n) {
    for (int i = 0; i < n; i++) {
      bits[i] = narrowed(values[from + i]);
    }
  }

  static float widened(short bits) {
    return Float.intBitsToFloat(bits << 16);
  }

  static short narrowed(float value) {
    int bits = Float.floatToIntBits(value); // one NaN for all, which rounding leaves a NaN
    return (short) ((bits + 0x7fff + ((bits >>> 16) & 1)) >>> 16);
  }

  /** The sum of a vector's lanes, in a fixed order. */
  static float total(float[] lanes, int at, int count) {
    float sum = 0;
    for (int i = 0; i < count; i += 4) {
      sum += (lanes[at + i] + lanes[at + i + 1]) + (lanes[at + i + 2] + lanes[at + i + 3]);
    }
    return sum;
  }

  @Override
  public void hadamard(float[] x, float[] y, int distance, int n) {
    for (int first = 0; first < n; first += 4 * distance) {
      for (int i = first; i < first + distance; i++) {
        float half =
            ((x[i] + x[i + distance]) + (x[i + 2 * distance] + x[i + 3 * distance])) * 0.5f;
        for (int at = i; at < i + 4 * distance; at += distance) {
          y[at] = half - x[at];
        }
      }
    }
  }

  @Override
  public float maxAbs(float[] x, int n) {
    float max = 0;
    for (int i = 0; i < n; i++) {
      max = Math.max(max, Math.abs(x[i]));
    }
    return max;
  }

  @Override
  public void quantize(float[] x, float scale, int zero, byte[] into, int n) {
    for (int i = 0; i < n; i++) {
      into[i] = (byte) Float.floatToRawIntBits(x[i] * scale + (TO_INTEGER + zero));
    }
  }

  @Override
  public void dequantize(float[] x, int[] offsets, float scale, int n) {
    for (int i = 0; i < n; i++) {
      x[i] = (Float.floatToRawIntBits(x[i]) - offsets[i]) * scale;
    }
  }
}
