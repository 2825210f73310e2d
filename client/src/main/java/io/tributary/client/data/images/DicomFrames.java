package io.tributary.client.data.images;

import static io.tributary.client.data.images.DicomTag.ALLOCATED;
import static io.tributary.client.data.images.DicomTag.COLUMNS;
import static io.tributary.client.data.images.DicomTag.FRAMES;
import static io.tributary.client.data.images.DicomTag.HIGH_BIT;
import static io.tributary.client.data.images.DicomTag.PHOTOMETRIC;
import static io.tributary.client.data.images.DicomTag.PIXELS;
import static io.tributary.client.data.images.DicomTag.PLANAR;
import static io.tributary.client.data.images.DicomTag.ROWS;
import static io.tributary.client.data.images.DicomTag.SAMPLES;
import static io.tributary.client.data.images.DicomTag.SIGNED;
import static io.tributary.client.data.images.DicomTag.STORED;
import static io.tributary.client.data.images.DicomTag.SYNTAX;
import static io.tributary.client.data.images.ImageLimits.require;

import java.awt.image.Raster;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.IntToDoubleFunction;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/**
 * The stored values of a DICOM file's frames, decompressed one frame at a time (PS3.5, section 8).
 */
final class DicomFrames {
  private static final int MAX_FRAMES = 100_000;
  private static final String MISFIT = "its pixels do not fill its rows, columns and frames";

  /** Values row by row, the samples of a pixel together. */
  record Frame(IntToDoubleFunction stored, boolean ycbcr) {}

  final int width;
  final int height;
  final int samples;
  final int count;
  private final DicomItem data;
  private final TransferSyntax syntax;
  private final int bits;
  private final boolean ycbcr;
  private final List<List<ByteBuffer>> compressed = new ArrayList<>();

  DicomFrames(DicomItem data) throws IOException {
    this.data = data;
    syntax = TransferSyntax.of(data.text(SYNTAX));
    width = data.whole(COLUMNS);
    height = data.whole(ROWS);
    samples = data.whole(SAMPLES);
    bits = data.whole(ALLOCATED);
    count = (int) data.number(FRAMES, 1);
    ycbcr = data.text(PHOTOMETRIC).startsWith("YBR_FULL"); // JPEG 2000 undoes RCT and ICT itself
    require(count >= 1 && count <= MAX_FRAMES, "it has no frame, or more than " + MAX_FRAMES);
    require(
        Set.of(1, 8, 16, 32).contains(bits)
            && data.whole(STORED) >= 1
            && data.whole(STORED) <= bits,
        "its pixels have neither 1, 8, 16 nor 32 bits");
    ImageLimits.requireRoom(width, height, samples, (bits + 7) / 8);
    for (ByteBuffer fragment : data.fragments.stream().skip(1).toList()) {
      if (compressed.isEmpty() || syntax == TransferSyntax.RLE || Codestream.begins(fragment)) {
        compressed.add(new ArrayList<>());
      }
      compressed.get(compressed.size() - 1).add(fragment);
    }
    require(data.has(PIXELS) || compressed.size() == count, MISFIT);
  }

  Frame frame(int index) throws IOException {
    return switch (syntax) {
      case JPEG -> jpeg(joined(index));
      case JPEG_LS, JPEG_2000 -> new Frame(throughGdcm(index), ycbcr);
      case RLE -> new Frame(stored(runs(compressed.get(index).get(0))), ycbcr);
      case LITTLE_ENDIAN, BIG_ENDIAN, DEFLATED -> new Frame(stored(uncompressed(index)), ycbcr);
    };
  }

  /** Takes the stored bits out of the allocated ones. */
  private IntToDoubleFunction stored(IntUnaryOperator cell) {
    int below = data.whole(HIGH_BIT) + 1 - data.whole(STORED);
    // Writers also state a high bit that they do not keep to.
    boolean raised =
        below > 0
            && data.whole(HIGH_BIT) < bits
            && IntStream.range(0, width * height * samples)
                .map(cell)
                .allMatch(value -> Integer.numberOfTrailingZeros(value) >= below);
    return number(cell, data.whole(STORED), raised ? below : 0);
  }

  /** The number that has so many bits of a cell, above so many others. */
  private IntToDoubleFunction number(IntUnaryOperator cell, int used, int below) {
    int spare = Integer.SIZE - used;
    int above = spare - below;
    return data.whole(SIGNED) == 1
        ? i -> (cell.applyAsInt(i) << above) >> spare
        : i -> (double) Integer.toUnsignedLong((cell.applyAsInt(i) << above) >>> spare);
  }

  private IntUnaryOperator uncompressed(int index) throws IOException {
    ByteBuffer pixels = data.bytes(PIXELS);
    int area = width * height;
    // Two pixels share their chroma, unless a decompressor has left the name unchanged.
    boolean halved =
        data.text(PHOTOMETRIC).endsWith("422")
            && area % 2 == 0
            && pixels.limit() * 8L < 3L * area * count * bits;
    long cells = (long) area * (halved ? 2 : samples);
    long needed = (cells * count * bits + 7) / 8;
    require(pixels.limit() >= needed, MISFIT);
    // Spare bytes are allowed (PS3.5 8.1.1), but much spare data means that the stated size is
    // wrong.
    require(
        pixels.limit() - needed <= (height > 1 ? (cells / height * bits + 7) / 8 : 1)
            || isZeroFrom(pixels, (int) needed),
        "it has more pixels than its rows, columns and frames allow");
    boolean planes = data.whole(PLANAR) == 1;
    IntUnaryOperator place =
        halved
            ? i -> i / 6 * 4 + (i % 3 == 0 ? i / 3 % 2 : 1 + i % 3)
            : i -> planes ? i % samples * area + i / samples : i;
    return i -> cell(pixels, bits, cells * index + place.applyAsInt(i));
  }

  private static boolean isZeroFrom(ByteBuffer bytes, int first) {
    return IntStream.range(first, bytes.limit()).allMatch(at -> bytes.get(at) == 0);
  }

  /** One of a row of numbers. Those smaller than a word fill it from its low end. */
  static int cell(ByteBuffer words, int bits, long index) {
    int at = (int) (index * bits / 8);
    int swap = words.order().equals(ByteOrder.BIG_ENDIAN) ? 1 : 0;
    return switch (bits) {
      case 1 -> (words.get(at ^ swap) >> (int) (index % 8)) & 1;
      case 8 -> words.get(at ^ swap) & 0xff;
      case 16 -> words.getChar(at);
      default -> words.getInt(at);
    };
  }

  /** RLE has a PackBits segment for each byte of each sample, the high byte first. */
  private IntUnaryOperator runs(ByteBuffer fragment) throws IOException {
    int bytes = bits / 8;
    require(bytes > 0 && fragment.getInt(0) == samples * bytes, MISFIT);
    byte[][] planes = new byte[samples * bytes][width * height];
    for (int i = 0; i < planes.length; i++) {
      int from = fragment.getInt(4 + 4 * i);
      int to = i + 1 < planes.length ? fragment.getInt(8 + 4 * i) : fragment.limit();
      unpack(fragment.slice(from, to - from), planes[i]);
    }
    return i -> {
      int value = 0;
      for (int b = 0; b < bytes; b++) {
        value = (value << 8) | (planes[i % samples * bytes + b][i / samples] & 0xff);
      }
      return value;
    };
  }

  private static void unpack(ByteBuffer segment, byte[] plane) throws IOException {
    for (int at = 0; at < plane.length; ) {
      int code = segment.get();
      int length = code == Byte.MIN_VALUE ? 0 : Math.min(Math.abs(code) + 1, plane.length - at);
      if (code >= 0) {
        segment.get(plane, at, length);
      } else if (length > 0) {
        Arrays.fill(plane, at, at + length, segment.get());
      }
      at += length;
    }
    require(segment.remaining() < 4 || isZeroFrom(segment, segment.position()), MISFIT); // padding
  }

  private byte[] joined(int index) {
    List<ByteBuffer> fragments = compressed.get(index);
    ByteBuffer joined = ByteBuffer.allocate(fragments.stream().mapToInt(ByteBuffer::limit).sum());
    fragments.forEach(fragment -> joined.put(fragment.slice()));
    return joined.array();
  }

  private IntToDoubleFunction throughGdcm(int index) throws IOException {
    Gdcm.INSTALLED.program(syntax); // its absence is told before any other fault
    List<Codestream> parts = Codestream.of(syntax, joined(index));
    Codestream stream = parts.get(0);
    require(
        stream.width() == width
            && stream.height() == height
            && stream.channels() * parts.size() == samples
            && stream.allocated() <= Math.max(8, bits),
        MISFIT);
    ByteBuffer[] values = new ByteBuffer[parts.size()];
    for (int i = 0; i < values.length; i++) {
      values[i] = Gdcm.INSTALLED.decode(parts.get(i));
    }
    boolean signed = data.whole(SIGNED) == 1;
    // A lossy value may exceed the stored bits. They count only to find a sign that the stream
    // lacks.
    int used =
        signed && !stream.signed()
            ? Math.min(stream.precision(), data.whole(STORED))
            : stream.precision();
    return number(
        i -> cell(values[i % values.length], stream.allocated(), i / values.length), used, 0);
  }

  private Frame jpeg(byte[] stream) throws IOException {
    JpegHeader header = new JpegHeader(stream);
    require(
        header.width() == width && header.height() == height && header.channels() == samples,
        MISFIT);
    Raster raster = header.codec().raster(stream);
    return new Frame(
        stored(i -> raster.getSample(i / samples % width, i / samples / width, i % samples)),
        header.isYcbcr(ycbcr));
  }
}
