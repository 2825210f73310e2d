package io.tributary.client.data.images;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.awt.image.BufferedImage;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import javax.imageio.IIOImage;
import javax.imageio.ImageIO;
import javax.imageio.ImageWriteParam;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

/** Which of the decoders' warnings mean damage. */
class CodecTest {
  /** An uncompressed TIFF whose tags precede its strips. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Tiff(
      int width, int height, int channels, int bits, int stripRows, boolean planes, int[] values) {
    static Tiff drawn(Random random) {
      int width = 1 + random.nextInt(9);
      int height = 3 + random.nextInt(9);
      int channels = random.nextBoolean() ? 1 : 3;
      int bits = random.nextBoolean() ? 8 : 16;
      return new Tiff(
          width,
          height,
          channels,
          bits,
          2 + random.nextInt(height - 2),
          channels > 1 && random.nextBoolean(),
          random.ints((long) width * height * channels, 0, 1 << bits).toArray());
    }

    /** The file, in which the last strip is said to lack so many bytes. */
    byte[] bytes(ByteOrder order, int lacking) {
      ByteBuffer file = ByteBuffer.allocate(2048).order(order).position(512);
      int perPlane = (height + stripRows - 1) / stripRows;
      int step = planes ? channels : 1;
      int[] offsets = new int[perPlane * step];
      int[] sizes = new int[offsets.length];
      int stripValues = stripRows * width * channels;
      for (int strip = 0; strip < offsets.length; strip++) {
        offsets[strip] = file.position();
        int first = strip % perPlane * stripValues;
        int end = Math.min(values.length, first + stripValues);
        for (int i = first + strip / perPlane; i < end; i += step) {
          if (bits == 8) {
            file.put((byte) values[i]);
          } else {
            file.putShort((short) values[i]);
          }
        }
        sizes[strip] = file.position() - offsets[strip];
      }
      sizes[sizes.length - 1] -= lacking;
      int length = file.position();
      file.position(0).putShort((short) (order.equals(ByteOrder.BIG_ENDIAN) ? 0x4d4d : 0x4949));
      file.putShort((short) 42).putInt(8).putShort((short) 10);
      field(file, 256, width);
      field(file, 257, height);
      field(file, 258, bits);
      field(file, 259, 1);
      field(file, 262, channels == 1 ? 1 : 2);
      list(file, 273, 200, offsets);
      field(file, 277, channels);
      field(file, 278, stripRows);
      list(file, 279, 350, sizes);
      field(file, 284, planes ? 2 : 1);
      return Arrays.copyOf(file.array(), length);
    }

    private static void field(ByteBuffer file, int tag, int value) {
      file.putShort((short) tag).putShort((short) 3).putInt(1);
      file.putShort((short) value).putShort((short) 0);
    }

    private static void list(ByteBuffer file, int tag, int at, int[] values) {
      file.putShort((short) tag).putShort((short) 4).putInt(values.length).putInt(at);
      IntStream.range(0, values.length).forEach(i -> file.putInt(at + 4 * i, values[i]));
    }
  }

  static int[] levels(byte[] file, int white) throws IOException {
    Pixels image = Images.frame(file, 1);
    return IntStream.range(0, image.width() * image.height() * image.channels())
        .map(i -> (int) Math.round(image.values().applyAsDouble(i) * white))
        .toArray();
  }

  /** Grey noise of 24 x 24 pixels. */
  static byte[] jpeg(Random random) throws IOException {
    BufferedImage image = new BufferedImage(24, 24, BufferedImage.TYPE_BYTE_GRAY);
    image.getRaster().setPixels(0, 0, 24, 24, random.ints(24 * 24, 0, 256).toArray());
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    ImageIO.write(image, "jpeg", file);
    return file.toByteArray();
  }

  /** Takes so many bytes away before the end marker, and puts others there. */
  static byte[] withEnd(byte[] jpeg, int lost, byte[] added) {
    return ByteBuffer.allocate(jpeg.length - lost + added.length)
        .put(jpeg, 0, jpeg.length - 2 - lost)
        .put(added)
        .put(jpeg, jpeg.length - 2, 2)
        .array();
  }

  @Property(seed = "4", tries = 60)
  void shouldReadATiffWhoseLastStripHasTheRowsThatAreLeftButNoFewer(@ForAll long seed)
      throws IOException {
    Random random = new Random(seed);
    Tiff tiff = Tiff.drawn(random);
    ByteOrder order = random.nextBoolean() ? ByteOrder.BIG_ENDIAN : ByteOrder.LITTLE_ENDIAN;
    byte[] file = tiff.bytes(order, 0);
    assertThat(levels(file, (1 << tiff.bits()) - 1)).isEqualTo(tiff.values());
    assertThatIOException().isThrownBy(() -> levels(tiff.bytes(order, 1), 1));
    assertThatIOException().isThrownBy(() -> levels(Arrays.copyOf(file, file.length - 1), 1));
  }

  @Property(seed = "4", tries = 60)
  void shouldReadAJpegWithPaddingBeforeItsEndMarker(@ForAll long seed) throws IOException {
    Random random = new Random(seed);
    byte[] file = jpeg(random);
    byte[] padding = new byte[3 + random.nextInt(1 << random.nextInt(12))];
    Arrays.fill(padding, (byte) (random.nextBoolean() ? 0 : random.nextInt()));
    assertThat(levels(withEnd(file, 0, padding), 255)).isEqualTo(levels(file, 255));
  }

  @Test
  void shouldRefuseAJpegThatIsCutOrOutOfStepAlthoughItHasAnEndMarker() throws IOException {
    byte[] file = jpeg(new Random(1));
    assertThatIOException().isThrownBy(() -> levels(withEnd(file, 100, new byte[0]), 1));
    assertThatIOException().isThrownBy(() -> levels(withEnd(file, 100, new byte[900]), 1));
    byte[] repeated = Arrays.copyOfRange(file, file.length - 90, file.length - 2);
    assertThatIOException().isThrownBy(() -> levels(withEnd(file, 30, repeated), 1));
  }

  @Test
  void shouldReadJpegWithinTiffAsJavaDoesWithoutRegisteringAReader() throws IOException {
    BufferedImage image = new BufferedImage(16, 16, BufferedImage.TYPE_BYTE_GRAY);
    image.getRaster().setPixels(0, 0, 16, 16, IntStream.range(0, 256).toArray());
    var writer = ImageIO.getImageWritersByFormatName("tiff").next();
    var settings = writer.getDefaultWriteParam();
    settings.setCompressionMode(ImageWriteParam.MODE_EXPLICIT);
    settings.setCompressionType("JPEG");
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    try (var out = ImageIO.createImageOutputStream(file)) {
      writer.setOutput(out);
      writer.write(null, new IIOImage(image, null, null), settings);
    }
    assertThat(Codec.TIFF.image(file.toByteArray()).getRGB(0, 0, 16, 16, null, 0, 16))
        .isEqualTo(
            ImageIO.read(new ByteArrayInputStream(file.toByteArray()))
                .getRGB(0, 0, 16, 16, null, 0, 16));
    for (String format : List.of("jpeg", "tiff")) {
      assertThat(ImageIO.getImageReadersByFormatName(format))
          .toIterable()
          .singleElement()
          .matches(reader -> reader.getClass().getModule().isNamed());
    }
  }
}
