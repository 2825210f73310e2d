package io.tributary.client.data.images;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells the images in a directory from what viewers and people leave beside them. */
public final class ImageFiles {
  private static final Logger LOG = LoggerFactory.getLogger(ImageFiles.class);
  private static final Pattern IMAGE =
      Pattern.compile("(?is).*\\.(png|jpe?g|jfif|tiff?|bmp|webp|dcm|dicom)");
  private static final Pattern VOLUME = Pattern.compile("(?is).*\\.nii(\\.gz)?");
  private static final Pattern SIDECAR =
      Pattern.compile("(?is)dicomdir|picasa\\.ini|.*(\\.(xmp|aae)|zone\\.identifier|encryptable)");
  private static final Pattern DOCUMENT =
      Pattern.compile(
          "(?is)readme|licen[cs]e|.*\\.(txt|md|csv|tsv|json|xml|ya?ml|html?|xlsx?|docx?|pdf|log|ini|inf|lnk|url)");

  private ImageFiles() {}

  /** A volume counts, so that it is refused as one and not read as a text. */
  public static boolean isNamedAsImage(String name) {
    return IMAGE.matcher(name).matches() || isNamedAsVolume(name);
  }

  public static boolean isNamedAsVolume(String name) {
    return VOLUME.matcher(name).matches();
  }

  /** Whether it is named as an image is, or is DICOM, whose files often have no ending. */
  public static boolean isImage(Path file) {
    if (isNamedAsImage(file.toString())) {
      return true;
    }
    try (InputStream in = Files.newInputStream(file)) {
      return DicomParser.hasPreamble(in.readNBytes(DicomParser.HEAD_BYTES));
    } catch (IOException e) {
      return false; // whoever reads it says why
    }
  }

  /**
   * The files without sidecars and, with a warning, without documents. Images of other formats
   * stay, to be refused.
   */
  public static List<Path> among(List<Path> files) {
    Map<Boolean, List<Path>> byDocument =
        files.stream()
            .filter(file -> !SIDECAR.matcher(file.getFileName().toString()).matches())
            .collect(
                Collectors.partitioningBy(
                    file -> DOCUMENT.matcher(file.getFileName().toString()).matches()));
    List<Path> documents = byDocument.get(true);
    List<Path> images = byDocument.get(false);
    if (images.isEmpty()) {
      return documents; // to be refused by name
    }
    if (!documents.isEmpty()) {
      LOG.warn(
          "files that are no images are left out: {}, such as {}",
          documents.size(),
          documents.get(0));
    }
    return images;
  }
}
