package io.tributary.common.spill;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.runtime.JavaOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Bytes of any length, of which only the last few megabytes lie on the heap. The others lie in an
 * encrypted temporary file. One thread appends; after that, any may read.
 */
public final class SpilledBytes {
  private static final int MAX_HELD = 4 << 20;
  private static final int PAGE_BITS = 12;
  private static final int PAGE = 1 << PAGE_BITS;
  private static final int PAGES = 64;

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Page(long index, byte[] bytes) {}

  private final @Nullable Page[] pages =
      new Page[PAGES]; // a page is immutable, so a race only costs a read
  private @Nullable CipherFile file;
  private long onDisk; // whole pages
  private byte[] tail;
  private int held;

  public SpilledBytes() {
    this(new byte[0]);
  }

  /** Takes an array as it is, to which nothing is appended. */
  public SpilledBytes(byte[] all) {
    tail = all;
    held = all.length;
  }

  public long size() {
    return onDisk + held;
  }

  /** Takes the remaining bytes. A full disk is a {@link UserErrorException}. */
  public void append(ByteBuffer bytes) {
    while (bytes.hasRemaining()) {
      if (held == MAX_HELD) {
        spill();
      }
      int count = Math.min(bytes.remaining(), MAX_HELD - held);
      if (held + count > tail.length) {
        tail = Arrays.copyOf(tail, Math.min(MAX_HELD, Math.max(2 * held, held + count)));
      }
      bytes.get(tail, held, count);
      held += count;
    }
  }

  private void spill() {
    try {
      if (file == null) {
        file = CipherFile.temporary();
      }
      file.write(onDisk, tail, held);
    } catch (IOException e) {
      if (file != null) {
        file.close();
      }
      throw UserErrorException.failed(
          "the temporary directory %s cannot hold the texts and their tokens (%s, after %d MB): make room there, or name another by %s"
              .formatted(
                  TemporaryFile.directory(),
                  e.getMessage(),
                  onDisk / 1_000_000,
                  JavaOptions.temporaryDirectory()),
          e);
    }
    onDisk += held;
    held = 0;
  }

  /** Takes back all that was appended after so many bytes. */
  public void truncate(long size) {
    if (size < onDisk) {
      tail = page(size).clone();
      onDisk = size & -PAGE;
      Arrays.fill(pages, null);
    }
    held = (int) (size - onDisk);
  }

  public byte get(long at) {
    return at >= onDisk ? tail[(int) (at - onDisk)] : page(at)[(int) (at & (PAGE - 1))];
  }

  /** The place is a multiple of four. */
  public int getInt(long at) {
    return at >= onDisk
        ? ByteBuffer.wrap(tail).getInt((int) (at - onDisk))
        : ByteBuffer.wrap(page(at)).getInt((int) (at & (PAGE - 1)));
  }

  /** Nobody may change the result. */
  public byte[] read(long from, long to) {
    Objects.checkFromToIndex(from, to, size());
    if (onDisk == 0 && to - from == tail.length) {
      return tail;
    }
    ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(to - from));
    while (bytes.hasRemaining()) {
      long at = from + bytes.position();
      int within = (int) (at & (PAGE - 1));
      if (at >= onDisk) {
        bytes.put(tail, (int) (at - onDisk), bytes.remaining());
      } else {
        bytes.put(page(at), within, Math.min(PAGE - within, bytes.remaining()));
      }
    }
    return bytes.array();
  }

  /** Gives a stretch of any length in short pieces. */
  public Iterable<byte[]> pieces(long from, long to) {
    return () ->
        new Iterator<>() {
          private long at = from;

          @Override
          public boolean hasNext() {
            return at < to;
          }

          @Override
          public byte[] next() {
            byte[] piece = read(at, Math.min(to, at + PAGE));
            at += piece.length;
            return piece;
          }
        };
  }

  private byte[] page(long at) {
    long index = at >> PAGE_BITS;
    Page page = pages[(int) (index % PAGES)];
    if (page == null || page.index() != index) {
      try {
        page = new Page(index, Objects.requireNonNull(file).read(index << PAGE_BITS, PAGE));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      pages[(int) (index % PAGES)] = page;
    }
    return page.bytes();
  }
}
