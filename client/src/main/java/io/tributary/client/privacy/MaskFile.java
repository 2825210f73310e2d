package io.tributary.client.privacy;

import io.tributary.common.masks.MaskKey;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.wire.Digest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.slf4j.LoggerFactory;

/**
 * A site's key of one masked run, and its record of the sets that it has seen as a member. They are
 * one file, because a key without its record would answer for any set.
 *
 * <pre>
 * file  = "tributary masks v1" 0A ‖ private key ‖ entries; the first holds the committee
 * entry = round ‖ committee digest ‖ set digest ‖ digest of the set's updates ‖ checksum
 * </pre>
 *
 * <p>After any {@link IOException} the caller opens the file anew.
 */
final class MaskFile {
  private static final byte[] MAGIC = "tributary masks v1\n".getBytes(StandardCharsets.US_ASCII);
  private static final int SECTOR_BYTES = 512;
  private static final int HEAD_BYTES = MAGIC.length + MaskKey.BYTES;
  private static final int CHECKED_BYTES = Integer.BYTES + 3 * Digest.BYTES;
  private static final int ENTRY_BYTES = CHECKED_BYTES + Integer.BYTES;

  record Entry(int round, Digest committee, Digest set, Digest updates) {
    private ByteBuffer bytes() {
      ByteBuffer bytes =
          ByteBuffer.allocate(ENTRY_BYTES)
              .putInt(round)
              .put(committee.bytes())
              .put(set.bytes())
              .put(updates.bytes());
      return bytes
          .put(Digest.sha256(bytes.slice(0, CHECKED_BYTES)).bytes(), 0, Integer.BYTES)
          .flip();
    }
  }

  final Path path;
  final MaskKey key;
  private long end;
  private Optional<Entry> last = Optional.empty();

  static void create(Path path, RandomGenerator secrets) throws IOException {
    byte[] secret = new byte[MaskKey.BYTES];
    secrets.nextBytes(secret);
    try {
      DurableFiles.writeOwnerOnly(
          path,
          out -> {
            out.write(MAGIC);
            out.write(secret);
          });
    } finally {
      Arrays.fill(secret, (byte) 0);
    }
  }

  /**
   * Reads the file, cuts half an entry off, and forces what counts: a killed process may have only
   * written it.
   */
  MaskFile(Path path) throws IOException {
    this.path = path;
    FileTime heard = Files.getLastModifiedTime(path);
    try (FileChannel file =
        FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      if (file.size() < HEAD_BYTES || !Arrays.equals(read(file, 0, MAGIC.length).array(), MAGIC)) {
        throw damaged();
      }
      end = file.size() - (file.size() - HEAD_BYTES) % ENTRY_BYTES;
      while (last.isEmpty() && end > HEAD_BYTES) {
        ByteBuffer bytes = read(file, end - ENTRY_BYTES, ENTRY_BYTES);
        last =
            Optional.of(
                    new Entry(
                        bytes.getInt(0), digest(bytes, 0), digest(bytes, 1), digest(bytes, 2)))
                .filter(entry -> entry.bytes().equals(bytes));
        if (last.isPresent()) {
          write(file, bytes, end - ENTRY_BYTES); // a failed force may have left its page clean
        } else if (end == file.size() && hasLostSector(bytes, end - ENTRY_BYTES)) {
          end -= ENTRY_BYTES; // a power cut kept its length and lost one of its sectors
        } else {
          throw damaged();
        }
      }
      if (end < file.size()) {
        LoggerFactory.getLogger(MaskFile.class)
            .warn(
                "{} ends in half an entry, which is cut off: right after a crash, else damage",
                path);
      }
      file.truncate(end);
      file.force(true);
      DurableFiles.syncDirectory(path.getParent());
      this.key = new MaskKey(read(file, MAGIC.length, MaskKey.BYTES).array());
    }
    Files.setLastModifiedTime(path, heard);
  }

  /**
   * Whether all of an entry's bytes in one sector are zeros. Leading zeros of its round do not
   * count.
   */
  private static boolean hasLostSector(ByteBuffer entry, long at) {
    int first = (int) Math.min(ENTRY_BYTES, SECTOR_BYTES - at % SECTOR_BYTES);
    int rest = ENTRY_BYTES - first;
    return (first >= Integer.BYTES && entry.slice(0, first).equals(ByteBuffer.allocate(first)))
        || (rest > 0 && entry.slice(first, rest).equals(ByteBuffer.allocate(rest)));
  }

  private IOException damaged() {
    return new IOException(
        path
            + " is damaged, and no copy may take its place. Delete it: from the next round on the"
            + " site contributes with a new key, and counts as away as a member");
  }

  /** The entry that counts. */
  Optional<Entry> last() {
    return last;
  }

  /** Durable on return. */
  void append(Entry entry) throws IOException {
    try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
      write(file, entry.bytes(), end);
      file.force(true);
    }
    end += ENTRY_BYTES;
    last = Optional.of(entry);
  }

  /**
   * Overwrites the key and deletes the file. It is renamed first, so that a kill leaves no run with
   * a key of zeros.
   */
  static void destroy(Path path) throws IOException {
    Path doomed = path;
    if (!path.toString().endsWith(DurableFiles.TEMPORARY_SUFFIX)) {
      doomed = path.resolveSibling(path.getFileName() + DurableFiles.TEMPORARY_SUFFIX);
      DurableFiles.publish(path, doomed);
    }
    try (FileChannel file = FileChannel.open(doomed, StandardOpenOption.WRITE)) {
      write(file, ByteBuffer.allocate(HEAD_BYTES), 0);
      file.force(true);
    }
    Files.delete(doomed);
    DurableFiles.syncDirectory(path.getParent());
  }

  private ByteBuffer read(FileChannel file, long at, int length) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    DurableFiles.readFully(file, at, bytes, path);
    return bytes.flip();
  }

  private static void write(FileChannel file, ByteBuffer bytes, long at) throws IOException {
    for (long next = at; bytes.hasRemaining(); ) {
      next += file.write(bytes, next);
    }
  }

  private static Digest digest(ByteBuffer entry, int index) {
    byte[] bytes = new byte[Digest.BYTES];
    entry.get(Integer.BYTES + index * Digest.BYTES, bytes);
    return Digest.of(bytes);
  }
}
