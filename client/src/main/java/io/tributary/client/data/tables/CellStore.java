package io.tributary.client.data.tables;

import io.tributary.client.data.files.DataErrors;
import io.tributary.common.runtime.JavaOptions;
import io.tributary.common.spill.TemporaryFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Rows of four-byte cells. Those beyond a share of the heap lie in a {@link TemporaryFile}. */
final class CellStore {
  private static final int MAX_BLOCK_ROWS = 1_024;
  private static final int MAX_BLOCK_CELLS = 1 << 16;

  private final String path;
  private final int width;
  private final int blockRows; // a power of two
  private final int shift;
  private final long heldBlocks;
  private final List<int[]> blocks = new ArrayList<>(); // null for one that lies on disk
  private TemporaryFile spilled; // closed when this is collected
  private int rows;

  public CellStore(String path, int width, long roomBytes) {
    this.path = path;
    this.width = width;
    blockRows =
        Integer.highestOneBit(Math.max(1, Math.min(MAX_BLOCK_ROWS, MAX_BLOCK_CELLS / width)));
    shift = Integer.numberOfTrailingZeros(blockRows);
    heldBlocks = roomBytes / blockRows / width / Integer.BYTES;
  }

  public void add(int[] cells) {
    if (offset(rows) == 0) {
      if (blocks.size() > heldBlocks) {
        spill(blocks.set(blocks.size() - 1, null));
      }
      blocks.add(new int[blockRows * width]);
    }
    System.arraycopy(cells, 0, blocks.get(blocks.size() - 1), offset(rows++), width);
  }

  private int offset(int row) {
    return (row & (blockRows - 1)) * width;
  }

  private void spill(int[] block) {
    try {
      if (spilled == null) {
        spilled = new TemporaryFile();
      }
      ByteBuffer bytes = ByteBuffer.allocate(block.length * Integer.BYTES);
      bytes.asIntBuffer().put(block);
      spilled.content().write(bytes.array());
    } catch (IOException e) {
      throw DataErrors.failed(
          "%s does not fit into memory, nor the rest into %s (%s): make room there, or name another directory by %s"
              .formatted(
                  path,
                  System.getProperty("java.io.tmpdir"),
                  e.getMessage(),
                  JavaOptions.temporaryDirectory()),
          e);
    }
  }

  public int[] row(int row) {
    int[] block = blocks.get(row >> shift);
    return block == null
        ? fromDisk(row, 0, width)
        : Arrays.copyOfRange(block, offset(row), offset(row) + width);
  }

  public int cell(int row, int column) {
    int[] block = blocks.get(row >> shift);
    return block == null ? fromDisk(row, column, 1)[0] : block[offset(row) + column];
  }

  private synchronized int[] fromDisk(int row, int column, int count) {
    byte[] bytes = new byte[count * Integer.BYTES];
    try {
      spilled.content().seek(((row - heldBlocks * blockRows) * width + column) * Integer.BYTES);
      spilled.content().readFully(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    int[] cells = new int[count];
    ByteBuffer.wrap(bytes).asIntBuffer().get(cells);
    return cells;
  }
}
