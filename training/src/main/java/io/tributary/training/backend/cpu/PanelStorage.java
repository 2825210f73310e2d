package io.tributary.training.backend.cpu;

import static io.tributary.training.kernels.Panels.WIDTH;

import io.tributary.training.kernels.Panels;
import io.tributary.training.kernels.Simd;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.nio.ShortBuffer;
import java.util.Arrays;
import org.bytedeco.javacpp.BytePointer;
import org.jspecify.annotations.Nullable;

/**
 * A matrix that lies in {@link Panels}, so that our kernel multiplies by it in place.
 *
 * <p>In the first {@code transposedColumns}, each row is an output, as in a weight (out, in) or in
 * cached keys. In the others each column is one, as in a weight (in, out) or in cached values.
 *
 * <p>In int8, each row is an output with a scale of its own, and is written at once.
 */
final class PanelStorage implements Storage {
  private static final int CACHE_LINE = 64;

  private final int rows;
  private final int columns;
  private final int transposedColumns;
  private final Panels.Type type;
  private final BytePointer owner;
  private final MemorySegment memory;
  private final float[] scales; // by row, for int8

  /** Begins with zeros: the kernel reads whole panels, and a subnormal number would slow it. */
  @SuppressWarnings("restricted") // JavaCPP counts the memory against the process's limit
  PanelStorage(int rows, int columns, int transposedColumns, Panels.Type type) {
    this.rows = rows;
    this.columns = columns;
    this.transposedColumns = transposedColumns;
    this.type = type;
    this.scales = new float[type == Panels.Type.INT8 ? rows : 0];
    long values = padded(rows) * transposedColumns + padded(columns - transposedColumns) * rows;
    this.owner = new BytePointer(values * type.bytes + CACHE_LINE).zero();
    this.memory =
        MemorySegment.ofAddress((owner.address() + CACHE_LINE - 1) & -CACHE_LINE)
            .reinterpret(values * type.bytes);
  }

  private static long padded(int outputs) {
    return (long) Math.ceilDiv(outputs, WIDTH) * WIDTH;
  }

  /** The byte at which a value lies. */
  private long place(int row, int column) {
    int own = column - transposedColumns;
    long index =
        own < 0
            ? ((long) (row / WIDTH) * transposedColumns + column) * WIDTH + type.place(row % WIDTH)
            : padded(rows) * transposedColumns
                + ((long) (own / WIDTH) * rows + row) * WIDTH
                + type.place(own % WIDTH);
    return index * type.bytes;
  }

  /** A block as the second factor of a matmul; null if it does not lie so, or begins in a panel. */
  @Nullable Panels panels(int first, int height, int width, boolean transposed) {
    int row = first / columns;
    int column = first % columns;
    boolean fits =
        transposed
            ? column + width <= transposedColumns && row % WIDTH == 0
            : column >= transposedColumns && (column - transposedColumns) % WIDTH == 0;
    if (!fits) {
      return null;
    }
    return new Panels(
        memory.asSlice(place(row, column)),
        type,
        (long) (transposed ? transposedColumns : rows) * WIDTH * type.bytes,
        Math.ceilDiv(transposed ? height : width, WIDTH),
        transposed ? width : height);
  }

  /** How many values from a column on lie at even distances. */
  private int run(int column) {
    if (column < transposedColumns) {
      return transposedColumns - column;
    }
    int even = type == Panels.Type.BFLOAT16 ? WIDTH / 2 : WIDTH;
    return Math.min(columns - column, even - (column - transposedColumns) % even);
  }

  /** Values from one of a {@link #run} to the next. */
  private int distance(int column) {
    return column < transposedColumns ? WIDTH : type.place(1);
  }

  /** Until Java has optimized a loop, a buffer is much faster than a segment. */
  private ByteBuffer bytes(int first, int count) {
    int column = first % columns;
    return memory
        .asSlice(place(first / columns, column), ((count - 1L) * distance(column) + 1) * type.bytes)
        .asByteBuffer()
        .order(ByteOrder.LITTLE_ENDIAN);
  }

  @Override
  public void get(int first, float[] into, int at, int count) {
    for (int done = 0; done < count; ) {
      int column = (first + done) % columns;
      int n = Math.min(count - done, run(column));
      float scale = type == Panels.Type.INT8 ? scales[(first + done) / columns] : 1;
      read(bytes(first + done, n), distance(column) * type.bytes, scale, into, at + done, n);
      done += n;
    }
  }

  private void read(ByteBuffer bytes, int step, float scale, float[] into, int at, int n) {
    for (int i = 0; i < n; i++) {
      into[at + i] = scale * type.read(bytes, i * step);
    }
  }

  @Override
  public void put(int first, float[] from, int at, int count) {
    for (int done = 0; done < count; ) {
      int column = (first + done) % columns;
      int n = Math.min(count - done, run(column));
      ByteBuffer bytes = bytes(first + done, n);
      switch (type) {
        case FLOAT32 -> write(from, at + done, n, bytes.asFloatBuffer(), distance(column));
        case BFLOAT16 -> {
          short[] bits = new short[n];
          Simd.KERNELS.narrow(from, at + done, bits, n);
          write(bits, bytes.asShortBuffer(), distance(column));
        }
        case INT8 ->
            scales[(first + done) / columns] =
                round(Arrays.copyOfRange(from, at + done, at + done + n), bytes);
      }
      done += n;
    }
  }

  private static void write(float[] values, int at, int n, FloatBuffer into, int distance) {
    if (distance == 1) {
      into.put(0, values, at, n);
      return;
    }
    for (int i = 0; i < n; i++) {
      into.put(i * distance, values[at + i]);
    }
  }

  private static void write(short[] bits, ShortBuffer into, int distance) {
    for (int i = 0; i < bits.length; i++) {
      into.put(i * distance, bits[i]);
    }
  }

  /** Writes a whole row as integers, and returns their scale. */
  private float round(float[] row, ByteBuffer into) {
    if (row.length != columns) {
      throw new IllegalArgumentException("a row in int8 is written at once");
    }
    float scale = Simd.KERNELS.maxAbs(row, columns) / Byte.MAX_VALUE;
    byte[] integers = new byte[columns];
    Simd.KERNELS.quantize(row, scale < Float.MIN_NORMAL ? 0 : 1 / scale, 0, integers, columns);
    for (int i = 0; i < integers.length; i++) {
      into.put(i * WIDTH, integers[i]);
    }
    return scale;
  }

  /** The kernel's sums over int8 lack these factors of the rows from a value's on; else none. */
  float[] scales(int first, int height) {
    return type == Panels.Type.INT8
        ? Arrays.copyOfRange(scales, first / columns, first / columns + height)
        : scales;
  }

  /** Whether it differs from another only in its number of rows. */
  boolean isLike(PanelStorage other) {
    return columns == other.columns
        && transposedColumns == other.transposedColumns
        && type == other.type
        && type != Panels.Type.INT8;
  }

  /** Copies the first rows of one that it {@link #isLike}, by whole panels where it can. */
  void copyRows(PanelStorage from, int count) {
    int whole = count - count % WIDTH;
    MemorySegment.copy(from.memory, 0, memory, 0, (long) whole * transposedColumns * type.bytes);
    float[] spare = new float[transposedColumns];
    for (int row = whole; row < count; row++) {
      Storage.copy(from, row * columns, this, row * columns, transposedColumns, spare);
    }
    for (int column = transposedColumns; column < columns; column += WIDTH) {
      MemorySegment.copy(
          from.memory,
          from.place(0, column),
          memory,
          place(0, column),
          (long) count * WIDTH * type.bytes);
    }
  }

  @Override
  public void free() {
    owner.close();
  }
}
