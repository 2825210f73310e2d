package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.awt.image.BufferedImage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import javax.imageio.ImageIO;

/**
 * Drawn images, of which every second is bright, and tiny checkpoints that tiny_vision.py wrote.
 */
final class ImageSites {
  static final String VIT = Path.of("src/test/resources/vision/vit").toAbsolutePath().toString();
  static final String DINOV2 =
      Path.of("src/test/resources/vision/dinov2").toAbsolutePath().toString();

  private ImageSites() {}

  static String label(int number) {
    return number % 2 == 0 ? "dark" : "bright";
  }

  /** Writes the image of this number, in the format of its ending. */
  static Path draw(Path file, int number) throws IOException {
    SplittableRandom random = new SplittableRandom(number);
    BufferedImage image = new BufferedImage(20 + number % 7, 24, BufferedImage.TYPE_INT_RGB);
    for (int at = 0; at < image.getWidth() * 24; at++) {
      image.setRGB(at / 24, at % 24, 0x010101 * (random.nextInt(60) + number % 2 * 170));
    }
    Files.createDirectories(file.getParent());
    assertThat(ImageIO.write(image, file.toString().replaceFirst(".*\\.", ""), file.toFile()))
        .isTrue();
    return file;
  }

  /**
   * Writes a grey DICOM file of 16 x 16 pixels.
   *
   * @param patient empty for none
   * @param centre of its own window, which is 1000 wide
   */
  static void dicom(Path file, String patient, int centre, IntUnaryOperator pixels)
      throws IOException {
    dicom(file, patient, centre, 1, pixels);
  }

  static void dicom(Path file, String patient, int centre, int frames, IntUnaryOperator pixels)
      throws IOException {
    ByteBuffer out =
        ByteBuffer.allocate(1024 * frames).order(ByteOrder.LITTLE_ENDIAN).position(128);
    out.put("DICM".getBytes(StandardCharsets.US_ASCII));
    text(out, 0x00020010, "UI", "1.2.840.10008.1.2.1\0");
    text(out, 0x00100020, "LO", patient);
    element(out, 0x00280002, "US", 2).putShort((short) 1);
    text(out, 0x00280004, "CS", "MONOCHROME2");
    if (frames > 1) {
      text(out, 0x00280008, "IS", Integer.toString(frames));
    }
    for (int tag : new int[] {0x00280010, 0x00280011, 0x00280100, 0x00280101}) {
      element(out, tag, "US", 2).putShort((short) 16);
    }
    element(out, 0x00280102, "US", 2).putShort((short) 15);
    element(out, 0x00280103, "US", 2).putShort((short) 0);
    text(out, 0x00281050, "DS", Integer.toString(centre));
    text(out, 0x00281051, "DS", "1000");
    element(out, 0x7fe00010, "OW", 0).putInt(512 * frames);
    IntStream.range(0, 256 * frames).map(pixels).forEach(value -> out.putShort((short) value));
    Files.createDirectories(file.getParent());
    Files.write(file, Arrays.copyOf(out.array(), out.position()));
  }

  private static void text(ByteBuffer out, int tag, String type, String value) {
    byte[] even = (value + " ".repeat(value.length() % 2)).getBytes(StandardCharsets.US_ASCII);
    element(out, tag, type, even.length).put(even);
  }

  private static ByteBuffer element(ByteBuffer out, int tag, String type, int length) {
    return out.putShort((short) (tag >> 16))
        .putShort((short) tag)
        .put(type.getBytes(StandardCharsets.US_ASCII))
        .putShort((short) length);
  }

  /** Writes a grey PNG file whose shades are given row by row. */
  static void grey(Path file, int width, int height, IntUnaryOperator shades) throws IOException {
    BufferedImage image = new BufferedImage(width, height, BufferedImage.TYPE_BYTE_GRAY);
    int[] all = IntStream.range(0, width * height).map(shades).toArray();
    image.getRaster().setPixels(0, 0, width, height, all);
    Files.createDirectories(file.getParent());
    assertThat(ImageIO.write(image, "png", file.toFile())).isTrue();
  }

  /** Writes the images of these numbers into a folder for each class. */
  static void folders(Path site, int from, int to) throws IOException {
    for (int number = from; number < to; number++) {
      draw(
          site.resolve(
              label(number)
                  + "/"
                  + number
                  + List.of(".png", ".jpg", ".bmp", ".tiff").get(number / 2 % 4)),
          number);
    }
  }

  /** Writes them into scans/, and a table with four images for each patient. */
  static Path table(Path site, int from, int to, String header, IntFunction<String> cells)
      throws IOException {
    StringBuilder rows = new StringBuilder("file,Patient ID," + header + "\n");
    for (int number = from; number < to; number++) {
      draw(site.resolve("scans/" + number + ".png"), number);
      rows.append("scans/%d.png,p%d,%s\n".formatted(number, number / 4, cells.apply(number)));
    }
    return Files.writeString(site.resolve("labels.csv"), rows);
  }
}
