package io.tributary.client.data.files;

import io.tributary.common.config.OneLine;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

/** The bytes in a gzip file, within a bound on how far they expand. */
public final class UnpackedBytes extends FilterInputStream {
  private static final int BUFFER = 64 << 10;
  private static final long ALWAYS_READ_BYTES = 64L << 20;

  /** Tables shrink to a fifth, sparse ones to a hundredth, and a repeated byte to a thousandth. */
  private static final int MAX_RATIO = 250;

  private final CountingGzip gzip;
  private long unpacked;

  private static final class CountingGzip extends GZIPInputStream {
    private long packed;

    CountingGzip(InputStream in) throws IOException {
      super(in, BUFFER);
    }

    @Override
    protected void fill() throws IOException {
      super.fill();
      packed += len;
    }
  }

  private UnpackedBytes(CountingGzip gzip) {
    super(gzip);
    this.gzip = gzip;
  }

  public static boolean isGzip(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return in.read() == 0x1f && in.read() == 0x8b;
    }
  }

  /** A file's content, with or without gzip. */
  public static InputStream of(Path file) throws IOException {
    boolean packed = isGzip(file);
    InputStream in = Files.newInputStream(file);
    try {
      return packed ? new UnpackedBytes(new CountingGzip(in)) : in;
    } catch (IOException e) {
      in.close();
      throw damaged(e);
    }
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    try {
      int count = gzip.read(target, offset, length);
      unpacked += Math.max(0, count);
      if (unpacked > Math.max(ALWAYS_READ_BYTES, MAX_RATIO * gzip.packed)) {
        throw new BadTextException(
            "is gzip that unpacks to more than %d times its size, which is the limit: if it is sound, unpack it with gunzip"
                .formatted(MAX_RATIO));
      }
      return count;
    } catch (ZipException | EOFException e) {
      throw damaged(e);
    }
  }

  private static BadTextException damaged(IOException cause) {
    return new BadTextException(
        "is gzip that is damaged or cut off (" + OneLine.of(cause) + "): copy it again");
  }
}
