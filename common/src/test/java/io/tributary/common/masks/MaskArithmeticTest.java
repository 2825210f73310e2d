package io.tributary.common.masks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.tributary.common.algorithm.FoldInput;
import io.tributary.common.algorithm.MaskFormat;
import io.tributary.common.algorithm.UpdateReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.privacy.SecretStream;
import io.tributary.common.store.Sha256;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.v1.CommitteeMember;
import io.tributary.common.wire.v1.Contribution;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import org.junit.jupiter.api.Test;

/** The digests are those of the design's reference model, which shares no code with ours. */
class MaskArithmeticTest {
  private static Digest hash(String text) {
    return Digest.sha256(text.getBytes(StandardCharsets.UTF_8));
  }

  private static void assertDigest(ByteString bytes, String start) {
    assertThat(Sha256.hex(bytes.toByteArray())).startsWith(start);
  }

  private static ByteString longs(long[] values) {
    ByteBuffer bytes = ByteBuffer.allocate(8 * values.length).order(ByteOrder.LITTLE_ENDIAN);
    bytes.asLongBuffer().put(values);
    return ByteString.copyFrom(bytes);
  }

  private static MaskKey key(int site) {
    return new MaskKey(hash("site " + site).bytes());
  }

  private static MaskedRound round(int members) {
    return new MaskedRound(
        "line.00000000",
        1,
        hash("model"),
        hash("job"),
        new Members(
            null,
            hash("committee"),
            2 * members / 3 + 1,
            IntStream.range(0, members)
                .mapToObj(i -> CommitteeMember.newBuilder().setX25519(key(i).publicKey()).build())
                .toList()));
  }

  private static final class Uploads {
    final List<FoldInput> inputs = new ArrayList<>();
    final List<Contribution> set = new ArrayList<>();

    ByteString add(MaskedRound round, MaskFormat format, int site, long weight, long[] counted)
        throws IOException {
      ByteString.Output out = ByteString.newOutput();
      round.mask(
          key(site),
          format,
          Arrays.stream(counted).iterator()::nextLong,
          counted.length,
          new Random() {
            @Override
            public void nextBytes(byte[] into) {
              System.arraycopy(
                  hash((into.length == 32 ? "seed " : "nonce ") + site).bytes(),
                  0,
                  into,
                  0,
                  into.length);
            }
          },
          out);
      ByteString blob = out.toByteString();
      Digest digest = Manifest.of(blob.asReadOnlyByteBuffer(), 65_536).digest();
      inputs.add(
          new FoldInput(
              () ->
                  new UpdateReader() {
                    @Override
                    public void read(long at, ByteBuffer into) {
                      blob.substring((int) at, (int) at + into.remaining()).copyTo(into);
                    }

                    @Override
                    public void close() {}
                  },
              weight,
              digest));
      set.add(
          Contribution.newBuilder()
              .setSiteKey(key(site).publicKey())
              .setNonce(hash("nonce " + site).toProto().substring(0, 16))
              .setUpdateDigest(digest.toProto())
              .build());
      set.sort(
          Comparator.comparing(
              Contribution::getSiteKey, ByteString.unsignedLexicographicalComparator()));
      return blob;
    }

    /** A liar's answer is wrong by 1 in one place. */
    Optional<MaskedSum.Opened> open(
        MaskedRound round, MaskedSum sum, List<Integer> present, int liar) throws IOException {
      assertThat(sum.prepare())
          .containsExactlyInAnyOrderElementsOf(set.stream().map(Contribution::getNonce).toList());
      return present.stream()
          .flatMap(x -> {
            long[] pads = Ring.unpack(round.answer(key(x - 1), set));
            pads[7] += x == liar ? 1 : 0;
            return sum.answered(x, Ring.pack(pads)).stream();
          })
          .findFirst();
    }
  }

  private static long[] sums(MaskedSum sum, int values) throws IOException {
    long[] sums = new long[values];
    for (int i = 0; i < values; i++) {
      sums[i] = sum.sum(i);
    }
    return sums;
  }

  @Test
  void theRingHasTheReferencesDigests() {
    SecretStream words = new SecretStream(hash("words").bytes());
    long[] residues = Ring.residues(words, new long[Ring.N]);
    assertDigest(Ring.pack(residues), "abaf1ed960586473");
    assertDigest(Ring.pack(Ring.transform(residues)), "c6872af8f095419c");
    SecretStream again = words.at(0);
    byte[] small = new byte[Ring.N];
    for (int i = 0; i < small.length; i++) {
      small[i] = (byte) Ring.small(again);
    }
    assertDigest(ByteString.copyFrom(small), "49f681ecd25a4f38");
  }

  @Test
  void aRoundHasTheReferencesDigests() throws IOException {
    MaskedRound round = round(5);
    MaskFormat format = MaskFormat.forBounds(5, 65_536, 8);
    Uploads uploads = new Uploads();
    for (int site : new int[] {0, 1, 2, 4}) {
      float[] delta = new float[3000];
      for (int z = 0; z < delta.length; z++) {
        delta[z] = ((site + 1) * 1_000_003L * (z + 7) % 200_001 - 100_000) / 0x1p17f;
      }
      long[] counted =
          LongStream.generate(format.count(delta, 100L * (site + 1), 7, "site-" + site, 1))
              .limit(3000)
              .toArray();
      ByteString blob = uploads.add(round, format, site, 100L * (site + 1), counted);
      if (site == 0) {
        assertDigest(longs(counted), "c2db2bba61cea9a7");
        assertDigest(blob, "305e25cf7e872b9a");
        assertDigest(
            Ring.pack(
                round.pad(
                    key(0),
                    key(0).publicKey(),
                    key(1).publicKey(),
                    blob.substring(15_000, 15_016))),
            "93395dc15fe48751");
      }
    }
    assertDigest(round.set(uploads.set), "68b09f93b354dc68");
    MaskedSum sum = new MaskedSum(round, format, 3000, uploads.inputs);
    MaskedSum.Opened opened = uploads.open(round, sum, List.of(1, 2, 3, 4, 5), 2).orElseThrow();
    assertThat(opened.by()).containsExactly(1, 3, 4, 5);
    assertDigest(opened.key(), "f8eb7b48cd99f099");
    assertDigest(longs(sums(sum.with(opened.key()), 3000)), "2005d206934e82c8");
  }

  @Property
  void numbersAgreeWithBigInteger(@ForAll long value, @ForAll long other) {
    long residue = Math.floorMod(other, Ring.Q);
    assertThat(Ring.reduce(other)).isEqualTo(residue);
    assertThat(Ring.times(value, residue))
        .isEqualTo(
            BigInteger.valueOf(value)
                .multiply(BigInteger.valueOf(residue))
                .mod(BigInteger.valueOf(Ring.Q))
                .longValue());
  }

  @Property(tries = 4)
  void productsAgreeWithTheDoubleLoop(@ForAll long seed) {
    Random random = new Random(seed);
    long[] a = random.longs(Ring.N, 0, Ring.Q).toArray();
    long[] key = random.longs(Ring.N, -4000, 4001).toArray();
    long[] naive = new long[Ring.N];
    for (int i = 0; i < Ring.N; i++) {
      for (int j = 0; j < Ring.N; j++) {
        naive[(i + j) % Ring.N] =
            Math.floorMod(
                naive[(i + j) % Ring.N] + (i + j < Ring.N ? 1 : -1) * a[i] * key[j], Ring.Q);
      }
    }
    long[] fast = Ring.transform(a);
    Ring.multiply(fast, Ring.prepare(key));
    assertThat(Arrays.stream(fast).map(Ring::reduce).toArray()).isEqualTo(naive);
  }

  @Property(tries = 16)
  @Tag("slow")
  void sumsAreExactWhoeverIsAwayOrLies(@ForAll long seed) throws IOException {
    Random random = new Random(seed);
    int members = random.nextInt(3, 11);
    int sites = random.nextInt(3, 9);
    int values = 1 + random.nextInt(random.nextBoolean() ? 30 : 40_000);
    MaskedRound round = round(members);
    MaskFormat format = MaskFormat.forBounds(sites, 65_536, 8);
    Uploads uploads = new Uploads();
    long most = (65_536L * 8) << format.scaleBits();
    long[] expected = new long[values];
    for (int site = 0; site < sites; site++) {
      long[] counted = random.longs(values, -most, most).toArray();
      counted[0] = most;
      counted[values - 1] = -most;
      Arrays.setAll(expected, i -> expected[i] + counted[i]);
      uploads.add(round, format, 2 * site, 65_536, counted);
    }
    int t = round.members().threshold();
    List<Integer> present =
        random
            .ints(1, members + 1)
            .distinct()
            .limit(random.nextInt(t, members + 1))
            .boxed()
            .toList();
    MaskedSum sum = new MaskedSum(round, format, values, uploads.inputs);
    assertThat(
            sums(
                sum.with(
                    uploads
                        .open(
                            round,
                            sum,
                            present,
                            present.size() > t && values > 20 ? present.get(0) : 0)
                        .orElseThrow()
                        .key()),
                values))
        .isEqualTo(expected);
  }

  @Test
  void aSiteThatWasShownAnotherModelKeepsTheSumShut() throws IOException {
    MaskedRound round = round(4);
    MaskFormat format = MaskFormat.forBounds(3, 1, 8);
    Uploads uploads = new Uploads();
    for (int site = 0; site < 3; site++) {
      uploads.add(
          site == 1 ? Kinds.with(round, "base", hash("other")) : round,
          format,
          site,
          1,
          new long[50]);
    }
    assertThat(
            uploads.open(
                round, new MaskedSum(round, format, 50, uploads.inputs), List.of(1, 2, 3, 4), 0))
        .isEmpty();
  }

  @Test
  void aNumberBeyondTheBoundsIsFoundInAnyPlace() throws IOException {
    MaskedRound round = round(3);
    MaskFormat format = MaskFormat.forBounds(3, 100, 8);
    Uploads uploads = new Uploads();
    long[] counted = new long[5000];
    counted[4999] = 9L << format.scaleBits();
    uploads.add(round, format, 0, 1, counted);
    MaskedSum sum = new MaskedSum(round, format, 5000, uploads.inputs);
    ByteString key = uploads.open(round, sum, List.of(1, 2, 3), 0).orElseThrow().key();
    assertThatThrownBy(() -> sums(sum.with(key), 5000)).hasMessageContaining("out of bounds");
  }

  @Test
  void tooFewBitsAndKeysOfSmallOrderAreRefused() {
    assertThat(IntStream.of(9, 100, 128).map(n -> MaskFormat.forBounds(n, 65_536, 8).scaleBits()))
        .containsExactly(11, 5, 4);
    assertThatThrownBy(() -> MaskFormat.forBounds(129, 65_536, 8))
        .hasMessageContaining("lower update.max-weight to the largest site's");
    assertThat(
            Stream.of("00", "01", "09")
                .map(first -> MaskKey.isUsable(ByteString.fromHex(first + "00".repeat(31)))))
        .containsExactly(false, false, true);
  }
}
