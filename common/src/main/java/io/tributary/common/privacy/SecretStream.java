package io.tributary.common.privacy;

import io.tributary.common.config.Checks;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.GeneralSecurityException;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import javax.crypto.Cipher;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Randomness that nobody else can recompute: words of AES-256-CTR, and exact draws from them. The
 * discrete Gaussian is that of Canonne, Kamath and Steinke, "The discrete Gaussian for differential
 * privacy", 2020. Confined to one thread.
 */
public final class SecretStream implements RandomGenerator {
  /** Bytes of a key. */
  public static final int KEY_BYTES = 32;

  /** Largest parameter of a discrete Gaussian. */
  public static final long MAX_SPREAD = 1L << 28;

  private static final VarHandle WORDS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
  private static final byte[] ZEROS = new byte[2_048];
  private static final int DIGIT_BITS = 62;

  /**
   * A comparison that doubles decide by more than this is certain; whole numbers decide the others.
   */
  double margin = 0x1p-30; // a test widens it

  private final SecretKeySpec key;
  private final Cipher cipher;
  private final byte[] words = new byte[ZEROS.length];
  private long number;
  private boolean begun;
  private int next = words.length;

  /** Stream 0 of a key. */
  public SecretStream(byte[] key) {
    this.key = new SecretKeySpec(key, "AES");
    try {
      this.cipher = Cipher.getInstance("AES/CTR/NoPadding");
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no AES-CTR", e);
    }
  }

  /** Goes to the start of a stream of the same key; costs nothing until a word is drawn. */
  public SecretStream at(long stream) {
    number = stream;
    begun = false;
    next = words.length;
    return this;
  }

  @Override
  public long nextLong() {
    if (next == words.length) {
      refill();
    }
    next += Long.BYTES;
    return (long) WORDS.get(words, next - Long.BYTES);
  }

  private void refill() {
    try {
      if (!begun) {
        cipher.init(
            Cipher.ENCRYPT_MODE,
            key,
            new IvParameterSpec(ByteBuffer.allocate(2 * Long.BYTES).putLong(number).array()));
        begun = true;
      }
      cipher.update(ZEROS, 0, ZEROS.length, words);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("AES-CTR failed", e);
    }
    next = 0;
  }

  @Override
  public int nextInt(int bound) {
    Checks.atLeast("bound", bound, 1);
    long bits = (1L << (Integer.SIZE - Integer.numberOfLeadingZeros(bound - 1))) - 1;
    while (true) {
      long drawn = nextLong() & bits;
      if (drawn < bound) {
        return (int) drawn;
      }
    }
  }

  /**
   * Draws each of so many records with probability {@code size / records}; returns their places.
   */
  public int[] batch(int records, int size) {
    IntStream.Builder drawn = IntStream.builder();
    long bits = (1L << (Integer.SIZE - Integer.numberOfLeadingZeros(records - 1))) - 1;
    int below = Math.min(size, records);
    for (int place = 0; place < records; ) { // as nextInt for each, without a branch to guess
      long word = nextLong() & bits;
      if (word < below) {
        drawn.add(place);
      }
      place += (int) ((word - records) >>> 63);
    }
    return drawn.build().toArray();
  }

  /** Returns true with this probability, or less by rounding. */
  public boolean draws(double rate) {
    return nextLong() >>> 11 < (long) Math.scalb(rate, 53);
  }

  /** A whole number y with a probability proportional to e^(−y² / 2 spread²). */
  public long gaussian(long spread) {
    Checks.range("the noise in whole numbers", spread, 1, MAX_SPREAD);
    long t = spread + 1;
    while (true) {
      long y = nextInt((int) t);
      if (!decays((double) y / t, y, t, false)) {
        continue;
      }
      while (decays(1, 1, 1, false)
          && decays(0, 0, 1, false)) { // as for any γ: the fraction takes a word too
        y += t;
      }
      boolean negative = (nextLong() & 1) == 1;
      if (!(negative && y == 0) && keeps(Math.multiplyExact(y, t) - spread * spread, spread * t)) {
        return negative ? -y : y;
      }
    }
  }

  /** Yes with probability e^−γ for γ = a² / 2b². */
  private boolean keeps(long a, long b) {
    double ratio = (double) a / b;
    double gamma = ratio * ratio / 2;
    long whole =
        Math.abs(gamma - Math.rint(gamma)) > margin
            ? (long) gamma
            : square(a).divide(square(b).shiftLeft(1)).longValueExact();
    for (long i = 0; i < whole; i++) {
      if (!decays(1, 1, 1, false)) {
        return false;
      }
    }
    return decays(gamma - whole, a, b, true);
  }

  /**
   * Yes with probability e^−γ for γ ≤ 1, which is exactly a / b, or if squared the fraction of a² /
   * 2b².
   */
  private boolean decays(double gamma, long a, long b, boolean squared) {
    for (int draws = 1; ; draws++) {
      long digit = nextLong() >>> (Long.SIZE - DIGIT_BITS);
      double above = digit * 0x1p-62 * draws - gamma;
      if (!(Math.abs(above) > margin ? above < 0 : isBelow(digit, a, b, squared, draws))) {
        return draws % 2 == 1;
      }
    }
  }

  private boolean isBelow(long first, long a, long b, boolean squared, int draws) {
    BigInteger denominator = squared ? square(b).shiftLeft(1) : BigInteger.valueOf(b);
    BigInteger rest = squared ? square(a).mod(denominator) : BigInteger.valueOf(a);
    for (long digit = first; ; digit = nextLong() >>> (Long.SIZE - DIGIT_BITS)) {
      BigInteger[] division =
          rest.shiftLeft(DIGIT_BITS)
              .divideAndRemainder(denominator.multiply(BigInteger.valueOf(draws)));
      if (digit != division[0].longValueExact()) {
        return digit < division[0].longValueExact();
      }
      rest = division[1];
    }
  }

  private static BigInteger square(long value) {
    return BigInteger.valueOf(value).pow(2);
  }
}
