package io.tributary.client.data.images;

import static io.tributary.client.data.images.ImageLimits.require;

import java.awt.image.BufferedImage;
import java.awt.image.IndexColorModel;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.ObjIntConsumer;
import java.util.zip.CRC32;

/** Decodes an image file by its content. */
public final class Images {
  private static final int PNG = 0x8950;
  private static final int PNG_END = 0x49454e44;
  private static final int PNG_EXIF = 0x65584966;
  private static final Map<String, String> OTHER_FORMATS =
      Map.of(
          "II[*+]\\x00|MM\\x00[*+]",
          "TIFF",
          "GIF8",
          "GIF",
          "BM",
          "BMP",
          "RIFF....WEBP",
          "WebP",
          "....ftyp",
          "HEIC, AVIF or a video",
          "....jP  ",
          "JPEG 2000",
          "%PDF",
          "PDF");

  private Images() {}

  /**
   * Gives each frame with its number, from 1. Only DICOM can have several.
   *
   * @throws IOException saying why the file cannot be read
   */
  public static void read(Path file, ObjIntConsumer<Pixels> frames) throws IOException {
    if (Files.size(file) > ImageLimits.maxBytes()) {
      throw ImageLimits.tooLarge("it has");
    }
    decode(Files.readAllBytes(file), frames);
  }

  static void decode(byte[] file, ObjIntConsumer<Pixels> frames) throws IOException {
    int magic = file.length < 2 ? 0 : ByteBuffer.wrap(file).getChar();
    if (DicomParser.accepts(file)) {
      Dicom.read(file, frames);
    } else if (magic == PNG) {
      frames.accept(checkPng(ByteBuffer.wrap(file)).shown(pixels(Codec.PNG.image(file))), 1);
    } else if (magic == JpegHeader.START) {
      JpegHeader header = new JpegHeader(file);
      frames.accept(header.orientation().shown(pixels(header.codec().image(file))), 1);
    } else {
      String start = new String(file, 0, Math.min(file.length, 16), StandardCharsets.ISO_8859_1);
      String format =
          OTHER_FORMATS.entrySet().stream()
              .filter(other -> start.matches("(?s)(" + other.getKey() + ").*"))
              .map(other -> ", but " + other.getValue())
              .findAny()
              .orElse("");
      throw new IOException("it is neither PNG, JPEG nor DICOM" + format);
    }
  }

  private static Pixels pixels(BufferedImage image) {
    int width = image.getWidth();
    int colours = image.getColorModel().getNumColorComponents();
    if (image.getColorModel() instanceof IndexColorModel) {
      return new Pixels(
          width,
          image.getHeight(),
          colours,
          false,
          i -> (image.getRGB(i / 3 % width, i / 3 / width) >> (16 - 8 * (i % 3)) & 0xff) / 255.0);
    }
    // The samples as they are stored: getRGB would bend grey by a gamma.
    double white = (1 << image.getColorModel().getComponentSize(0)) - 1;
    return new Pixels(
        width,
        image.getHeight(),
        colours,
        white > 0xff,
        i ->
            image.getRaster().getSample(i / colours % width, i / colours / width, i % colours)
                / white);
  }

  /** Java's reader of PNG looks neither at checksums, nor at the size, nor at the orientation. */
  private static ExifOrientation checkPng(ByteBuffer png) throws IOException {
    ExifOrientation orientation = ExifOrientation.UPRIGHT;
    for (int at = 8, type = 0; type != PNG_END; at += 12 + png.getInt(at)) {
      if (png.limit() - at < 12 || Integer.toUnsignedLong(png.getInt(at)) > png.limit() - at - 12) {
        throw new EOFException();
      }
      CRC32 sum = new CRC32();
      sum.update(png.slice(at + 4, 4 + png.getInt(at)));
      require(
          (int) sum.getValue() == png.getInt(at + 8 + png.getInt(at)), "a checksum in it is wrong");
      type = png.getInt(at + 4);
      if (type == PNG_EXIF) {
        orientation = ExifOrientation.of(png.slice(at + 8, png.getInt(at)));
      }
    }
    int colourType = png.get(25);
    int channels = ((colourType & 2) == 0 ? 1 : 3) + ((colourType & 4) == 0 ? 0 : 1);
    ImageLimits.requireRoom(png.getInt(16), png.getInt(20), channels, png.get(24) == 16 ? 2 : 1);
    return orientation;
  }
}
