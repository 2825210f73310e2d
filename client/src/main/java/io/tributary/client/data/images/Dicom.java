package io.tributary.client.data.images;

import static io.tributary.client.data.images.DicomTag.ALLOCATED;
import static io.tributary.client.data.images.DicomTag.BLUE;
import static io.tributary.client.data.images.DicomTag.BLUE_DESCRIPTOR;
import static io.tributary.client.data.images.DicomTag.CENTRE;
import static io.tributary.client.data.images.DicomTag.FRAME_TRANSFORMATION;
import static io.tributary.client.data.images.DicomTag.FRAME_VOI;
import static io.tributary.client.data.images.DicomTag.FUNCTION;
import static io.tributary.client.data.images.DicomTag.GREEN;
import static io.tributary.client.data.images.DicomTag.GREEN_DESCRIPTOR;
import static io.tributary.client.data.images.DicomTag.INTERCEPT;
import static io.tributary.client.data.images.DicomTag.MODALITY_LUT;
import static io.tributary.client.data.images.DicomTag.PADDING;
import static io.tributary.client.data.images.DicomTag.PADDING_LIMIT;
import static io.tributary.client.data.images.DicomTag.PER_FRAME_GROUPS;
import static io.tributary.client.data.images.DicomTag.PHOTOMETRIC;
import static io.tributary.client.data.images.DicomTag.PRESENTATION_LUT;
import static io.tributary.client.data.images.DicomTag.PRESENTATION_SHAPE;
import static io.tributary.client.data.images.DicomTag.RED;
import static io.tributary.client.data.images.DicomTag.RED_DESCRIPTOR;
import static io.tributary.client.data.images.DicomTag.SAMPLES;
import static io.tributary.client.data.images.DicomTag.SHARED_GROUPS;
import static io.tributary.client.data.images.DicomTag.SIGNED;
import static io.tributary.client.data.images.DicomTag.SLOPE;
import static io.tributary.client.data.images.DicomTag.STORED;
import static io.tributary.client.data.images.DicomTag.SYNTAX;
import static io.tributary.client.data.images.DicomTag.VOI_LUT;
import static io.tributary.client.data.images.DicomTag.WIDTH;
import static io.tributary.client.data.images.ImageLimits.require;

import java.io.IOException;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.function.DoublePredicate;
import java.util.function.DoubleUnaryOperator;
import java.util.function.IntToDoubleFunction;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Turns the stored values of a DICOM file into what a viewer shows (PS3.3 C.11). No message quotes
 * a value of the file, but for its size and its window.
 *
 * <pre>
 * grey:   stored → modality LUT or rescale → window or VOI LUT → presentation LUT or inversion
 * colour: stored → palette, or YCbCr to RGB
 * </pre>
 */
final class Dicom {
  private interface Step<T> {
    T run() throws IOException;
  }

  /** How the modality's values become levels from 0 to 1, and what a message calls that. */
  private record Contrast(String name, DoubleUnaryOperator level) {}

  private static final int WHITE = 0xffff;

  private final DicomItem data;
  private final @Nullable DicomWindow stated;
  private final DicomFrames frames;
  private final boolean signed;

  private Dicom(DicomItem data, @Nullable DicomWindow stated) throws IOException {
    this.stated = stated;
    this.data = data;
    require(
        data.text(PHOTOMETRIC)
            .matches(
                switch (data.whole(SAMPLES)) {
                  case 1 -> "MONOCHROME[12]|PALETTE COLOR";
                  case 3 ->
                      TransferSyntax.of(data.text(SYNTAX)) == TransferSyntax.JPEG_2000
                          ? "RGB|YBR_(FULL|FULL_422|RCT|ICT)"
                          : "RGB|YBR_FULL(_422)?";
                  default -> "(?!)";
                }),
        "its colours are neither grey, RGB, YBR_FULL nor a palette");
    frames = new DicomFrames(data);
    signed = data.whole(SIGNED) == 1;
  }

  static void read(byte[] file, @Nullable DicomWindow stated, ObjIntConsumer<Pixels> sink)
      throws IOException {
    Dicom dicom = guarded(() -> new Dicom(DicomParser.parse(file), stated));
    for (int i = 0; i < dicom.frames.count; i++) {
      int index = i;
      sink.accept(guarded(() -> dicom.frame(index)), i + 1);
    }
  }

  static Pixels frame(byte[] file, int index, @Nullable DicomWindow stated) throws IOException {
    return guarded(() -> new Dicom(DicomParser.parse(file), stated).frame(index));
  }

  static Optional<PatientId> patient(byte[] file) throws IOException {
    return guarded(() -> PatientId.of(DicomParser.parse(file)));
  }

  private static <T> T guarded(Step<T> step) throws IOException {
    try {
      return step.run();
    } catch (RuntimeException e) {
      throw new IOException("it is cut short or damaged"); // the cause may quote a value
    }
  }

  private Pixels frame(int index) throws IOException {
    DicomFrames.Frame frame = frames.frame(index);
    if (frames.samples == 3) {
      return new Pixels(frames.width, frames.height, 3, data.whole(ALLOCATED) > 8, colour(frame));
    }
    return data.text(PHOTOMETRIC).startsWith("PALETTE")
        ? new Pixels(frames.width, frames.height, 3, true, palette(frame.stored()))
        : grey(frame.stored(), index);
  }

  private IntToDoubleFunction colour(DicomFrames.Frame frame) {
    IntToDoubleFunction stored = frame.stored();
    double white = Math.scalb(1.0, data.whole(STORED)) - 1;
    if (!frame.ycbcr()) {
      return i -> stored.applyAsDouble(i) / white;
    }
    return i -> {
      int pixel = i - i % 3;
      double blue = stored.applyAsDouble(pixel + 1) - (white + 1) / 2;
      double red = stored.applyAsDouble(pixel + 2) - (white + 1) / 2;
      double chroma =
          switch (i % 3) {
            case 0 -> 1.402 * red;
            case 1 -> -0.344136 * blue - 0.714136 * red;
            default -> 1.772 * blue;
          };
      return (stored.applyAsDouble(pixel) + chroma) / white;
    };
  }

  private IntToDoubleFunction palette(IntToDoubleFunction stored) throws IOException {
    require(data.has(RED), "its palette is a segmented lookup table, or missing");
    List<LookupTable> tables =
        List.of(
            new LookupTable(data.bytes(RED_DESCRIPTOR), data.bytes(RED), signed),
            new LookupTable(data.bytes(GREEN_DESCRIPTOR), data.bytes(GREEN), signed),
            new LookupTable(data.bytes(BLUE_DESCRIPTOR), data.bytes(BLUE), signed));
    return i -> tables.get(i % 3).level(stored.applyAsDouble(i / 3));
  }

  private Pixels grey(IntToDoubleFunction stored, int frame) throws IOException {
    DicomItem modality = group(FRAME_TRANSFORMATION, frame);
    double slope = modality.number(SLOPE, 1);
    double intercept = modality.number(INTERCEPT, 0);
    LookupTable table = LookupTable.in(modality, MODALITY_LUT, signed).orElse(null);
    DoubleUnaryOperator real = table == null ? x -> x * slope + intercept : table::entry;
    boolean negative = table == null && (signed || slope < 0 || intercept < 0);
    DoublePredicate padding = padding();
    Supplier<DoubleStream> scan =
        () ->
            IntStream.range(0, frames.width * frames.height)
                .mapToDouble(stored)
                .filter(padding.negate())
                .map(real);
    Contrast contrast = contrast(group(FRAME_VOI, frame), scan, negative);
    DoubleUnaryOperator shown =
        contrast.level().andThen(presentation()).andThen(x -> Math.max(0, Math.min(1, x)));
    return new Pixels(
        frames.width,
        frames.height,
        1,
        true,
        i -> {
          double value = stored.applyAsDouble(i);
          return padding.test(value) ? 0 : shown.applyAsDouble(real.applyAsDouble(value));
        },
        () -> whyBlank(scan, shown, contrast.name()));
  }

  /** The stored values that fill the frame around the scan (PS3.3 C.7.5.1.1.2). */
  private DoublePredicate padding() {
    if (!data.has(PADDING)) {
      return value -> false;
    }
    int one = asStored(PADDING);
    int other = data.has(PADDING_LIMIT) ? asStored(PADDING_LIMIT) : one;
    return value -> value >= Math.min(one, other) && value <= Math.max(one, other);
  }

  /** Such a number has the sign of the pixels, whatever type the file gives it. */
  private int asStored(DicomTag tag) {
    return signed ? (short) data.whole(tag) : data.whole(tag);
  }

  private static Optional<String> whyBlank(
      Supplier<DoubleStream> scan, DoubleUnaryOperator shown, String contrast) {
    OptionalDouble first = scan.get().findFirst();
    if (first.isEmpty()) {
      return Optional.of("it is blank: all its pixels are padding");
    }
    DoubleUnaryOperator level = shown.andThen(x -> Math.rint(x * WHITE));
    double only = level.applyAsDouble(first.getAsDouble());
    if (scan.get().anyMatch(x -> level.applyAsDouble(x) != only)) {
      return Optional.empty();
    }
    return Optional.of(
        scan.get().allMatch(x -> x == first.getAsDouble())
            ? Pixels.ONE_VALUE
            : "it is blank: %s shows all its pixels as %s"
                .formatted(contrast, only == 0 ? "black" : only == WHITE ? "white" : "one grey"));
  }

  /** An enhanced file states a step for each frame, or for all; a classic one at its top. */
  private DicomItem group(DicomTag step, int frame) {
    return data.item(PER_FRAME_GROUPS, frame)
        .flatMap(groups -> groups.item(step, 0))
        .or(() -> data.item(SHARED_GROUPS, 0).flatMap(groups -> groups.item(step, 0)))
        .orElse(data);
  }

  /** The stated window, else the file's first, else its first table, else the scan's range. */
  private Contrast contrast(DicomItem voi, Supplier<DoubleStream> scan, boolean negative)
      throws IOException {
    if (stated != null) {
      return new Contrast("the given window (" + stated + ")", stated::linear);
    }
    double centre = voi.number(CENTRE, 0);
    double width = voi.number(WIDTH, 0);
    if (width > 0) {
      DicomWindow own = new DicomWindow(centre, width);
      return new Contrast(
          "its own window (" + own + ")",
          switch (voi.text(FUNCTION)) {
            case "SIGMOID" -> x -> 1 / (1 + StrictMath.exp(-4 * (x - centre) / width));
            case "LINEAR_EXACT" -> x -> (x - centre) / width + 0.5;
            default -> own::linear;
          });
    }
    Optional<LookupTable> table = LookupTable.in(voi, VOI_LUT, negative);
    if (table.isPresent()) {
      return new Contrast("its VOI lookup table", table.get()::level);
    }
    DoubleSummaryStatistics range = scan.get().summaryStatistics();
    return new Contrast(
        "its presentation lookup table", // only this can flatten the scan's own range
        x -> (x - range.getMin()) / Math.max(Double.MIN_NORMAL, range.getMax() - range.getMin()));
  }

  private DoubleUnaryOperator presentation() throws IOException {
    Optional<LookupTable> table = LookupTable.in(data, PRESENTATION_LUT, false);
    if (table.isPresent()) {
      return table.get()::levelOfShare;
    }
    // An X-ray states both, and means one inversion.
    boolean inverted =
        data.text(PHOTOMETRIC).equals("MONOCHROME1")
            || data.text(PRESENTATION_SHAPE).equals("INVERSE");
    return inverted ? x -> 1 - x : x -> x;
  }
}
