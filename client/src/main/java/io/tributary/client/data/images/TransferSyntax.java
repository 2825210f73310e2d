package io.tributary.client.data.images;

import java.io.IOException;

/** How a DICOM file stores its elements and pixels (PS3.5, annex A). */
enum TransferSyntax {
  LITTLE_ENDIAN,
  BIG_ENDIAN,
  DEFLATED,
  RLE,
  JPEG,
  JPEG_LS,
  JPEG_2000;

  static TransferSyntax of(String uid) throws IOException {
    return switch (uid.replaceFirst("^1\\.2\\.840\\.10008\\.1\\.2", "")) {
      case "", ".1" -> LITTLE_ENDIAN;
      case ".2" -> BIG_ENDIAN;
      case ".1.99" -> DEFLATED;
      case ".5" -> RLE;
      case ".4.50", ".4.51", ".4.55", ".4.57", ".4.70" -> JPEG;
      case ".4.80", ".4.81" -> JPEG_LS;
      case ".4.90", ".4.91", ".4.201", ".4.202", ".4.203" -> JPEG_2000;
      case ".4.92", ".4.93" -> throw new IOException("it is compressed with Part 2 of JPEG 2000");
      case ".4.110", ".4.111", ".4.112" -> throw new IOException("it is compressed with JPEG XL");
      default ->
          throw new IOException(
              uid.matches(".*\\.4\\.10\\d(\\.1)?")
                  ? "it is an MPEG or HEVC video"
                  : "its transfer syntax is private, retired or unknown");
    };
  }
}
