package io.tributary.common.masks;

import com.google.protobuf.ByteString;
import io.tributary.common.privacy.SecretStream;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Map;

/**
 * Polynomials of Z_q[X] / (X^2048 + 1), as arrays of their coefficients. No branch depends on a
 * coefficient.
 */
public final class Ring {
  /** Coefficients of a polynomial. */
  public static final int N = 2048;

  /** Bytes of a packed polynomial. */
  public static final int PACKED_BYTES = N * 50 / 8;

  static final long Q = (1L << 50) - (1L << 14) + 1;

  /** Bound of the coefficients of keys and errors. */
  static final int SMALL = 64;

  private static final int BITS = 50;
  private static final long LOW = (1L << BITS) - 1;
  private static final long PSI = 765_727_830_662_934L;
  private static final long[] FORWARD = twiddles(PSI);
  private static final long[] BACKWARD = twiddles(inverse(PSI));
  private static final long ONE_NTH = inverse(N);

  private Ring() {}

  /** The residue of any number, 0 to q − 1. */
  static long reduce(long value) {
    long near = (value & LOW) + (value >> BITS) * (LOW + 1 - Q);
    near += ((near >> 63) & Q) - Q;
    return near + ((near >> 63) & Q);
  }

  /** A residue as a number between −q/2 and q/2. */
  static long centred(long residue) {
    return residue - (((Q / 2 - residue) >> 63) & Q);
  }

  /** factor · 2^64 / q of a centred factor, to within 1. */
  private static long quotient(long factor) {
    return (factor << 14) + (long) (factor * (0x1p14 * (0x1p14 - 1) / Q));
  }

  /** Shoup's product: congruent, and between −q/2 and 3q/2. */
  private static long times(long value, long factor, long quotient) {
    return value * factor - Math.multiplyHigh(value, quotient) * Q;
  }

  static long times(long value, long residue) {
    long factor = centred(residue);
    return reduce(times(value, factor, quotient(factor)));
  }

  private static long inverse(long value) {
    return BigInteger.valueOf(value).modInverse(BigInteger.valueOf(Q)).longValue();
  }

  /** Each residue centred, with its quotient behind it. */
  private static long[] factors(long[] residues) {
    long[] factors = new long[2 * N];
    for (int i = 0; i < N; i++) {
      factors[2 * i] = centred(residues[i]);
      factors[2 * i + 1] = quotient(factors[2 * i]);
    }
    return factors;
  }

  private static long[] twiddles(long root) {
    long[] powers = new long[N];
    long power = 1;
    for (int i = 0; i < N; i++) {
      powers[Integer.reverse(i) >>> 21] = power;
      power = times(power, root);
    }
    return factors(powers);
  }

  /** Cooley–Tukey: index i gets the value at ψ^(2·rev(i) + 1). */
  static long[] transform(long[] polynomial) {
    long[] a = polynomial.clone();
    for (int m = 1, half = N / 2; m < N; m *= 2, half /= 2) {
      for (int i = 0; i < m; i++) {
        for (int j = 2 * i * half; j < (2 * i + 1) * half; j++) {
          long v = times(a[j + half], FORWARD[2 * (m + i)], FORWARD[2 * (m + i) + 1]);
          a[j + half] = a[j] - v;
          a[j] += v;
        }
      }
    }
    Arrays.setAll(a, i -> reduce(a[i]));
    return a;
  }

  /** A key as {@link #multiply} takes it. */
  static long[] prepare(long[] key) {
    long[] spectrum = transform(key);
    Arrays.setAll(spectrum, i -> times(spectrum[i], ONE_NTH));
    long[] prepared = factors(spectrum);
    Arrays.fill(spectrum, 0);
    return prepared;
  }

  /**
   * Replaces a transformed polynomial by the coefficients of its product with a key. They are not
   * reduced: eleven doublings of 3q/2 stay below 2^62.
   */
  static void multiply(long[] a, long[] key) {
    for (int j = 0; j < N; j += 2) {
      long u = times(a[j], key[2 * j], key[2 * j + 1]);
      long v = times(a[j + 1], key[2 * j + 2], key[2 * j + 3]);
      a[j] = u + v;
      a[j + 1] = times(u - v, BACKWARD[N + j], BACKWARD[N + j + 1]);
    }
    for (int shift = 1; shift < 11; shift += 2) {
      twoLevels(a, shift);
    }
  }

  private static void twoLevels(long[] a, int shift) {
    int h = 1 << shift;
    for (int n = 0; n < N / 4; n++) {
      int group = n >> shift;
      int j = n + 3 * h * group;
      int w = (N >> (shift + 1)) + 2 * group;
      long s = a[j] + a[j + h];
      long t = a[j + 2 * h] + a[j + 3 * h];
      long u = times(a[j] - a[j + h], BACKWARD[2 * w], BACKWARD[2 * w + 1]);
      long v = times(a[j + 2 * h] - a[j + 3 * h], BACKWARD[2 * w + 2], BACKWARD[2 * w + 3]);
      a[j] = s + t;
      a[j + h] = u + v;
      a[j + 2 * h] = times(s - t, BACKWARD[w], BACKWARD[w + 1]);
      a[j + 3 * h] = times(u - v, BACKWARD[w], BACKWARD[w + 1]);
    }
  }

  /** Fills a polynomial with uniform residues. */
  static long[] residues(SecretStream words, long[] into) {
    for (int i = 0; i < N; i++) {
      do {
        into[i] = words.nextLong() & LOW;
      } while (into[i] >= Q);
    }
    return into;
  }

  /** One coefficient of a key or an error. */
  static long small(SecretStream words) {
    return (long) Long.bitCount(words.nextLong()) + Long.bitCount(words.nextLong()) - SMALL;
  }

  /** Adds a multiple of a polynomial to a sum. */
  static void add(long[] sum, long[] polynomial, long multiple) {
    long factor = centred(reduce(multiple));
    long quotient = quotient(factor);
    for (int i = 0; i < N; i++) {
      sum[i] = reduce(sum[i] + times(polynomial[i], factor, quotient));
    }
  }

  /** Lagrange's interpolation of each coefficient, through at most ten points from 0 to 10. */
  static long[] interpolate(Map<Integer, long[]> points, int at) {
    long[] value = new long[N];
    points.forEach((x, share) -> {
      long above = 1;
      long below = 1;
      for (int other : points.keySet()) {
        if (other != x) {
          above *= at - other;
          below *= x - other;
        }
      }
      add(value, share, times(above, inverse(below)));
    });
    return value;
  }

  /** 50 bits a residue, little-endian. */
  static ByteString pack(long[] residues) {
    ByteBuffer bytes =
        ByteBuffer.allocate(PACKED_BYTES + Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    for (int i = 0; i < N; i++) {
      int at = i * BITS / 8;
      bytes.putLong(at, (bytes.get(at) & 0xFF) | (residues[i] << (i * BITS % 8)));
    }
    return ByteString.copyFrom(bytes, PACKED_BYTES);
  }

  static long[] unpack(ByteString packed) {
    ByteBuffer bytes =
        ByteBuffer.allocate(PACKED_BYTES + Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    packed.copyTo(bytes);
    long[] residues = new long[N];
    Arrays.setAll(residues, i -> reduce((bytes.getLong(i * BITS / 8) >>> (i * BITS % 8)) & LOW));
    return residues;
  }
}
