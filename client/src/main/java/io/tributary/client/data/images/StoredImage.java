package io.tributary.client.data.images;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.VisionRules;
import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One image that has been found readable. Its pixels stay in its file.
 *
 * @param frame its place in the file, from 1
 * @param ownLabel in the site's words; empty if it has none
 * @param label the same in the job's words
 * @param person as {@code Records} names one; 0 for none
 * @param patientId a digest of DICOM's Patient ID; 0 for none
 * @param blank why it shows nothing through its file's own window; else null
 * @param content a digest of the file, or of the held pixels
 * @param stamp a digest of the file's size and times when it was read
 * @param held the pixels of an image of an IDX file, which cannot be read alone; else null
 */
@NullMarked
public record StoredImage(
    Path file,
    int frame,
    String ownLabel,
    String label,
    long person,
    long patientId,
    @Nullable String blank,
    @Nullable String site,
    int width,
    int height,
    long content,
    long stamp,
    @Nullable Picture held) {
  /** The last file of several frames, which would otherwise be read and hashed for each of them. */
  private static final AtomicReference<SoftReference<Map.Entry<Long, byte[]>>> LAST_SERIES =
      new AtomicReference<>(new SoftReference<>(null));

  /** The cause of an error that names a site's file, and so must stay at the site. */
  public static final class Unreadable extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Unreadable(Exception cause) {
      super(cause);
    }
  }

  static long digest(byte[] bytes) {
    return ByteBuffer.wrap(Sha256.begin().digest(bytes)).getLong();
  }

  /** Whether its file says whose it is: by an ID, or by holding it as a further frame. */
  boolean tellsPatient() {
    return patientId != 0 || (held == null && frame > 1);
  }

  /** Equal for the same frame of equal files. */
  public long identity() {
    return held != null ? content : content + frame;
  }

  /**
   * Decodes it.
   *
   * @param asStored whether its colour profile is left aside
   * @param window null for the file's own
   * @throws UserErrorException naming the file, if it is no longer what it was
   */
  public Pixels pixels(boolean asStored, VisionRules.@Nullable Window window) {
    if (held != null) {
      byte[] bytes = held.bytes();
      return new Pixels(width, height, 1, false, at -> (bytes[at] & 0xff) / 255.0);
    }
    try {
      byte[] bytes = checkedBytes();
      if (asStored) {
        Images.dropColourProfile(bytes);
      }
      return Images.frame(bytes, frame, forDecoder(window));
    } catch (IOException | RuntimeException e) {
      throw UserErrorException.failed(ImageCheck.fault(file, e), new Unreadable(e));
    }
  }

  public static @Nullable DicomWindow forDecoder(VisionRules.@Nullable Window window) {
    return window == null ? null : new DicomWindow(window.centre(), window.width());
  }

  /** Names its file, and its frame if that is not the first. */
  public String name() {
    return frame == 1 ? file.toString() : file + " (image " + frame + ")";
  }

  private byte[] checkedBytes() throws IOException {
    Map.Entry<Long, byte[]> last = Objects.requireNonNull(LAST_SERIES.get()).get();
    if (frame > 1 && last != null && last.getKey() == content) {
      return last.getValue();
    }
    byte[] bytes = Images.bytes(file);
    if (digest(bytes) != content) {
      throw new IOException("it has changed since it was listed");
    }
    if (frame > 1) {
      LAST_SERIES.set(new SoftReference<>(Map.entry(content, bytes)));
    }
    return bytes;
  }
}
