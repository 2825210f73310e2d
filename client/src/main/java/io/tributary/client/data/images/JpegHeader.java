package io.tributary.client.data.images;

import static io.tributary.client.data.images.ImageLimits.require;

import java.io.EOFException;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;

/** What the segments before a JPEG's first scan say. */
final class JpegHeader {
  static final int START = 0xffd8;
  static final int END = 0xffd9;
  static final int SCAN = 0xda;
  private static final int LOSSLESS = 0xc3;
  private static final int READ_AHEAD_BYTES = 16;
  private static final int JFIF = 0x4a464946;
  private static final int ICC = 0x4943435f;
  private static final int ADOBE = 0x41646f62;

  private final Map<Integer, ByteBuffer> applications = new HashMap<>();
  private final List<ByteBuffer> profiles = new ArrayList<>();
  private final ByteBuffer scans;
  private ByteBuffer frame;
  private int process;

  /** Refuses what cannot be decoded, or not within the limits. */
  JpegHeader(byte[] file) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(file);
    try {
      require(in.getChar() == START, "its JPEG data is damaged");
      for (int marker = marker(in); marker != SCAN; marker = marker(in)) {
        int length = in.getChar() - 2;
        segment(marker, in.slice(in.position(), length));
        in.position(in.position() + length);
      }
    } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
      throw new EOFException();
    }
    require(frame != null, "it is arithmetic or hierarchical JPEG, JPEG-LS, or damaged");
    require(process == LOSSLESS || frame.get(0) == 8, "it is lossy JPEG with 12 bits");
    require(channels() <= 3, "its colours are CMYK");
    ImageLimits.requireRoom(width(), height(), channels(), process == LOSSLESS ? 6 : 1);
    scans = in.slice();
    if (process == LOSSLESS && end().isEmpty()) {
      throw new EOFException();
    }
  }

  private OptionalInt end() {
    return IntStream.range(0, scans.limit() - 1).filter(at -> scans.getChar(at) == END).findFirst();
  }

  /**
   * Whether the bytes that the decoder left before the end marker are padding: one byte, repeated.
   * Other bytes are left when damage has put the decoder out of step. And a far longer run than was
   * left has been decoded in place of lost data.
   */
  boolean endsInPadding(long leftBytes) {
    int last = end().orElse(0) - 1;
    while (last > 0 && scans.get(last) == (byte) 0xff) { // these belong to the marker
      last--;
    }
    int run = 0;
    while (run <= last && scans.get(last - run) == scans.get(last)) {
      run++;
    }
    return run >= leftBytes
        && run <= leftBytes + READ_AHEAD_BYTES
        && (scans.get(last) == 0 || run > 2);
  }

  static int marker(ByteBuffer in) {
    int before = 0;
    int next = 0;
    while (before != 0xff || next == 0xff) {
      before = next;
      next = in.get() & 0xff;
    }
    return next;
  }

  private void segment(int marker, ByteBuffer body) throws IOException {
    if (marker >= 0xc0 && marker <= LOSSLESS) {
      require(frame == null && body.limit() >= 9, "its JPEG data is damaged");
      frame = body;
      process = marker;
    } else if (marker == 0xe2 && body.limit() >= 12 && body.getInt(0) == ICC) {
      profiles.add(body);
    } else if (marker >> 4 == 0xe
        && body.limit() >= 12
        && Set.of(JFIF, ADOBE, ExifOrientation.PREFIX).contains(body.getInt(0))) {
      applications.putIfAbsent(body.getInt(0), body);
    }
  }

  /** The segments of its colour profile, as views of the file. */
  List<ByteBuffer> profiles() {
    return profiles;
  }

  int width() {
    return frame.getChar(3);
  }

  int height() {
    return frame.getChar(1);
  }

  int channels() {
    return frame.get(5) & 0xff;
  }

  Codec codec() {
    return process == LOSSLESS ? Codec.LOSSLESS_JPEG : Codec.JPEG;
  }

  ExifOrientation orientation() {
    ByteBuffer exif = applications.get(ExifOrientation.PREFIX);
    return exif == null ? ExifOrientation.UPRIGHT : ExifOrientation.of(exif);
  }

  /**
   * Whether its components are YCbCr; where it does not say so itself, its container's word holds.
   */
  boolean isYcbcr(boolean stated) {
    if (process == LOSSLESS) {
      return stated;
    }
    if (applications.containsKey(ADOBE)) {
      return applications.get(ADOBE).get(11) == 1;
    }
    return frame.get(6) != 'R' && (stated || applications.containsKey(JFIF));
  }
}
