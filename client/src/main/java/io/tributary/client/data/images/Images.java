package io.tributary.client.data.images;

import static io.tributary.client.data.images.ImageLimits.require;

import io.tributary.client.data.files.ImageFiles;
import java.awt.color.ColorSpace;
import java.awt.image.BufferedImage;
import java.awt.image.DataBuffer;
import java.awt.image.IndexColorModel;
import java.awt.image.Raster;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/** Decodes an image file by its content. */
public final class Images {
  private static final int PNG = 0x8950;
  private static final int PNG_END = 0x49454e44;
  private static final int PNG_EXIF = 0x65584966;
  private static final int WEBP_FLAGS = 20;
  private static final int WEBP_HAS_PROFILE = 0x20;
  private static final int WEBP_EXIF = 0x46495845;
  private static final Map<String, String> OTHER_FORMATS =
      Map.of(
          "GIF8",
          "GIF",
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
    decode(bytes(file), frames);
  }

  /** A file's content, unless it is a volume, or too large for an image. */
  public static byte[] bytes(Path file) throws IOException {
    require(
        !ImageFiles.isNamedAsVolume(file.toString()),
        "it is NIfTI, and volumes are not supported; save its slices as PNG or DICOM");
    if (Files.size(file) > ImageLimits.maxBytes()) {
      throw ImageLimits.tooLarge("it has");
    }
    return Files.readAllBytes(file);
  }

  /** One frame, counted from 1. The others are not decoded. */
  public static Pixels frame(byte[] file, int frame) throws IOException {
    return frame(file, frame, null);
  }

  /** The same, with a window for grey DICOM in place of the file's own, unless it is null. */
  public static Pixels frame(byte[] file, int frame, @Nullable DicomWindow window)
      throws IOException {
    if (DicomParser.accepts(file)) {
      return Dicom.frame(file, frame - 1, window);
    }
    List<Pixels> only = new ArrayList<>();
    decode(file, (pixels, any) -> only.add(pixels));
    return only.get(0);
  }

  /**
   * Hides the colour profile of a JPEG or a WebP from its decoder, in place. Pillow does not apply
   * it either, so pretrained models know the colours as they are stored.
   */
  public static void dropColourProfile(byte[] file) throws IOException {
    if (file.length > 2 && ByteBuffer.wrap(file).getChar() == JpegHeader.START) {
      new JpegHeader(file).profiles().forEach(segment -> segment.put(0, (byte) 0));
    } else if (file.length > WEBP_FLAGS
        && new String(file, 8, 8, StandardCharsets.ISO_8859_1).equals("WEBPVP8X")) {
      file[WEBP_FLAGS] = (byte) (file[WEBP_FLAGS] & ~WEBP_HAS_PROFILE);
    }
  }

  /** The patient of a DICOM file that states a Patient ID. No pixel is decoded. */
  public static Optional<PatientId> patient(byte[] file) throws IOException {
    return DicomParser.accepts(file) ? Dicom.patient(file) : Optional.empty();
  }

  /** Gives each frame of a file's content with its number, from 1. */
  public static void decode(byte[] file, ObjIntConsumer<Pixels> frames) throws IOException {
    decode(file, null, frames);
  }

  /** The same, with a window for grey DICOM in place of the file's own, unless it is null. */
  public static void decode(
      byte[] file, @Nullable DicomWindow window, ObjIntConsumer<Pixels> frames) throws IOException {
    int magic = file.length < 2 ? 0 : ByteBuffer.wrap(file).getChar();
    String start = new String(file, 0, Math.min(file.length, 16), StandardCharsets.ISO_8859_1);
    if (DicomParser.accepts(file)) {
      Dicom.read(file, window, frames);
    } else if (magic == PNG) {
      frames.accept(checkPng(ByteBuffer.wrap(file)).shown(pixels(Codec.PNG.image(file))), 1);
    } else if (magic == JpegHeader.START) {
      JpegHeader header = new JpegHeader(file);
      frames.accept(header.orientation().shown(pixels(header.codec().image(file))), 1);
    } else if (start.matches("(?s)(II[*+]\\x00|MM\\x00[*+]).*")) {
      ExifOrientation orientation =
          start.substring(2, 4).contains("*")
              ? ExifOrientation.of(ByteBuffer.wrap(file))
              : ExifOrientation.UPRIGHT;
      frames.accept(orientation.shown(pixels(Codec.TIFF.image(file))), 1);
    } else if (start.matches("(?s)RIFF....WEBP.*")) {
      frames.accept(checkWebp(ByteBuffer.wrap(file)).shown(pixels(Codec.WEBP.image(file))), 1);
    } else if (start.startsWith("BM")) {
      frames.accept(pixels(Codec.BMP.image(file)), 1);
    } else {
      String format =
          OTHER_FORMATS.entrySet().stream()
              .filter(other -> start.matches("(?s)(" + other.getKey() + ").*"))
              .map(other -> ", but " + other.getValue())
              .findAny()
              .orElse("");
      throw new IOException("it is neither PNG, JPEG, TIFF, BMP, WebP nor DICOM" + format);
    }
  }

  private static Pixels pixels(BufferedImage image) throws IOException {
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
    int space = image.getColorModel().getColorSpace().getType();
    require(
        space == ColorSpace.TYPE_RGB || space == ColorSpace.TYPE_GRAY,
        "its colours are neither grey nor RGB");
    int type = image.getSampleModel().getDataType();
    require(
        image.getColorModel().getComponentSize(0) <= 16
            && type != DataBuffer.TYPE_SHORT
            && type != DataBuffer.TYPE_FLOAT,
        "its values are signed, floating-point, or have more than 16 bits");
    // The samples as they are stored: getRGB would bend grey by a gamma.
    double[] white =
        IntStream.range(0, colours)
            .mapToDouble(c -> (1 << image.getColorModel().getComponentSize(c)) - 1)
            .toArray();
    Raster raster = image.getRaster();
    return new Pixels(
        width,
        image.getHeight(),
        colours,
        white[0] > 0xff,
        i ->
            raster.getSample(i / colours % width, i / colours / width, i % colours)
                / white[i % colours]);
  }

  /** The reader of WebP looks neither at the length nor at the orientation. */
  private static ExifOrientation checkWebp(ByteBuffer webp) throws IOException {
    webp.order(ByteOrder.LITTLE_ENDIAN);
    long end = 8 + Integer.toUnsignedLong(webp.getInt(4));
    if (end > webp.limit()) {
      throw new EOFException();
    }
    ExifOrientation orientation = ExifOrientation.UPRIGHT;
    for (int at = 12; at + 8 <= end; at += 8 + (webp.getInt(at + 4) + 1) / 2 * 2) {
      if (Integer.toUnsignedLong(webp.getInt(at + 4)) > end - at - 8) {
        throw new EOFException();
      }
      if (webp.getInt(at) == WEBP_EXIF) {
        orientation = ExifOrientation.of(webp.slice(at + 8, webp.getInt(at + 4)));
      }
    }
    return orientation;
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
