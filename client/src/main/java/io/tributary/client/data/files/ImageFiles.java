package io.tributary.client.data.files;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells the images in a directory from what viewers and people leave beside them. */
public final class ImageFiles {
  public static final int DICOM_HEAD_BYTES = 132;
  public static final String IDX_ENDING = "images([-.])idx3(-ubyte(\\.gz)?)$";
  private static final int FILES_LOOKED_AT = 16;
  private static final Logger LOG = LoggerFactory.getLogger(ImageFiles.class);
  private static final Pattern IMAGE =
      Pattern.compile("(?is).*\\.(png|jpe?g|jfif|tiff?|bmp|webp|dcm|dicom)");
  private static final Pattern IDX = Pattern.compile("(?s).*" + IDX_ENDING);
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
      return hasDicomPreamble(in.readNBytes(DICOM_HEAD_BYTES));
    } catch (IOException e) {
      return false; // whoever reads it says why
    }
  }

  /** Whether one of the first files is an image. */
  public static boolean areAt(Path path) {
    try (Stream<Path> files = Files.walk(path)) {
      return files
          .filter(
              file -> Files.isRegularFile(file) && !("/" + path.relativize(file)).contains("/."))
          .limit(FILES_LOOKED_AT)
          .anyMatch(file -> isIdx(file) || isImage(file));
    } catch (IOException | UncheckedIOException e) {
      return false; // whoever reads it says why
    }
  }

  /** Whether it is named as a file of many images in MNIST's format. */
  public static boolean isIdx(Path file) {
    return IDX.matcher(file.toString()).matches();
  }

  public static boolean hasDicomPreamble(byte[] file) {
    return file.length >= DICOM_HEAD_BYTES
        && new String(file, DICOM_HEAD_BYTES - 4, 4, StandardCharsets.US_ASCII).equals("DICM");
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
