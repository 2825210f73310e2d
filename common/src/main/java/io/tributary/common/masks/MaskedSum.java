package io.tributary.common.masks;

import com.google.protobuf.ByteString;
import io.tributary.common.algorithm.AggregationRefusedException;
import io.tributary.common.algorithm.FoldCounts;
import io.tributary.common.algorithm.FoldInput;
import io.tributary.common.algorithm.MaskFormat;
import io.tributary.common.algorithm.ModelAggregator;
import io.tributary.common.algorithm.UpdateReader;
import io.tributary.common.privacy.SecretStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The coordinator's arithmetic over a set of masked uploads: finds the sum of their keys in the
 * members' answers, and opens the sum of the updates with it. Memory depends neither on the model
 * nor on the number of sites. One thread at a time.
 */
public final class MaskedSum implements ModelAggregator.Aggregate {
  private static final int TILE_VALUES = 16 * Ring.N;
  private static final int UNUSED_BITS = Long.SIZE - Byte.SIZE * MaskFormat.VALUE_BYTES;

  private static final ThreadLocal<ByteBuffer> BUFFERS =
      ThreadLocal.withInitial(() ->
          ByteBuffer.allocateDirect(TILE_VALUES * MaskFormat.VALUE_BYTES + Long.BYTES)
              .order(ByteOrder.LITTLE_ENDIAN));

  private final MaskedRound round;
  private final MaskFormat format;
  private final int values;
  private final List<FoldInput> uploads;
  private final long totalWeight;
  private final Map<Integer, long[]> corrections = new HashMap<>();
  private final SortedMap<Integer, long[]> shares = new TreeMap<>();
  private final long[] tile;

  private long tileAt = -1;
  private long[] head; // the first polynomial's values, added and still masked
  private long[] key; // prepared

  /** The sum of the keys, packed, and the members (from 1) whose answers gave it. */
  public record Opened(ByteString key, List<Integer> by) {}

  /**
   * Reads nothing yet.
   *
   * @param round null where a simulation leaves the masks out
   */
  public MaskedSum(MaskedRound round, MaskFormat format, int values, List<FoldInput> uploads) {
    this.round = round;
    this.format = format;
    this.values = values;
    this.uploads = uploads;
    this.totalWeight =
        uploads.stream().mapToLong(each -> Math.min(each.weight(), format.maxWeight())).sum();
    this.tile = new long[Math.min(TILE_VALUES, values)];
  }

  /** Reads all that {@link #answered} needs; returns each upload's nonce. */
  public List<ByteString> prepare() throws IOException {
    Members members = round.members();
    List<ByteString> nonces = new ArrayList<>();
    ByteBuffer trailer = ByteBuffer.allocate(members.trailerBytes());
    for (FoldInput upload : uploads) {
      try (UpdateReader reader = upload.update().open()) {
        reader.read((long) values * MaskFormat.VALUE_BYTES, trailer.clear());
      }
      nonces.add(ByteString.copyFrom(trailer.flip(), MaskedRound.NONCE_BYTES));
      for (int x = members.threshold(); x <= members.rows().size(); x++) {
        Ring.add(
            corrections.computeIfAbsent(x, any -> new long[Ring.N]),
            Ring.unpack(ByteString.copyFrom(trailer, Ring.PACKED_BYTES)),
            1);
      }
    }
    head = new long[Math.min(Ring.N, values)];
    add(0, head.length, head);
    return nonces;
  }

  /** Takes member x's one answer, and tries it with every t − 1 of the earlier ones. */
  public Optional<Opened> answered(int x, ByteString pads) {
    long[] share = Ring.unpack(pads);
    if (corrections.containsKey(x)) {
      Ring.add(share, corrections.get(x), 1);
    }
    List<Integer> earlier = List.copyOf(shares.keySet());
    shares.put(x, share);
    for (int choice = 0; choice < 1 << earlier.size(); choice++) {
      if (Integer.bitCount(choice) == round.members().threshold() - 1) {
        SortedMap<Integer, long[]> chosen = new TreeMap<>(shares);
        for (int i = 0; i < earlier.size(); i++) {
          if ((choice & (1 << i)) == 0) {
            chosen.remove(earlier.get(i));
          }
        }
        long[] sum = Ring.interpolate(chosen, 0);
        // Smallness alone would let small lies through.
        if (Arrays.stream(sum)
                .allMatch(
                    value -> Math.abs(Ring.centred(value)) <= (long) Ring.SMALL * uploads.size())
            && unmask(0, head.length, head.clone(), Ring.prepare(sum))) {
          return Optional.of(new Opened(Ring.pack(sum), List.copyOf(chosen.keySet())));
        }
      }
    }
    return Optional.empty();
  }

  /** From now on values can be read. */
  public MaskedSum with(ByteString openedKey) {
    key = Ring.prepare(Ring.unpack(openedKey));
    return this;
  }

  @Override
  public void read(long at, int length, double[] into) throws IOException {
    double unit = Math.scalb(1.0, -format.scaleBits());
    for (int i = 0; i < length; i++) {
      into[i] = sum(at + i) * unit / totalWeight;
    }
  }

  /** Σm of all values. */
  public long[] sums() throws IOException {
    long[] sums = new long[values];
    for (int i = 0; i < values; i++) {
      sums[i] = sum(i);
    }
    return sums;
  }

  /** Σm of one value. */
  public long sum(long index) throws IOException {
    long at = index - index % TILE_VALUES;
    if (at != tileAt) {
      int length = (int) Math.min(TILE_VALUES, values - at);
      add(at, length, tile);
      if (round != null && !unmask(at, length, tile, key)) {
        throw new AggregationRefusedException(
            "the masked sum is out of bounds: a site has sent wrong numbers, and secure aggregation hides which."
                + " Go on with `tributary job clone --from-head`");
      }
      tileAt = at;
    }
    return tile[(int) (index - at)];
  }

  private void add(long at, int length, long[] sums) throws IOException {
    Arrays.fill(sums, 0);
    ByteBuffer bytes = BUFFERS.get();
    for (FoldInput upload : uploads) {
      try (UpdateReader reader = upload.update().open()) {
        reader.read(at * MaskFormat.VALUE_BYTES, bytes.slice(0, length * MaskFormat.VALUE_BYTES));
      }
      add(bytes, length, sums);
    }
    if (round == null) { // numbers without masks have a sign, and their sum fits 40 bits
      Arrays.setAll(sums, i -> (sums[i] << UNUSED_BITS) >> UNUSED_BITS);
    }
  }

  private static void add(ByteBuffer bytes, int length, long[] sums) {
    for (int i = 0, at = 0; i < length; i++, at += MaskFormat.VALUE_BYTES) {
      sums[i] += bytes.getLong(at) & (-1L >>> UNUSED_BITS);
    }
  }

  /** Replaces sums of sent values by Σm; false if one of them cannot be such a sum. */
  private boolean unmask(long at, int length, long[] sums, long[] preparedKey) {
    int gap = format.gapBits();
    long error = (long) MaskFormat.ERROR * uploads.size();
    long most =
        (long) Math.scalb(totalWeight * format.maxAbs(), format.scaleBits()) + uploads.size();
    SecretStream polynomials = round.polynomials();
    long[] mask = new long[Ring.N];
    for (int i = 0; i < length; i++) {
      if (i % Ring.N == 0) {
        Ring.multiply(Ring.residues(polynomials.at((at + i) / Ring.N), mask), preparedKey);
      }
      long near =
          Ring.centred(Ring.reduce((sums[i] << MaskedRound.DROPPED_BITS) - mask[i % Ring.N]));
      sums[i] = (near + (1L << (gap - 1))) >> gap;
      if (Math.abs(near - (sums[i] << gap)) > error || Math.abs(sums[i]) > most) {
        return false;
      }
    }
    return true;
  }

  /** Every update counts in full: no bound can look at a single one. */
  public FoldCounts counts() {
    return new FoldCounts(
        format.maxWeight(),
        uploads.stream()
            .map(FoldInput::digest)
            .distinct()
            .collect(Collectors.toMap(digest -> digest, digest -> 1.0)));
  }
}
