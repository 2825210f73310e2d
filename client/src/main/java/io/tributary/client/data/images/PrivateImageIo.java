package io.tributary.client.data.images;

import java.io.IOException;
import java.io.InputStream;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import javax.imageio.ImageReader;
import javax.imageio.spi.IIORegistry;
import javax.imageio.spi.ImageReaderSpi;
import javax.imageio.spi.ServiceRegistry;
import javax.imageio.stream.ImageInputStream;
import javax.imageio.stream.MemoryCacheImageInputStream;
import org.jspecify.annotations.NullMarked;
import tributary.shaded.twelvemonkeys.imageio.plugins.jpeg.JPEGImageReaderSpi;

/**
 * Stands in for {@code ImageIO} within our copy of TwelveMonkeys; see {@code packaging/readers}. So
 * that copy neither registers with the host nor takes its plug-ins, and writes no image to a
 * temporary file.
 */
@NullMarked
public final class PrivateImageIo {
  private PrivateImageIo() {}

  public static ImageInputStream createImageInputStream(Object input) {
    return new MemoryCacheImageInputStream((InputStream) input);
  }

  /** The reader of TIFF asks for no other format than JPEG. */
  public static Iterator<ImageReader> getImageReadersByFormatName(String format)
      throws IOException {
    return format.equals("JPEG") ? List.of(anyJpeg()).iterator() : Collections.emptyIterator();
  }

  /** Returns TwelveMonkeys' reader, which finds Java's own as it is registered. */
  static ImageReader anyJpeg() throws IOException {
    ServiceRegistry registry =
        new ServiceRegistry(List.<Class<?>>of(ImageReaderSpi.class).iterator());
    registry.registerServiceProvider(ofJava("JPEG"));
    ImageReaderSpi provider = new JPEGImageReaderSpi();
    registry.registerServiceProvider(provider);
    return provider.createReaderInstance();
  }

  static ImageReaderSpi ofJava(String format) {
    return IIORegistry.getDefaultInstance()
        .getServiceProviders(
            ImageReaderSpi.class,
            provider ->
                provider.getClass().getModule().equals(ImageReader.class.getModule())
                    && List.of(((ImageReaderSpi) provider).getFormatNames()).contains(format),
            false)
        .next();
  }
}
