package io.tributary.common.algorithm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.wire.Digest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import net.jqwik.api.constraints.DoubleRange;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What every encoding must keep to, and what half precision adds. */
class UpdateEncodingTest {
  private static final int VALUES = 2 * BlockEncoding.BATCH_VALUES + 77;

  static List<UpdateEncoding> encodings() {
    return Kinds.of(UpdateEncoding.class).keySet().stream()
        .map(name -> Kinds.make(UpdateEncoding.class, name, Map.of()))
        .toList();
  }

  static List<BlockEncoding> floats() {
    return List.of(new Float32Encoding(), new Float16Encoding());
  }

  private static float[] random(long seed, double maxAbs) {
    Random random = new Random(seed);
    float[] values = new float[VALUES];
    for (int i = 0; i < VALUES; i++) { // of every size, some zero
      double value = (2 * random.nextDouble() - 1) * maxAbs * Math.pow(10, -(i % 10));
      values[i] = i % 13 == 0 ? 0 : (float) Math.max(-maxAbs, Math.min(maxAbs, value));
    }
    return values;
  }

  private static byte[] written(UpdateEncoding encoding, float[] values) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    encoding.write(values, out);
    return out.toByteArray();
  }

  private static ByteBuffer buffer(byte[] bytes) {
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  @ParameterizedTest
  @MethodSource("encodings")
  void roundedValuesComeBackBitForBitFromAnyTile(UpdateEncoding encoding) throws IOException {
    float[] values = random(1, 2);
    encoding.round(values, new UpdateRules(2.0, null, null), 0);
    byte[] bytes = written(encoding, values);
    assertThat(bytes).hasSize((int) encoding.byteCount(VALUES));
    UpdateReader reader =
        new UpdateReader() {
          @Override
          public void read(long offsetBytes, ByteBuffer into) {
            into.put(bytes, Math.toIntExact(offsetBytes), into.remaining());
          }

          @Override
          public void close() {}
        };
    FoldInput input = new FoldInput(() -> reader, 1, Digest.sha256(bytes));
    try (UpdateTiles tiles =
        new UpdateTiles(List.of(input), VALUES, encoding, ByteBuffer.allocateDirect(1000))) {
      float[] tile = new float[1234];
      for (int at = 0; at < VALUES; at += tile.length) {
        int length = Math.min(tile.length, VALUES - at);
        tiles.read(0, at, length, tile);
        for (int i = 0; i < length; i++) {
          assertThat(tile[i]).isEqualTo(values[at + i]);
        }
      }
    }
  }

  @ParameterizedTest
  @MethodSource("floats")
  void theFirstValueBeyondTheBoundIsFound(BlockEncoding encoding) throws IOException {
    for (float bad : new float[] {2.5f, -2.5f, Float.NaN, Float.NEGATIVE_INFINITY}) {
      for (int place : new int[] {0, BlockEncoding.BATCH_VALUES + 5, VALUES - 1}) {
        float[] values = random(3, 1);
        assertThat(encoding.firstBeyond(buffer(written(encoding, values)), 2)).isEqualTo(-1);
        values[place] = bad;
        values[VALUES - 1] = bad;
        assertThat(encoding.firstBeyond(buffer(written(encoding, values)), 2)).isEqualTo(place);
      }
    }
  }

  /** The bounds of the job hold for what is sent, not only for what was trained. */
  @Property(tries = 200)
  @Tag("slow")
  void roundingLeavesNoBound(
      @ForAll long seed,
      @ForAll @DoubleRange(min = 0.01, max = 60_000) double maxAbs,
      @ForAll boolean clipped) {
    for (UpdateEncoding encoding : encodings()) {
      float[] values =
          random(seed, (float) maxAbs > maxAbs ? Math.nextDown((float) maxAbs) : maxAbs);
      double norm = L2Clip.norm(values);
      float[] rounded = values.clone();
      encoding.round(rounded, new UpdateRules(maxAbs, null, clipped ? norm : null), seed);
      for (int i = 0; i < VALUES; i++) {
        assertThat(Math.abs((double) rounded[i])).isLessThanOrEqualTo(maxAbs);
        if (encoding instanceof Float16Encoding) {
          // A unit in the last of 11 bits at most; 2^-24 among the smallest.
          double error = Math.max(Math.abs(values[i]) * 0x1p-10, 0x1p-24);
          assertThat(Math.abs((double) rounded[i] - values[i])).isLessThanOrEqualTo(error);
        }
      }
      if (clipped) {
        assertThat(L2Clip.norm(rounded)).isLessThanOrEqualTo(norm);
      }
    }
  }

  @Test
  void halvesAreNearestAndEvenUnlessABoundSaysOtherwise() {
    float tie = 1 + 0x1p-11f; // between 1 and 1 + 2^-10
    float above = Math.nextUp(tie);
    float[] values = {tie, above, -above, 3 * 0x1p-11f + 1};
    new Float16Encoding().round(values, UpdateRules.DEFAULT, 0);
    assertThat(values).containsExactly(1, 1 + 0x1p-10f, -1 - 0x1p-10f, 1 + 0x1p-9f);
    float[] clipped = {tie, above, -above, 0x1p-26f};
    new Float16Encoding().round(clipped, new UpdateRules(null, null, 5.0), 0);
    assertThat(clipped).containsExactly(1, 1, -1, 0);
    float[] bounded = {above, -above, 0.5f};
    new Float16Encoding().round(bounded, new UpdateRules((double) above, null, null), 0);
    assertThat(bounded).containsExactly(1, -1, 0.5f);
  }

  @Test
  void aJobNamesItsEncodingAndLeavesOutTheUsualOne() {
    assertThat(json(UpdateRules.DEFAULT)).isEqualTo("{\"max-abs\":8.0,\"max-weight\":1048576}");
    assertThat(read("encoding: float32")).isEqualTo(UpdateRules.DEFAULT);
    UpdateRules half = read("{encoding: float16, clipping-norm: 1.0}");
    assertThat(half.encoding()).isEqualTo(new Float16Encoding());
    assertThat(json(half))
        .isEqualTo(
            "{\"clipping-norm\":1.0,\"encoding\":\"float16\",\"max-abs\":8.0,\"max-weight\":1048576}");
    assertThat(read(json(half))).isEqualTo(half);
    assertThatThrownBy(() -> read("encoding: float8"))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining(
            "encoding is the text \"float8\" but must be one of float32, float16");
    assertThatThrownBy(() -> read("{encoding: float16, max-abs: 70000}"))
        .hasMessageContaining("update.max-abs is 70000.0 but the largest value")
        .hasMessageContaining("float16 is 65504.0");
  }

  /**
   * What a check finds in an update of so many values that comes in such chunks, the last first.
   */
  private static List<String> findings(
      UpdateEncoding encoding, byte[] bytes, int values, int chunkBytes) {
    List<String> found = new ArrayList<>();
    UpdateEncoding.Check check =
        encoding.check(
            values,
            new UpdateEncoding.Findings() {
              @Override
              public double maxAbs() {
                return 2;
              }

              @Override
              public void beyond(long index, float value) {
                found.add(index + " is " + value);
              }

              @Override
              public void malformed(String why) {
                found.add("malformed");
              }
            });
    for (int at = (bytes.length - 1) / chunkBytes * chunkBytes; at >= 0; at -= chunkBytes) {
      check.inspect(
          at, buffer(Arrays.copyOfRange(bytes, at, Math.min(bytes.length, at + chunkBytes))));
    }
    return found;
  }

  @ParameterizedTest
  @MethodSource("encodings")
  void whatASiteWritesPassesTheCheckInChunksOfAnyOrder(UpdateEncoding encoding) throws IOException {
    float[] values = random(4, 2);
    encoding.round(values, new UpdateRules(2.0, null, null), 1);
    assertThat(findings(encoding, written(encoding, values), VALUES, 256)).isEmpty();
  }

  @Test
  void int8RoundsToANeighbouringLevelWithoutBiasAndBySeed() {
    double sum = 0;
    for (long seed = 0; seed < 4_000; seed++) {
      float[] values = {127, -10.25f, 3};
      new Int8Encoding().round(values, UpdateRules.DEFAULT, seed);
      assertThat(values).isIn(new float[] {127, -10, 3}, new float[] {127, -11, 3});
      sum += values[1];
    }
    assertThat(sum / 4_000).isBetween(-10.28, -10.22); // four standard errors
    float[] one = random(5, 1);
    float[] same = one.clone();
    new Int8Encoding().round(one, UpdateRules.DEFAULT, 9);
    new Int8Encoding().round(same, UpdateRules.DEFAULT, 9);
    assertThat(one).isEqualTo(same);
  }

  @Test
  void anInt8BlockIsItsScaleAndItsLevelsAndABadScaleIsFound() throws IOException {
    byte[] bytes = written(new Int8Encoding(), new float[] {127 / 64f, -1 / 64f});
    assertThat(bytes).hasSize(128).startsWith(0, 0, 0x80, 0x3c, 127, -1, 0);
    buffer(bytes).putFloat(0, 1);
    assertThat(findings(new Int8Encoding(), bytes, 2, 128)).containsExactly("0 is 127.0");
    buffer(bytes).putFloat(0, Float.NaN);
    assertThat(findings(new Int8Encoding(), bytes, 2, 128)).containsExactly("0 is NaN");
  }

  @Test
  void topKKeepsTheLargestOfAllAndOfEqualOnesTheFirst() throws IOException {
    float[] values = {1, -3, 0.5f, -1, 2, 1, 0};
    new TopKEncoding(0.4).round(values, UpdateRules.DEFAULT, 0);
    assertThat(values).containsExactly(1, -3, 0, 0, 2, 0, 0);
    assertThat(written(new TopKEncoding(0.5), new float[] {0, 0, 1, 0}))
        .isEqualTo(entries(0, 0, 2, 1));
  }

  private static byte[] entries(float... pairs) {
    byte[] all = new byte[4 * pairs.length];
    ByteBuffer bytes = buffer(all);
    for (int i = 0; i < pairs.length; i += 2) {
      bytes.putInt((int) pairs[i]).putFloat(pairs[i + 1]);
    }
    return all;
  }

  @Test
  void topKIndicesThatRepeatFallOrLeaveTheModelAreFoundWithinAndBetweenChunks() {
    TopKEncoding half = new TopKEncoding(0.5);
    for (int chunkBytes : new int[] {8, 16}) {
      for (byte[] bad :
          List.of(
              entries(1, 1, 1, 1),
              entries(2, 1, 1, 1),
              entries(-1, 1, 1, 1),
              entries(0, 1, 4, 1))) {
        assertThat(findings(half, bad, 4, chunkBytes)).containsExactly("malformed");
      }
      assertThat(findings(half, entries(0, 1, 3, 2.5f), 4, chunkBytes)).containsExactly("3 is 2.5");
    }
  }

  private static UpdateRules read(String yaml) {
    return ConfigReader.readYamlText(
        yaml.getBytes(StandardCharsets.UTF_8), UpdateRules.class, "the rules");
  }

  private static String json(UpdateRules rules) {
    return new String(ConfigReader.toCanonicalJson(rules), StandardCharsets.UTF_8);
  }
}
