package io.tributary.client.data.images;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.files.ImageFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

class ImagesTest {
  private static List<Pixels> decode(byte[] file) throws IOException {
    List<Pixels> frames = new ArrayList<>();
    Images.decode(file, (pixels, number) -> frames.add(pixels));
    return frames;
  }

  private static String levels(byte[] file, int white) throws IOException {
    return decode(file).stream()
        .flatMap(image ->
            IntStream.range(0, image.width() * image.height() * image.channels())
                .mapToObj(i -> "" + Math.round(image.values().applyAsDouble(i) * white)))
        .collect(Collectors.joining(" "));
  }

  private static byte[] join(byte[]... parts) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    Stream.of(parts).forEach(all::writeBytes);
    return all.toByteArray();
  }

  private static byte[] words(int... values) {
    ByteBuffer bytes = ByteBuffer.allocate(2 * values.length).order(ByteOrder.LITTLE_ENDIAN);
    IntStream.of(values).forEach(value -> bytes.putShort((short) value));
    return bytes.array();
  }

  private static byte[] element(int tag, byte[]... parts) {
    return join(words(tag >> 16, tag, join(parts).length, 0), join(parts));
  }

  private static byte[] text(int tag, String text) {
    return element(tag, text.getBytes(StandardCharsets.US_ASCII));
  }

  private static byte[] sequence(int tag, byte[]... items) {
    return element(
        tag, Stream.of(items).map(item -> element(0xfffee000, item)).toArray(byte[][]::new));
  }

  private static byte[] table(int tag, int first, int... entries) {
    return sequence(
        tag,
        join(
            element(0x00283002, words(entries.length, first, 8)),
            element(0x00283006, words(entries))));
  }

  private static byte[] head(String syntax) {
    String uid = "1.2.840.10008.1.2" + syntax;
    return join(
        new byte[128],
        ("DICM\2\0\20\0UI" + (char) uid.length() + "\0" + uid).getBytes(StandardCharsets.US_ASCII));
  }

  /** Frames of three signed grey pixels. */
  static byte[] dicom(byte[] more, int... pixels) {
    return join(
        head(""),
        text(0x00100010, "Secret"),
        element(0x00280002, words(1)),
        text(0x00280004, "MONOCHROME2 "),
        text(0x00280008, pixels.length / 3 + " "),
        element(0x00280010, words(1)),
        element(0x00280011, words(3)),
        element(0x00280100, words(16)),
        element(0x00280101, words(12)),
        element(0x00280103, words(1)),
        more,
        element(0x7fe00010, words(pixels)));
  }

  private static byte[] enhanced() {
    byte[] window =
        join(text(0x00281050, "50"), text(0x00281051, "100 "), text(0x00281056, "LINEAR_EXACT"));
    return dicom(
        join(
            sequence(0x52009229, sequence(0x00289132, window)),
            sequence(
                0x52009230,
                sequence(0x00289145, text(0x00281053, "2 ")),
                sequence(0x00289145, text(0x00281052, "30")))),
        1,
        2,
        3,
        4,
        5,
        6);
  }

  @Test
  void shouldTakeEachFramesOwnRescaleAndTheSharedWindow() throws IOException {
    assertThat(levels(enhanced(), 100)).isEqualTo("2 4 6 34 35 36");
  }

  @Test
  void shouldChainModalityVoiAndPresentationTables() throws IOException {
    byte[] tables = join(table(0x00283000, -1, 12, 10, 11), table(0x00283010, 10, 0, 130, 255));
    assertThat(levels(dicom(tables, -9, 0, 9), 255)).isEqualTo("255 0 130");
    assertThat(levels(dicom(join(tables, table(0x20500010, 0, 7, 8, 9)), -9, 0, 9), 255))
        .isEqualTo("9 7 8");
  }

  @Test
  void shouldInvertOnce() throws IOException {
    byte[] inverse = text(0x20500020, "INVERSE ");
    assertThat(levels(dicom(inverse, 0, 1, 4), 4)).isEqualTo("4 3 0");
    assertThat(levels(dicom(join(text(0x00280004, "MONOCHROME1 "), inverse), 0, 1, 4), 4))
        .isEqualTo("4 3 0");
  }

  @Test
  void shouldFindStoredBitsBelowTheHighBit() throws IOException {
    assertThat(levels(dicom(element(0x00280102, words(15)), 0, 0x1000, 0x4000), 4))
        .isEqualTo("0 1 4");
  }

  @Test
  void shouldPutAStatedWindowInPlaceOfTheFilesOwnAfterTheRescale() throws IOException {
    Pixels second = Images.frame(enhanced(), 2, new DicomWindow(35.5, 5));
    assertThat(IntStream.range(0, 3).mapToDouble(second.values())).containsExactly(0.25, 0.5, 0.75);
  }

  @Test
  void shouldLeavePaddingOutOfTheRangeAndShowItBlack() throws IOException {
    byte[] padding = element(0x00280120, words(-2000));
    assertThat(levels(dicom(padding, -2000, 10, 14), 4)).isEqualTo("0 0 4");
    assertThat(levels(dicom(join(padding, text(0x00280004, "MONOCHROME1 ")), -2000, 10, 14), 4))
        .isEqualTo("0 4 0");
    byte[] unsigned = join(element(0x00280101, words(16)), element(0x00280103, words(0)));
    byte[] range = join(element(0x00280120, words(65_535)), element(0x00280121, words(60_000)));
    assertThat(levels(dicom(join(unsigned, range), 60_001, 10, 14, 59_999, 60_000, 0), 4))
        .isEqualTo("0 0 4 4 0 0");
    byte[] window = join(text(0x00281050, "10"), text(0x00281051, "2 "), text(0x00281052, "10"));
    assertThat(levels(dicom(join(element(0x00280120, words(7)), window), 7, 17, -3), 1))
        .isEqualTo("0 1 0");
  }

  @Test
  void shouldSayWhyAnImageIsBlank() throws IOException {
    byte[] window = join(text(0x00281050, "40"), text(0x00281051, "80"));
    byte[] padding = element(0x00280120, words(-9));
    assertThat(decode(dicom(join(padding, window), -9, 500, 600, 7, 7, 7, -9, -9, -9, 1, 2, 500)))
        .extracting(frame -> frame.whyBlank().orElse(""))
        .containsExactly(
            "it is blank: its own window (centre 40, width 80) shows all its pixels as white",
            "it is blank: all its pixels have one value",
            "it is blank: all its pixels are padding",
            "");
    assertThat(Images.frame(enhanced(), 1, new DicomWindow(600, 100)).whyBlank())
        .contains(
            "it is blank: the given window (centre 600, width 100) shows all its pixels as black");
    assertThat(new Pixels(2, 2, 3, false, i -> i % 3 / 2.0).whyBlank()).isPresent();
    assertThat(new Pixels(2, 2, 3, false, i -> i == 11 ? 1 : 0).whyBlank()).isEmpty();
  }

  private static Optional<PatientId> patient(String id, String issuer) throws IOException {
    return Images.patient(
        dicom(
            join(
                element(0x00100020, id.getBytes(StandardCharsets.UTF_8)), text(0x00100021, issuer)),
            1,
            2,
            3));
  }

  @Test
  void shouldTellPatientsApartWithoutKeepingTheirIds() throws IOException {
    assertThat(patient("X17 ", "")).isPresent().isEqualTo(patient(" X17\0\0", "  "));
    assertThat(List.of(patient("X17", "A"), patient("X17", "B"), patient("X1", "7A")))
        .doesNotHaveDuplicates();
    assertThat(patient("é1", "")).isNotEqualTo(patient("è1", ""));
    assertThat(patient("X17", "") + patient("X17", "").orElseThrow().key()).doesNotContain("X17");
    assertThat(patient("  ", "A")).isEmpty();
    assertThat(Images.patient(dicom(sequence(0x00101002, text(0x00100020, "X2")), 1, 2, 3)))
        .isEmpty();
  }

  @Test
  void shouldAllowSpareBytesButNeitherMissingPixelsNorUnstatedOnes() throws IOException {
    byte[] twoRows = join(text(0x00280008, "1 "), element(0x00280010, words(2)));
    assertThat(levels(dicom(twoRows, 0, 1, 2, 3, 4, 5, 99), 5)).isEqualTo("0 1 2 3 4 5");
    assertThat(levels(dicom(twoRows, Arrays.copyOf(new int[] {0, 1, 2, 3, 4, 5}, 99)), 5))
        .isEqualTo("0 1 2 3 4 5");
    assertThatThrownBy(() -> decode(dicom(twoRows, 0, 1, 2, 3, 4)))
        .hasMessageContaining("do not fill");
    assertThatThrownBy(() -> decode(dicom(twoRows, IntStream.range(0, 12).toArray())))
        .hasMessageContaining("more pixels than");
  }

  private static byte[] encapsulated(String syntax, byte[] frame) {
    return join(
        head(syntax),
        element(0x00280002, words(1)),
        text(0x00280004, "MONOCHROME2 "),
        element(0x00280010, words(24)),
        element(0x00280011, words(24)),
        element(0x00280100, words(8)),
        element(0x00280101, words(8)),
        words(0x7fe0, 0x0010, -1, -1),
        element(0xfffee000),
        element(0xfffee000, frame),
        element(0xfffee0dd));
  }

  @Test
  void shouldReadAPaddedJpegInsideDicomButNoCutOne() throws IOException {
    byte[] jpeg = CodecTest.jpeg(new Random(1));
    assertThat(levels(encapsulated(".4.50", CodecTest.withEnd(jpeg, 0, new byte[40])), 255))
        .isEqualTo(levels(encapsulated(".4.50", jpeg), 255));
    assertThatThrownBy(
            () -> decode(encapsulated(".4.50", CodecTest.withEnd(jpeg, 100, new byte[900]))))
        .isInstanceOf(IOException.class);
  }

  @Property(seed = "58", tries = 300)
  void shouldRefuseAChangedCodestreamOfAnotherSize(@ForAll long seed) throws IOException {
    Random random = new Random(seed);
    boolean jpegLs = random.nextBoolean();
    TransferSyntax syntax = jpegLs ? TransferSyntax.JPEG_LS : TransferSyntax.JPEG_2000;
    byte[] stream =
        HexFormat.of()
            .parseHex(
                jpegLs
                    ? "ffd8fff7000b080005000701011100ffda0008010100000000abffd9"
                    : "ff4fff51002900000000000700000005" + "00".repeat(24) + "0001070101ffd9");
    assertThat(Codestream.of(syntax, stream))
        .extracting(part -> List.of(part.width(), part.height(), part.precision()))
        .containsExactly(List.of(7, 5, 8));
    stream[random.nextInt(stream.length)] = (byte) random.nextInt();
    // The frame's size does not fit the file's, so no program is needed.
    assertThatThrownBy(() -> decode(encapsulated(jpegLs ? ".4.80" : ".4.90", stream)))
        .isInstanceOf(IOException.class)
        .hasNoCause();
  }

  @Test
  void shouldRefuseByNameWhatItCannotDecode() {
    assertThatThrownBy(() -> decode(join(head(".4.92"), words(8))))
        .hasMessageContaining("Part 2 of JPEG 2000");
    assertThatThrownBy(() -> decode(join(head(".4.110"), words(8))))
        .hasMessageContaining("JPEG XL");
    assertThatThrownBy(() -> decode(words(0x4947, 0x3846))).hasMessageContaining("but GIF");
  }

  @Test
  void shouldRefuseHugeAndDeepFilesBeforeDecoding() {
    byte[] huge =
        dicom(
            join(element(0x00280010, words(60_000)), element(0x00280011, words(60_000))), 1, 2, 3);
    assertThatThrownBy(() -> decode(huge)).hasMessageContaining("60000 x 60000");
    byte[] deep = join(Collections.nCopies(999, words(9, 9, -1, -1)).toArray(byte[][]::new));
    assertThatThrownBy(() -> decode(dicom(deep, 1, 2, 3))).hasMessageContaining("64 levels");
  }

  @Property(seed = "57")
  void shouldReadOrRefuseAChangedFileWithoutQuotingIt(@ForAll long seed) {
    Random random = new Random(seed);
    byte[] file = enhanced();
    file[128 + random.nextInt(file.length - 128)] = (byte) random.nextInt();
    try {
      assertThat(levels(file, 1)).isNotEmpty();
    } catch (IOException e) {
      assertThat(e).hasNoCause().hasMessageNotContaining("Secret");
    }
  }

  @Test
  void shouldLeaveOutSidecarsButNoImageOfAnotherFormat() {
    Path top = Path.of("scans");
    List<Path> files =
        Stream.of("a/1.png", "a/IM1", "a/2.tif", "a/1.xmp", "DICOMDIR", "README.txt")
            .map(top::resolve)
            .toList();
    assertThat(ImageFiles.among(files)).isEqualTo(files.subList(0, 3));
  }
}
