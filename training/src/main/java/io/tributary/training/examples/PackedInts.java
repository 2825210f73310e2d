package io.tributary.training.examples;

import java.nio.IntBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Several arrays as one, each after its length. */
@NullMarked
public final class PackedInts {
  private PackedInts() {}

  public static int[] join(int[]... parts) {
    IntBuffer all = IntBuffer.allocate(Stream.of(parts).mapToInt(part -> part.length + 1).sum());
    for (int[] part : parts) {
      all.put(part.length).put(part);
    }
    return all.array();
  }

  public static List<int[]> split(int[] joined) {
    List<int[]> parts = new ArrayList<>();
    for (int at = 0; at < joined.length; at += joined[at] + 1) {
      parts.add(Arrays.copyOfRange(joined, at + 1, at + 1 + joined[at]));
    }
    return parts;
  }

  /** Returns where each run of set bits begins and ends. */
  public static int[] runs(BitSet bits) {
    IntStream.Builder runs = IntStream.builder();
    for (int at = bits.nextSetBit(0); at >= 0; at = bits.nextSetBit(bits.nextClearBit(at))) {
      runs.add(at).add(bits.nextClearBit(at));
    }
    return runs.build().toArray();
  }

  public static BitSet bits(int[] runs) {
    BitSet bits = new BitSet();
    for (int at = 0; at < runs.length; at += 2) {
      bits.set(runs[at], runs[at + 1]);
    }
    return bits;
  }
}
