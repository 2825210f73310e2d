package io.tributary.training.pretrained.formats;

import io.tributary.training.pretrained.formats.TorchObjects.Storage;
import io.tributary.training.pretrained.formats.TorchObjects.Tensor;
import io.tributary.training.pretrained.formats.ZipDirectory.Range;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * The tensors in a file of {@code torch.save}, and where their storages lie. It has two formats:
 *
 * <ul>
 *   <li>Since PyTorch 1.6, a zip file with {@code FOLDER/data.pkl} and {@code FOLDER/data/KEY}.
 *   <li>Before, five pickles: a magic number, a version, facts of the machine, the tensors, and the
 *       storages' keys. Then each storage follows, as its size in eight bytes and its numbers.
 * </ul>
 */
@NullMarked
final class TorchContents {
  private static final BigInteger LEGACY_MAGIC = new BigInteger("1950a86a20f9469cfc6c", 16);
  private static final Long LEGACY_VERSION = 1001L;
  private static final String LFS_POINTER = "version https://git-lfs";

  private final Path path;
  private final FileChannel channel;
  private final ByteSource file;
  private final long length;
  private final TorchObjects objects;
  private final Map<String, Long> starts = new HashMap<>();
  private final Map<String, Tensor> tensors;

  TorchContents(Path path, FileChannel channel) throws IOException {
    this.path = path;
    this.channel = channel;
    this.file = ByteSource.of(channel);
    this.length = channel.size();
    this.objects = new TorchObjects(path);
    expect(length >= LFS_POINTER.length(), "has " + length + " bytes, too few for a PyTorch file");
    ByteBuffer first = file.read(0, LFS_POINTER.length());
    if (text(first).equals(LFS_POINTER)) {
      throw Malformed.unsupported(
          path, "it is only a pointer of Git LFS: run `git lfs pull` in its directory");
    }
    boolean zipped = first.getInt(0) == ZipDirectory.LOCAL_HEADER;
    expect(
        zipped || (first.get(0) == (byte) 0x80 && first.get(1) >= 2 && first.get(1) <= 5),
        "is neither a zip file nor a pickle, as torch.save writes them");
    this.tensors = zipped ? zipped() : legacy();
  }

  /** By name, in the order of the file. */
  Map<String, Tensor> tensors() {
    return tensors;
  }

  /** The first byte of a storage's numbers. */
  long start(Storage storage) {
    return Objects.requireNonNull(starts.get(storage.key()));
  }

  private Map<String, Tensor> zipped() throws IOException {
    ZipDirectory zip = new ZipDirectory(path, file, length);
    String first = zip.names().stream().findFirst().orElse("");
    String folder = first.substring(0, first.indexOf('/') + 1);
    if (zip.names().contains(folder + "byteorder")) {
      Range order = zip.content(folder + "byteorder");
      if (!text(file.read(order.start(), (int) Math.min(8, order.bytes()))).equals("little")) {
        throw objects.refused("does not store its numbers little-endian");
      }
    }
    Map<String, Tensor> found = objects.stateDict(pickle(zip.content(folder + "data.pkl")).next());
    for (Storage storage : objects.storages().values()) {
      Range content = zip.content(folder + "data/" + storage.key());
      expect(
          content.bytes() == storage.bytes(),
          "a storage has " + content.bytes() + " bytes but needs " + storage.bytes());
      starts.put(storage.key(), content.start());
    }
    return found;
  }

  private Map<String, Tensor> legacy() throws IOException {
    Pickle pickles = pickle(new Range(0, length));
    if (!LEGACY_MAGIC.equals(pickles.next()) || !LEGACY_VERSION.equals(pickles.next())) {
      throw objects.refused("is a pickle that torch.save has not written");
    }
    pickles.next(); // The numbers are little-endian, whatever this says of the machine.
    Map<String, Tensor> found = objects.stateDict(pickles.next());
    List<Object> keys = pickles.next() instanceof Pickle.Sequence list ? list.items : List.of();
    long at = pickles.position();
    for (Object key : keys) {
      Storage storage = key instanceof String name ? objects.storages().get(name) : null;
      if (storage == null || starts.put(storage.key(), at + Long.BYTES) != null) {
        throw Malformed.file(path, "it lists a storage twice, or one that no tensor has");
      }
      expect(storage.bytes() <= length - at - Long.BYTES, "it is cut off after byte " + length);
      expect(
          file.read(at, Long.BYTES).getLong() == storage.size(),
          "the storage at byte " + at + " does not have its " + storage.size() + " numbers");
      at += Long.BYTES + storage.bytes();
    }
    expect(starts.size() == objects.storages().size(), "the storage of a tensor is missing");
    return found;
  }

  private Pickle pickle(Range range) throws IOException {
    return new Pickle(
        path,
        new BufferedInputStream(Channels.newInputStream(channel.position(range.start()))),
        range.bytes(),
        objects);
  }

  private static String text(ByteBuffer bytes) {
    return StandardCharsets.ISO_8859_1.decode(bytes.duplicate()).toString();
  }

  private void expect(boolean holds, String otherwise) {
    if (!holds) {
      throw Malformed.file(path, otherwise);
    }
  }
}
