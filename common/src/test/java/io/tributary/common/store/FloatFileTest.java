package io.tributary.common.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FloatFileTest {
  private static final int MANY = 2 * FloatFile.PIECE_VALUES + 3;

  @TempDir Path directory;

  private Path path;

  @BeforeEach
  void name() {
    path = directory.resolve("values.f32");
  }

  private static float[] ramp(int count) {
    float[] values = new float[count];
    for (int i = 0; i < count; i++) {
      values[i] = i / 7f;
    }
    return values;
  }

  private void write(float... values) throws IOException {
    try (FloatFile file = FloatFile.create(path)) {
      file.write(0, values, 0, values.length);
    }
  }

  @Test
  void isLittleEndianInFilesStreamsAndBuffers() throws IOException {
    byte[] expected = {0, 0, (byte) 0x80, 0x3F, 0, 0, 0, (byte) 0xC0};
    write(1f, -2f);
    ByteArrayOutputStream stream = new ByteArrayOutputStream();
    FloatFile.write(new float[] {1f, -2f}, stream);

    assertThat(Files.readAllBytes(path)).containsExactly(expected);
    assertThat(stream.toByteArray()).containsExactly(expected);
    assertThat(FloatFile.bytes(1f, -2f).array()).containsExactly(expected);
    assertThat(FloatFile.values(ByteBuffer.wrap(expected))).containsExactly(1f, -2f);
  }

  @Test
  void theChecksumOfPiecesIsThatOfTheWholeAndEveryBitChangesIt() {
    float[] values = ramp(9);
    long whole = FloatFile.checksum(0, values, 0, 9);
    assertThat(FloatFile.checksum(4, values, 4, 5) + FloatFile.checksum(0, values, 0, 4))
        .isEqualTo(whole);
    for (int bit = 0; bit < 9 * Float.SIZE; bit++) {
      ByteBuffer bytes = FloatFile.bytes(values);
      bytes.put(bit / 8, (byte) (bytes.get(bit / 8) ^ (1 << (bit % 8))));
      assertThat(FloatFile.checksum(0, FloatFile.values(bytes), 0, 9)).isNotEqualTo(whole);
    }
  }

  @Test
  void readsAndHashesWhatWasWrittenAtAnyPlace() throws IOException {
    write(ramp(MANY));
    ByteArrayOutputStream stream = new ByteArrayOutputStream();
    FloatFile.write(ramp(MANY), stream);
    assertThat(Files.readAllBytes(path)).isEqualTo(stream.toByteArray());

    MessageDigest sha256 = Sha256.begin();
    float[] values = new float[MANY + 2];
    try (FloatFile file = FloatFile.open(path)) {
      file.read(0, values, 2, MANY, sha256);
      assertThat(Arrays.copyOfRange(values, 2, values.length)).isEqualTo(ramp(MANY));
      file.read(MANY - 2, values, 0, 2);
      assertThat(values).startsWith((MANY - 2) / 7f, (MANY - 1) / 7f);
    }
    assertThat(HexFormat.of().formatHex(sha256.digest()))
        .isEqualTo(Sha256.hex(Files.readAllBytes(path)))
        .isEqualTo(Sha256.hex(Files.newInputStream(path)));
  }

  @Test
  void namesAFileThatEndsTooEarly() throws IOException {
    write(ramp(5));
    try (FloatFile file = FloatFile.open(path)) {
      assertThatThrownBy(() -> file.read(3, new float[3], 0, 3))
          .isInstanceOf(EOFException.class)
          .hasMessage(path + " ends before value 6");
    }
  }

  @Test
  void findsTheFirstValueThatIsNoNumberWhereverItIs() {
    for (float strange : new float[] {Float.NaN, Float.POSITIVE_INFINITY}) {
      for (int at = 0; at < 7; at++) {
        float[] values = ramp(7);
        values[at] = strange;
        values[6] = strange;
        assertThat(FloatFile.firstNotFinite(values, 0, 7)).isEqualTo(at);
        assertThat(FloatFile.firstNotFinite(values, 0, at)).isEqualTo(-1);
      }
    }
    assertThat(FloatFile.firstNotFinite(new float[] {Float.MAX_VALUE}, 0, 1)).isEqualTo(-1);
  }
}
