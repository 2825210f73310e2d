package io.tributary.client.data.images;

import io.tributary.common.model.ImageSize;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The images of a simulation in one file, for the machines of its cluster. Only the same build
 * reads it, and never from elsewhere.
 */
@NullMarked
final class ImageArchive {
  private ImageArchive() {}

  /** Writes lists of images with the content of their files. */
  public static void write(List<List<StoredImage>> parts, Path archive) throws IOException {
    try (DataOutputStream out =
        new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(archive)))) {
      Set<Long> written = new HashSet<>();
      out.writeInt(parts.size());
      for (List<StoredImage> part : parts) {
        out.writeInt(part.size());
        for (StoredImage image : part) {
          out.writeInt(image.frame());
          out.writeUTF(image.label());
          out.writeLong(image.person());
          out.writeLong(image.patientId());
          out.writeInt(image.width());
          out.writeInt(image.height());
          out.writeLong(image.content());
          out.writeBoolean(image.held() != null);
          byte[] bytes =
              image.held() != null
                  ? image.held().bytes()
                  : written.add(image.content()) ? Images.bytes(image.file()) : new byte[0];
          out.writeInt(bytes.length);
          out.write(bytes);
        }
      }
    }
  }

  /** Unpacks the files into a directory, each under its digest. */
  public static List<List<StoredImage>> read(Path archive, Path directory) throws IOException {
    List<List<StoredImage>> parts = new ArrayList<>();
    try (DataInputStream in =
        new DataInputStream(new BufferedInputStream(Files.newInputStream(archive)))) {
      for (int left = in.readInt(); left > 0; left--) {
        List<StoredImage> part = new ArrayList<>();
        for (int count = in.readInt(); count > 0; count--) {
          part.add(next(in, directory));
        }
        parts.add(part);
      }
    }
    return parts;
  }

  private static StoredImage next(DataInputStream in, Path directory) throws IOException {
    int frame = in.readInt();
    String label = in.readUTF().intern();
    long person = in.readLong();
    long patientId = in.readLong();
    int width = in.readInt();
    int height = in.readInt();
    long content = in.readLong();
    boolean held = in.readBoolean();
    byte[] bytes = in.readNBytes(in.readInt());
    Path file = directory.resolve(Long.toHexString(content));
    if (!held && bytes.length > 0) {
      Files.write(file, bytes);
    }
    return new StoredImage(
        file,
        frame,
        label,
        label,
        person,
        patientId,
        null,
        null,
        width,
        height,
        content,
        0,
        held ? new Picture(new ImageSize(width, height, 1), bytes) : null);
  }
}
