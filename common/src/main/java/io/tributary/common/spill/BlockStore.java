package io.tributary.common.spill;

import io.tributary.common.config.OneLine;
import io.tributary.common.store.FloatFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Results that could be computed again, by key, in an encrypted file. So a block that is damaged,
 * or finds no room, is only missing. Safe on any thread.
 *
 * <pre>
 * length, key, CRC-32C of the key and the bytes, bytes; and so on
 * </pre>
 */
public final class BlockStore implements AutoCloseable {
  private static final int HEADER = 2 * Integer.BYTES + 2 * Long.BYTES;

  /** A full store tries again once its disk has so many more free bytes. */
  private static final long ROOM_MADE = 64 << 20;

  /** Names a block, usually by a digest of all that it was computed from. */
  public record Key(long high, long low) {}

  interface Opener {
    CipherFile open() throws IOException;
  }

  private enum State {
    OPEN,
    FULL,
    CLOSED
  }

  private final Path directory;
  private final Opener opener;
  private final LongSupplier freeBytes;
  private final BlockIndex index = new BlockIndex();
  private State state = State.OPEN;
  private @Nullable CipherFile file;
  private long end;
  private long freeWhenFull = -1; // negative until a block has been lost

  /** The first block creates the file. */
  BlockStore(Path directory, Opener opener) {
    this(directory, opener, () -> directory.toFile().getUsableSpace());
  }

  BlockStore(Path directory, Opener opener, LongSupplier freeBytes) {
    this.freeBytes = freeBytes;
    this.directory = directory;
    this.opener = opener;
  }

  /** Returns a store that ends with the process. */
  public static BlockStore temporary() {
    return new BlockStore(TemporaryFile.directory(), CipherFile::temporary);
  }

  /** Finds the blocks of an earlier process, up to one that was cut off. */
  synchronized void load() throws IOException {
    file = opener.open();
    long size = file.size();
    while (end + HEADER <= size) {
      ByteBuffer header = ByteBuffer.wrap(file.read(end, HEADER));
      int length = header.getInt();
      if (length < 0 || end + HEADER + length > size) {
        return;
      }
      index.put(new Key(header.getLong(), header.getLong()), end);
      end += (long) HEADER + length;
    }
  }

  /** Whether the block is missing, and could be kept. */
  public synchronized boolean wants(Key key) {
    return index.get(key) < 0 && takesBlocks();
  }

  private boolean takesBlocks() {
    if (state == State.FULL && freeBytes.getAsLong() > freeWhenFull + ROOM_MADE) {
      state = State.OPEN;
    }
    return state == State.OPEN;
  }

  public synchronized Optional<ByteBuffer> get(Key key) {
    long at = index.get(key);
    if (at < 0 || file == null || state == State.CLOSED) {
      return Optional.empty();
    }
    try {
      ByteBuffer header = ByteBuffer.wrap(file.read(at, HEADER));
      byte[] bytes =
          file.read(at + HEADER, (int) Math.max(0, Math.min(header.getInt(0), end - at - HEADER)));
      return header.equals(header(key, bytes))
          ? Optional.of(ByteBuffer.wrap(bytes))
          : Optional.empty();
    } catch (IOException e) {
      giveUp(e);
      return Optional.empty();
    }
  }

  public synchronized void put(Key key, byte[] bytes) {
    if (!takesBlocks()) {
      return;
    }
    try {
      if (file == null) {
        file = opener.open();
      }
      byte[] entry =
          ByteBuffer.allocate(HEADER + bytes.length).put(header(key, bytes)).put(bytes).array();
      requireRoom(entry.length);
      file.write(end, entry, entry.length);
      index.put(key, end);
      end += entry.length;
    } catch (IOException e) {
      giveUp(e);
    }
  }

  /** Updates and receipts need the disk more, so some room stays free. It looks once a megabyte. */
  private void requireRoom(int bytes) throws IOException {
    if ((end + bytes) >> 20 > end >> 20 && freeBytes.getAsLong() < Math.min(end, 1L << 30)) {
      throw new IOException("its disk is nearly full");
    }
  }

  public Optional<float[]> floats(Key key) {
    return get(key).map(FloatFile::values);
  }

  public void put(Key key, float[] values) {
    put(key, FloatFile.bytes(values).array());
  }

  private static ByteBuffer header(Key key, byte[] bytes) {
    ByteBuffer header =
        ByteBuffer.allocate(HEADER).putInt(bytes.length).putLong(key.high()).putLong(key.low());
    CRC32C crc = new CRC32C();
    crc.update(header.array());
    crc.update(bytes);
    return header.putInt((int) crc.getValue()).flip();
  }

  /** Forces the blocks to disk, and returns whether it has all that it was given. */
  synchronized boolean force() throws IOException {
    if (state == State.OPEN && file != null) {
      file.force();
    }
    return state == State.OPEN && freeWhenFull < 0;
  }

  private void giveUp(IOException cause) {
    if (state == State.OPEN) {
      state = State.FULL;
      freeWhenFull = freeBytes.getAsLong();
      LoggerFactory.getLogger(BlockStore.class)
          .warn(
              "{} cannot hold more vectors, tokens or checkpoints ({}), so they are computed again whenever they are needed, which is slow: make room there",
              directory,
              OneLine.of(cause));
    }
  }

  @Override
  public synchronized void close() {
    state = State.CLOSED;
    if (file != null) {
      file.close();
    }
  }
}
