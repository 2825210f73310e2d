package io.tributary.client.data;

import io.tributary.client.data.images.ImageFiles;
import io.tributary.client.data.images.Images;
import io.tributary.client.data.internal.files.DataErrors;
import io.tributary.client.data.internal.files.FileFormats;
import io.tributary.client.data.internal.files.FileListing;
import io.tributary.client.data.internal.files.SourceKeys;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.ImageSize;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads PNG, JPEG and DICOM in folders by label, and IDX files. */
public final class Pictures {
  private static final Logger LOG = LoggerFactory.getLogger(Pictures.class);
  private static final int FILES_LOOKED_AT = 16;
  private static final int MAX_BROKEN_NAMED = 10;
  private static final String IDX = "images([-.])idx3(-ubyte(\\.gz)?)$";

  /** Takes one picture; its label is empty if it has none, its place in the file counts from 1. */
  @FunctionalInterface
  public interface Sink {
    /** May leave by exception. */
    void picture(Path file, int place, String label, Picture picture);
  }

  private Pictures() {}

  /** Whether one of the first files is an image. */
  static boolean areAt(Path path) {
    try (Stream<Path> files = Files.walk(path)) {
      return files
          .filter(
              file -> Files.isRegularFile(file) && !("/" + path.relativize(file)).contains("/."))
          .limit(FILES_LOOKED_AT)
          .anyMatch(file -> file.toString().matches("(?is).*" + IDX) || ImageFiles.isImage(file));
    } catch (IOException | UncheckedIOException e) {
      return false; // whoever reads it says why
    }
  }

  /**
   * Reads all, in the order of their names.
   *
   * @throws UserErrorException naming the first files that cannot be read, and the remedy
   */
  public static void read(DataSource source, DataLimits limits, Sink sink) {
    List<String> broken = new ArrayList<>();
    List<Path> multiFrame = new ArrayList<>();
    for (Path file : ImageFiles.among(FileListing.at(SourceKeys.location(source), limits))) {
      String name = file.getFileName().toString();
      try {
        if (name.matches(".*" + IDX)) {
          idx(
              file,
              file.resolveSibling(name.replaceFirst(IDX, "labels$1idx1$2")),
              source.resize(),
              sink);
        } else if (!name.matches(".*labels[-.]idx1-ubyte(\\.gz)?")) {
          String label =
              Objects.toString(FileListing.folder(SourceKeys.location(source), file), "");
          Images.read(
              file,
              (pixels, frame) -> {
                if (frame == 2) {
                  multiFrame.add(file);
                }
                sink.picture(file, frame, label, Picture.of(pixels, source.resize()));
              });
        }
      } catch (UserErrorException | UncheckedIOException e) {
        throw e;
      } catch (IOException | RuntimeException e) { // decoders throw all kinds on hostile bytes
        broken.add(
            "%s cannot be read as an image (%s): convert it, or take it out"
                .formatted(file, e instanceof EOFException ? "it is cut short" : OneLine.of(e)));
        if (broken.size() == MAX_BROKEN_NAMED) {
          broken.add("the files after it were not looked at");
          break;
        }
      }
    }
    if (!broken.isEmpty()) {
      throw DataErrors.failed(String.join("\n  ", broken), null);
    }
    if (!multiFrame.isEmpty()) {
      LOG.warn(
          "DICOM files with several frames: {}, such as {}. Each frame is a record of its own, also for the validation split and for DP-SGD",
          multiFrame.size(),
          multiFrame.get(0));
    }
  }

  private static void idx(Path file, Path labelFile, ImageSize resize, Sink sink)
      throws IOException {
    try (DataInputStream in = open(file);
        DataInputStream labels = Files.isRegularFile(labelFile) ? open(labelFile) : null) {
      int count = in.readInt() == 0x803 ? in.readInt() : -1;
      if (count < 0
          || (labels != null && (labels.readInt() != 0x801 || labels.readInt() != count))) {
        throw new IOException(
            "it is no IDX file of bytes, or "
                + labelFile.getFileName()
                + " has not one label for each image");
      }
      int height = in.readInt();
      ImageSize size = new ImageSize(in.readInt(), height, 1);
      for (int i = 0; i < count; i++) {
        byte[] bytes = new byte[size.values()];
        in.readFully(bytes);
        sink.picture(
            file,
            i + 1,
            labels == null ? "" : Integer.toString(labels.readUnsignedByte()),
            new Picture(size, bytes).resized(resize));
      }
      if (in.read() >= 0
          || (labels != null && labels.read() >= 0)) { // at its end, gzip checks its sum
        throw new IOException("it goes on after its last image");
      }
    }
  }

  private static DataInputStream open(Path file) throws IOException {
    InputStream in = new BufferedInputStream(Files.newInputStream(file));
    try {
      return new DataInputStream(
          FileFormats.ending(file).equals("gz")
              ? new BufferedInputStream(new GZIPInputStream(in, 1 << 16), 1 << 16)
              : in);
    } catch (IOException e) {
      in.close();
      throw e;
    }
  }
}
