package io.tributary.client.data.images;

import java.math.BigDecimal;

/**
 * The range of a scan's values that is shown from black to white, in the modality's units, such as
 * Hounsfield units.
 */
public record DicomWindow(double centre, double width) {
  /** Refuses a window without a width. */
  public DicomWindow {
    if (!Double.isFinite(centre) || !Double.isFinite(width) || width <= 0) {
      throw new IllegalArgumentException(
          "a window needs a finite centre and a width above 0, but has %s and %s"
              .formatted(centre, width));
    }
  }

  /** DICOM's function LINEAR (PS3.3 C.11.2.1.2), before it is cut to the range from 0 to 1. */
  double linear(double value) {
    return (value - centre + width / 2) / Math.max(Double.MIN_NORMAL, width - 1);
  }

  @Override
  public String toString() {
    return "centre " + plain(centre) + ", width " + plain(width);
  }

  private static String plain(double number) {
    return BigDecimal.valueOf(number).stripTrailingZeros().toPlainString();
  }
}
