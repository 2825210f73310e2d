package io.tributary.client.data.images;

import static io.tributary.client.data.images.ImageLimits.require;

import java.awt.image.BufferedImage;
import java.awt.image.Raster;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.imageio.ImageReader;
import javax.imageio.stream.MemoryCacheImageInputStream;
import tributary.shaded.twelvemonkeys.imageio.plugins.tiff.TIFFImageReaderSpi;
import tributary.shaded.twelvemonkeys.imageio.plugins.webp.WebPImageReaderSpi;

/** The decoders, each chosen by name: a plug-in on the class path must not change any pixel. */
enum Codec {
  PNG,
  JPEG,
  LOSSLESS_JPEG,
  BMP,
  TIFF,
  WEBP;

  /** libjpeg gives only its first warning, so bytes before an earlier marker could hide damage. */
  private static final Pattern LEFT_BEFORE_END =
      Pattern.compile("Corrupt JPEG data: (\\d+) extraneous bytes before marker 0xd9");

  private static final Pattern IGNORED_PROFILE =
      Pattern.compile("(?s)Ignoring .*ICC .*|Embedded ICC .*Ignoring profile\\.");

  private interface Reading<T> {
    T from(ImageReader reader) throws IOException;
  }

  BufferedImage image(byte[] file) throws IOException {
    return read(
        file,
        reader -> {
          if (this == BMP || this == TIFF || this == WEBP) {
            requireOneImage(reader);
          }
          return reader.read(0);
        });
  }

  private static void requireOneImage(ImageReader reader) throws IOException {
    ImageLimits.requireRoom(reader.getWidth(0), reader.getHeight(0), 4, 1);
    require(
        reader.getNumImages(true) == 1,
        "it has several pages or frames; `magick FILE page-%d.png` splits it");
  }

  /** The components as they are stored, without a conversion of colours. */
  Raster raster(byte[] file) throws IOException {
    return read(file, reader -> reader.readRaster(0, null));
  }

  private <T> T read(byte[] file, Reading<T> reading) throws IOException {
    ImageReader reader = reader();
    try (MemoryCacheImageInputStream in =
        new MemoryCacheImageInputStream(new ByteArrayInputStream(file))) {
      Set<String> warnings = new LinkedHashSet<>(); // of a JPEG that is cut, the reader only warns
      reader.addIIOReadWarningListener((any, warning) -> warnings.add(warning));
      reader.setInput(in, this != TIFF && this != WEBP && this != BMP, true);
      T read = reading.from(reader);
      for (String warning : warnings) {
        require(isHarmless(warning, file), warning);
      }
      return read;
    } catch (IndexOutOfBoundsException e) {
      throw new IOException("it is cut short or damaged", e);
    } finally {
      reader.dispose();
    }
  }

  /** The readers also warn of some files whose pixels are all there. */
  private boolean isHarmless(String warning, byte[] file) throws IOException {
    Matcher left = LEFT_BEFORE_END.matcher(warning);
    if (this == JPEG && left.matches()) {
      return new JpegHeader(file).endsInPadding(Long.parseLong(left.group(1)));
    } else if (this == TIFF && warning.startsWith("strip/tileByteCount < required")) {
      require(TiffStrips.areWhole(file), "a strip or tile in it is cut short");
      return true;
    }
    return this == TIFF && IGNORED_PROFILE.matcher(warning).matches();
  }

  private ImageReader reader() throws IOException {
    if (this == TIFF) {
      return new TIFFImageReaderSpi().createReaderInstance(null);
    } else if (this == WEBP) {
      return new WebPImageReaderSpi().createReaderInstance(null);
    } else if (this == LOSSLESS_JPEG) {
      return PrivateImageIo.anyJpeg();
    }
    return PrivateImageIo.ofJava(name()).createReaderInstance();
  }
}
