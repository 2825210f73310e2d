package io.tributary.client.data.images;

import io.tributary.client.data.files.FileFormats;
import io.tributary.client.data.files.ImageFiles;
import io.tributary.common.model.ImageSize;
import io.tributary.common.runtime.JavaOptions;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.NullMarked;

/** MNIST's format: many small images in one file, and their labels in another beside it. */
@NullMarked
final class IdxFiles {
  private static final Pattern OF_LABELS = Pattern.compile("(?s).*labels[-.]idx1-ubyte(\\.gz)?");

  private IdxFiles() {}

  static boolean holdsLabels(Path file) {
    return OF_LABELS.matcher(file.toString()).matches();
  }

  /** One image of a file, at its own size. Its place counts from 1, and its label may be empty. */
  public record Entry(int place, String label, Picture picture) {}

  /** Gives the images in the order of the file. */
  public static void read(Path file, Consumer<Entry> sink) throws IOException {
    Path labelFile =
        file.resolveSibling(
            file.getFileName().toString().replaceFirst(ImageFiles.IDX_ENDING, "labels$1idx1$2"));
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
      if ((long) count * size.values() > Runtime.getRuntime().maxMemory() / 4) {
        throw new IOException(
            "its pixels take more than a quarter of the heap: raise " + JavaOptions.heap());
      }
      for (int i = 0; i < count; i++) {
        byte[] bytes = new byte[size.values()];
        in.readFully(bytes);
        sink.accept(
            new Entry(
                i + 1,
                labels == null ? "" : Integer.toString(labels.readUnsignedByte()),
                new Picture(size, bytes)));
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
