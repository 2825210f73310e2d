package io.tributary.client.data;

import io.tributary.common.config.Checks;
import io.tributary.common.model.Feature;
import io.tributary.common.model.ImageSize;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.DoubleUnaryOperator;
import java.util.function.IntToDoubleFunction;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/**
 * Reads the pixels of a DICOM file with one uncompressed frame (PS3.10, and PS3.3 C.11 for the
 * window). It steps over every element but the transfer syntax and those that describe pixels, and
 * no message quotes any value.
 */
final class Dicom {
  private static final int PREAMBLE = 128;
  private static final int UNDEFINED = -1;
  private static final int MAX_DEPTH = 64;
  private static final int SYNTAX = 0x00020010;
  private static final int PIXELS = 0x7fe00010;
  private static final int SAMPLES = 0x00280002;
  private static final int PHOTOMETRIC = 0x00280004;
  private static final int PLANAR = 0x00280006;
  private static final int FRAMES = 0x00280008;
  private static final int ROWS = 0x00280010;
  private static final int COLUMNS = 0x00280011;
  private static final int ALLOCATED = 0x00280100;
  private static final int STORED = 0x00280101;
  private static final int SIGNED = 0x00280103;
  private static final int CENTRE = 0x00281050;
  private static final int WIDTH = 0x00281051;
  private static final int INTERCEPT = 0x00281052;
  private static final int SLOPE = 0x00281053;
  private static final int FUNCTION = 0x00281056;
  private static final int MODALITY_TABLE = 0x00283000;
  private static final Set<String> LONG =
      Set.of("OB", "OD", "OF", "OL", "OV", "OW", "SQ", "SV", "UC", "UN", "UR", "UT", "UV");

  private final ByteBuffer in;
  private final Map<Integer, ByteBuffer> values = new HashMap<>();

  private Dicom(byte[] file) {
    in = ByteBuffer.wrap(file).order(ByteOrder.LITTLE_ENDIAN).position(PREAMBLE + 4);
  }

  static boolean is(byte[] file) {
    return file.length >= PREAMBLE + 4
        && new String(file, PREAMBLE, 4, StandardCharsets.US_ASCII).equals("DICM");
  }

  static Picture read(byte[] file) throws IOException {
    try {
      return new Dicom(file).picture();
    } catch (BufferUnderflowException | IndexOutOfBoundsException | IllegalArgumentException e) {
      throw new IOException(
          "it is cut short or damaged, or has no pixels"); // the cause may quote a value
    }
  }

  /** Passes one element; false if it ends an item or a sequence. */
  private boolean element(boolean explicit, int depth) throws IOException {
    int tag = in.getChar() << 16 | in.getChar();
    String kind = explicit && tag >>> 16 != 0xfffe ? "" + (char) in.get() + (char) in.get() : "";
    int length = kind.isEmpty() ? in.getInt() : in.getChar();
    length = LONG.contains(kind) ? in.getInt() : length;
    require(depth < MAX_DEPTH, "its sequences are nested too deeply");
    require(
        depth > 0 || tag != MODALITY_TABLE,
        "it has a modality table in place of slope and intercept");
    for (boolean more = length == UNDEFINED; more; ) {
      more = element(explicit && !kind.equals("UN"), depth + 1);
    }
    if (length != UNDEFINED) {
      ByteBuffer value = in.slice(in.position(), length).order(ByteOrder.LITTLE_ENDIAN);
      if (depth == 0 && (tag == SYNTAX || tag == PIXELS || (tag >= SAMPLES && tag <= FUNCTION))) {
        values.put(tag, value);
      }
      in.position(in.position() + length);
    }
    return tag != 0xfffee00d && tag != 0xfffee0dd;
  }

  private Picture picture() throws IOException {
    while (in.getChar(in.position()) == 2) {
      element(true, 0);
    }
    boolean explicit = text(SYNTAX).equals("1.2.840.10008.1.2.1");
    require(
        explicit || text(SYNTAX).equals("1.2.840.10008.1.2"),
        "it is compressed or big-endian; `gdcmconv --raw` unpacks it");
    while (!values.containsKey(PIXELS)) {
      element(explicit, 0);
    }
    require(number(FRAMES, 1) == 1, "it has several frames");
    require(
        text(PHOTOMETRIC)
            .matches(whole(SAMPLES) == 1 ? "MONOCHROME[12]" : whole(SAMPLES) == 3 ? "RGB" : "(?!)"),
        "its colours are neither grey nor RGB");
    boolean deep = whole(ALLOCATED) == 16;
    require(
        (deep || whole(ALLOCATED) == 8) && whole(STORED) >= 1 && whole(STORED) <= whole(ALLOCATED),
        "its pixels have neither 8 nor 16 bits");
    ImageSize size = new ImageSize(whole(COLUMNS), whole(ROWS), whole(SAMPLES));
    ByteBuffer pixels = values.get(PIXELS);
    require(
        (pixels.limit() + 1) / 2 == (size.values() * (deep ? 2 : 1) + 1) / 2,
        "its pixels do not fill its rows and columns");
    int spare = Integer.SIZE - whole(STORED);
    boolean signed = whole(SIGNED) == 1;
    IntToDoubleFunction stored =
        i -> {
          int high = (deep ? pixels.getShort(2 * i) : pixels.get(i)) << spare;
          return signed ? high >> spare : high >>> spare;
        };
    if (size.channels() == 3) {
      boolean planes = whole(PLANAR) == 1;
      return Picture.of(
          size,
          deep,
          i ->
              stored.applyAsDouble(planes ? i % 3 * (size.values() / 3) + i / 3 : i)
                  / (-1 >>> spare));
    }
    double slope = number(SLOPE, 1);
    double intercept = number(INTERCEPT, 0);
    IntToDoubleFunction real = i -> stored.applyAsDouble(i) * slope + intercept;
    DoubleUnaryOperator window = window(IntStream.range(0, size.values()).mapToDouble(real));
    boolean inverted = text(PHOTOMETRIC).endsWith("1");
    return Picture.of(
        size,
        true,
        i ->
            inverted
                ? 1 - window.applyAsDouble(real.applyAsDouble(i))
                : window.applyAsDouble(real.applyAsDouble(i)));
  }

  /** The file's first window; without one, from its least value to its largest. */
  private DoubleUnaryOperator window(DoubleStream all) {
    double centre = number(CENTRE, 0);
    double width = number(WIDTH, 0);
    if (width <= 0) {
      DoubleSummaryStatistics range = all.summaryStatistics();
      return x ->
          (x - range.getMin()) / Math.max(Double.MIN_NORMAL, range.getMax() - range.getMin());
    }
    return switch (text(FUNCTION)) {
      case "SIGMOID" -> x -> 1 / (1 + StrictMath.exp(-4 * (x - centre) / width));
      case "LINEAR_EXACT" -> x -> (x - centre) / width + 0.5;
      default -> x -> (x - centre + width / 2) / Math.max(Double.MIN_NORMAL, width - 1);
    };
  }

  private String text(int tag) {
    return values.containsKey(tag)
        ? StandardCharsets.US_ASCII
            .decode(values.get(tag).duplicate())
            .toString()
            .split("\\\\", 2)[0]
            .trim()
        : "";
  }

  private double number(int tag, double otherwise) {
    double number = text(tag).isEmpty() ? otherwise : Double.parseDouble(text(tag));
    Checks.range("a number", number, -Feature.MAX_NUMBER, Feature.MAX_NUMBER);
    return number;
  }

  private int whole(int tag) {
    return values.containsKey(tag) ? values.get(tag).getChar(0) : 0;
  }

  private static void require(boolean so, String otherwise) throws IOException {
    if (!so) {
      throw new IOException(otherwise);
    }
  }
}
