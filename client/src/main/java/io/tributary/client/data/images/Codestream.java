package io.tributary.client.data.images;

import static io.tributary.client.data.images.ImageLimits.require;

import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;

/**
 * One frame in JPEG 2000 or JPEG-LS, with what its header says. Writers often state other bits or
 * another sign in the DICOM file around it.
 *
 * @param precision the bits of a value
 */
record Codestream(
    TransferSyntax syntax,
    ByteBuffer bytes,
    int width,
    int height,
    int channels,
    int precision,
    boolean signed) {
  /** The markers SOC and SIZ, with which JPEG 2000 begins. */
  private static final int START = 0xff4fff51;

  /** The type of the first box of a JP2 file, which some writers put around the stream. */
  private static final int JP2_SIGNATURE = 0x6a502020;

  private static final int JP2_STREAM = 0x6a703263;
  private static final int LS_FRAME = 0xf7;
  private static final int LS_PRESETS = 0xf8;
  private static final int RESTART_INTERVAL = 0xdd;
  private static final String DAMAGED_LS = "its JPEG-LS data is damaged";

  /** Whether a fragment of any kind of JPEG is the first of a frame. */
  static boolean begins(ByteBuffer fragment) {
    ByteBuffer head = fragment.slice();
    return (head.limit() >= 2 && head.getChar(0) == JpegHeader.START)
        || (head.limit() >= 8 && (head.getInt(0) == START || head.getInt(4) == JP2_SIGNATURE));
  }

  /** One stream with all channels, or one for each. */
  static List<Codestream> of(TransferSyntax syntax, byte[] frame) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(frame);
    return syntax == TransferSyntax.JPEG_LS ? jpegLs(in) : List.of(jpeg2000(in));
  }

  int values() {
    return width * height * channels;
  }

  /** The bits that a decoded value takes. */
  int allocated() {
    return precision <= 8 ? 8 : precision <= 16 ? 16 : 32;
  }

  /** Reads the segment SIZ (ITU-T T.800, A.5.1). */
  private static Codestream jpeg2000(ByteBuffer in) throws IOException {
    while (in.getInt(in.position()) != START) {
      int length = in.getInt();
      if (in.getInt() != JP2_STREAM) {
        require(length >= 8, "its JPEG 2000 data is damaged");
        in.position(in.position() + length - 8);
      }
    }
    ByteBuffer stream = toEndMarker(in.slice());
    int channels = stream.getChar(40);
    byte depth = stream.get(42);
    require(
        IntStream.range(0, channels)
            .map(channel -> 42 + 3 * channel)
            .allMatch(at -> stream.get(at) == depth && stream.getChar(at + 1) == 0x0101),
        "its JPEG 2000 components are subsampled, or differ in depth");
    return new Codestream(
        TransferSyntax.JPEG_2000,
        stream,
        stream.getInt(8) - stream.getInt(16),
        stream.getInt(12) - stream.getInt(20),
        channels,
        (depth & 0x7f) + 1,
        depth < 0);
  }

  /**
   * A stream for each scan (ITU-T T.87, C.2). Where each colour has its own scan, GDCM puts the
   * values in a wrong order, so it gets them as three grey images.
   */
  private static List<Codestream> jpegLs(ByteBuffer whole) throws IOException {
    ByteBuffer in = toEndMarker(whole).position(2);
    List<Codestream> scans = new ArrayList<>();
    ByteArrayOutputStream parameters = new ByteArrayOutputStream();
    ByteBuffer frame = null;
    for (int marker = JpegHeader.marker(in);
        marker != (JpegHeader.END & 0xff);
        marker = JpegHeader.marker(in)) {
      int from = in.position() - 2;
      if (marker != (JpegHeader.START & 0xff)) { // which has no length, and ends a SPIFF header
        in.position(in.position() + in.getChar(in.position()));
      }
      if (marker == LS_FRAME) {
        require(frame == null, DAMAGED_LS);
        frame = in.slice(from, in.position() - from);
      } else if (marker == LS_PRESETS || marker == RESTART_INTERVAL) {
        parameters.write(in.array(), in.arrayOffset() + from, in.position() - from);
      } else if (marker == JpegHeader.SCAN) {
        require(frame != null, DAMAGED_LS);
        int channels = frame.get(9);
        if (scans.isEmpty() && in.get(from + 4) == channels) {
          return List.of(jpegLs(in.slice(0, in.limit()), frame, channels));
        }
        byte component = frame.get(10 + 3 * scans.size());
        require(in.get(from + 4) == 1 && in.get(from + 5) == component, DAMAGED_LS);
        while (!endsScan(in.getChar(in.position()))) {
          in.get();
        }
        ByteBuffer grey = ByteBuffer.allocate(17 + parameters.size() + in.position() - from);
        grey.putChar((char) JpegHeader.START).put(frame.slice(0, 2)).putChar((char) 11);
        grey.put(frame.slice(4, 5)).put(new byte[] {1, component, 0x11, 0});
        grey.put(parameters.toByteArray()).put(in.slice(from, in.position() - from));
        scans.add(jpegLs(grey.putChar((char) JpegHeader.END).flip(), frame, 1));
      }
    }
    require(!scans.isEmpty(), DAMAGED_LS);
    return Collections.unmodifiableList(scans);
  }

  private static Codestream jpegLs(ByteBuffer stream, ByteBuffer frame, int channels) {
    return new Codestream(
        TransferSyntax.JPEG_LS,
        stream,
        frame.getChar(7),
        frame.getChar(5),
        channels,
        frame.get(4),
        false);
  }

  /** Any marker does, but for those of a restart. */
  private static boolean endsScan(int twoBytes) {
    return twoBytes >= 0xff80 && (twoBytes & 0xfff8) != 0xffd0;
  }

  /** Without the padding behind it. A stream that has none is cut short. */
  private static ByteBuffer toEndMarker(ByteBuffer stream) throws EOFException {
    for (int end = stream.limit(); end >= 2; end--) {
      if (stream.getChar(end - 2) == JpegHeader.END) {
        return stream.slice(0, end);
      }
    }
    throw new EOFException();
  }
}
