package io.tributary.client.data.images;

import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The only DICOM elements that are kept: those that describe pixels, and the patient's ID. */
enum DicomTag {
  SYNTAX(0x00020010),
  PATIENT(0x00100020),
  PATIENT_ISSUER(0x00100021),
  SAMPLES(0x00280002),
  PHOTOMETRIC(0x00280004),
  PLANAR(0x00280006),
  FRAMES(0x00280008),
  ROWS(0x00280010),
  COLUMNS(0x00280011),
  ALLOCATED(0x00280100),
  STORED(0x00280101),
  HIGH_BIT(0x00280102),
  SIGNED(0x00280103),
  PADDING(0x00280120),
  PADDING_LIMIT(0x00280121),
  CENTRE(0x00281050),
  WIDTH(0x00281051),
  INTERCEPT(0x00281052),
  SLOPE(0x00281053),
  FUNCTION(0x00281056),
  RED_DESCRIPTOR(0x00281101),
  GREEN_DESCRIPTOR(0x00281102),
  BLUE_DESCRIPTOR(0x00281103),
  RED(0x00281201),
  GREEN(0x00281202),
  BLUE(0x00281203),
  MODALITY_LUT(0x00283000),
  LUT_DESCRIPTOR(0x00283002),
  LUT_DATA(0x00283006),
  VOI_LUT(0x00283010),
  FRAME_VOI(0x00289132),
  FRAME_TRANSFORMATION(0x00289145),
  PRESENTATION_LUT(0x20500010),
  PRESENTATION_SHAPE(0x20500020),
  SHARED_GROUPS(0x52009229),
  PER_FRAME_GROUPS(0x52009230),
  PIXELS(0x7fe00010);

  private static final Map<Integer, DicomTag> BY_NUMBER =
      Stream.of(values()).collect(Collectors.toMap(tag -> tag.number, tag -> tag));

  private final int number;

  DicomTag(int number) {
    this.number = number;
  }

  /** Null for every other element. */
  static DicomTag of(int number) {
    return BY_NUMBER.get(number);
  }

  boolean isSequence() {
    return switch (this) {
      case MODALITY_LUT,
          VOI_LUT,
          FRAME_VOI,
          FRAME_TRANSFORMATION,
          PRESENTATION_LUT,
          SHARED_GROUPS,
          PER_FRAME_GROUPS ->
          true;
      default -> false;
    };
  }
}
