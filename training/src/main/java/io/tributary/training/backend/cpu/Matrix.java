package io.tributary.training.backend.cpu;

import io.tributary.common.config.Checks;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.backend.Tensor;
import io.tributary.training.kernels.Panels;
import java.util.Arrays;
import java.util.Objects;
import org.bytedeco.javacpp.FloatPointer;
import org.bytedeco.javacpp.Pointer;
import org.jspecify.annotations.Nullable;

/** Rows of floats in a {@link Storage}, or a block of another matrix. */
final class Matrix implements Tensor {
  /** Floats in a line of the cache. A matrix begins at one, which makes matmuls a fifth faster. */
  static final int LINE = 16;

  /** Most values: they are counted in an int. */
  static final int MAX_VALUES = Integer.MAX_VALUE - 2 * LINE;

  final int rows;
  final int columns;

  /** From a value to the one below it. */
  final int stride;

  private final Storage values;
  private final int offset;
  private @Nullable Int8Weight rounded;

  private Matrix(Storage values, int offset, int rows, int columns, int stride) {

    this.values = values;
    this.offset = offset;
    this.rows = rows;
    this.columns = columns;
    this.stride = stride;
  }

  /** A matrix whose values are undefined, so that pages which are never used cost nothing. */
  static Matrix allocate(int rows, int columns) {
    return allocate(rows, columns, false);
  }

  static Matrix allocate(int rows, int columns, boolean bfloat16) {
    Checks.range("the number of values in a matrix", (long) rows * columns, 1, MAX_VALUES);
    int stride =
        (long) rows * stride(columns) <= MAX_VALUES && !bfloat16 ? stride(columns) : columns;
    long size = (long) rows * stride + 2L * LINE;
    Storage values = bfloat16 ? new Storage.Bfloats(size) : new Storage.Floats(size);
    int unaligned = (int) (-values.pointer(0).address() & (LINE * Float.BYTES - 1));
    return new Matrix(
        values, unaligned / (bfloat16 ? Short.BYTES : Float.BYTES), rows, columns, stride);
  }

  /** A weight in {@link Tiles}, with undefined values. */
  static Matrix packed(int rows, int columns, boolean bfloat16) {
    Checks.range("the number of values in a matrix", (long) rows * columns, 1, MAX_VALUES);
    Matrix memory = allocate(1, rows * columns, bfloat16);
    return new Matrix(
        new Tiles(memory.values, memory.offset, rows, columns), 0, rows, columns, columns);
  }

  /** A second factor for our kernel; see {@link PanelStorage}. */
  static Matrix inPanels(int rows, int columns, int transposedColumns, Panels.Type type) {
    Checks.range("the number of values in a matrix", (long) rows * columns, 1, MAX_VALUES);
    return new Matrix(
        new PanelStorage(rows, columns, transposedColumns, type), 0, rows, columns, columns);
  }

  /** Rows that lie a high power of two apart would push each other out of the cache. */
  static int stride(int columns) {
    return columns % 128 == 0 ? columns + LINE : columns;
  }

  /** The memory of this single row in another shape. */
  Matrix shaped(int height, int width, int step) {
    Objects.checkFromIndexSize(0, height * step, columns);
    return new Matrix(values, offset, height, width, step);
  }

  private static int width(TensorSpec tensor) {
    return tensor.shape().get(tensor.shape().size() - 1);
  }

  /** A tensor where it lies in a flat vector. */
  static Matrix within(Storage.Borrowed vector, TensorSpec tensor) {
    int columns = width(tensor);
    return new Matrix(vector, (int) tensor.offset(), tensor.size() / columns, columns, columns);
  }

  /** This whole tensor of a base, read with its change in a flat vector added. */
  Matrix changedBy(Storage.Borrowed vector, TensorSpec tensor) {
    return new Matrix(
        new Storage.Changed(values, offset, columns, stride, vector, (int) tensor.offset()),
        0,
        tensor.size() / columns,
        columns,
        columns);
  }

  /** Whether a BLAS can use it in place. */
  boolean isNativeFloat() {
    return values instanceof Storage.Floats;
  }

  boolean isPacked() {
    return values instanceof Tiles;
  }

  boolean isInPanels() {
    return values instanceof PanelStorage;
  }

  /** Whether there is no gap between its rows. */
  boolean isDense() {
    return stride == columns;
  }

  /** Whether each row of this native matrix begins at a line of the cache. */
  boolean hasAlignedRows() {
    return stride % LINE == 0
        && (values.pointer(0).address() + (long) offset * Float.BYTES) % (LINE * Float.BYTES) == 0;
  }

  boolean isBfloat16() {
    return values instanceof Storage.Bfloats;
  }

  /** As our kernel's second factor, if it lies so. */
  @Nullable Panels panels(boolean transposed) {
    return values instanceof PanelStorage own
        ? own.panels(offset, rows, columns, transposed)
        : null;
  }

  /** The scales of the rows, if they are in int8. */
  float[] scales() {
    return ((PanelStorage) values).scales(offset, rows);
  }

  @Override
  public int rows() {
    return rows;
  }

  @Override
  public Matrix rows(int first, int count) {
    Objects.checkFromIndexSize(first, count, rows);
    return new Matrix(values, offset + first * stride, count, columns, stride);
  }

  @Override
  public int columns() {
    return columns;
  }

  @Override
  public Matrix columns(int first, int count) {
    Objects.checkFromIndexSize(first, count, columns);
    return new Matrix(values, offset + first, rows, count, stride);
  }

  /** Work on a block that begins at a row and column of the whole. */
  interface BlockWork {
    void accept(int row, int column, Matrix block);
  }

  /** Goes through blocks of at most this size, row by row. */
  void inBlocks(int height, int width, BlockWork work) {
    for (int row = 0; row < rows; row += height) {
      for (int column = 0; column < columns; column += width) {
        work.accept(
            row,
            column,
            rows(row, Math.min(height, rows - row))
                .columns(column, Math.min(width, columns - column)));
      }
    }
  }

  /** Goes through the parts of a packed matrix that lie in one tile each, as plain matrices. */
  void inTiles(BlockWork work) {
    Tiles tiles = (Tiles) values;
    int top = offset / stride;
    int left = offset % stride;
    for (int row = 0; row < rows; ) {
      int height = Math.min(rows - row, Tiles.EDGE - (top + row) % Tiles.EDGE);
      for (int column = 0; column < columns; ) {
        int width = Math.min(columns - column, Tiles.EDGE - (left + column) % Tiles.EDGE);
        int place = tiles.place(top + row, left + column);
        work.accept(
            row,
            column,
            new Matrix(tiles.packed(), place, height, width, tiles.width(left + column)));
        column += width;
      }
      row += height;
    }
  }

  FloatPointer pointer() {
    return (FloatPointer) values.pointer(offset);
  }

  /** For a parameter without a type, whose position JavaCPP counts in bytes. */
  Pointer address() {
    return new Pointer(values.pointer(0))
        .limit(0)
        .position((long) offset * (isBfloat16() ? Short.BYTES : Float.BYTES));
  }

  float[] row(int row) {
    float[] copy = new float[columns];
    get(row, copy);
    return copy;
  }

  float[][] toRows() {
    float[][] copy = new float[rows][];
    Arrays.setAll(copy, this::row);
    return copy;
  }

  float[][] toColumns() {
    float[][] copy = new float[columns][rows];
    float[] each = new float[columns];
    for (int row = 0; row < rows; row++) {
      get(row, each);
      for (int column = 0; column < columns; column++) {
        copy[column][row] = each[column];
      }
    }
    return copy;
  }

  void get(int row, float[] into) {
    get(row, into, 0);
  }

  void get(int row, float[] into, int at) {
    values.get(start(row), into, at, columns);
  }

  void put(int row, float[] from) {
    put(row, from, 0);
  }

  void put(int row, float[] from, int at) {
    values.put(start(row), from, at, columns);
  }

  void put(float[][] from) {
    for (int row = 0; row < rows; row++) {
      put(row, from[row]);
    }
  }

  /** Reads all rows, one behind the other. */
  void getAll(float[] into) {
    int run = stride == columns ? rows : 1;
    for (int row = 0; row < rows; row += run) {
      values.get(start(row), into, row * columns, run * columns);
    }
  }

  void putAll(float[] from) {
    int run = stride == columns ? rows : 1;
    for (int row = 0; row < rows; row += run) {
      values.put(start(row), from, row * columns, run * columns);
    }
  }

  private int start(int row) {
    return offset + Objects.checkIndex(row, rows) * stride;
  }

  /** Writes one row into all. */
  Matrix fill(float[] each) {
    for (int row = 0; row < rows; row++) {
      put(row, each);
    }
    return this;
  }

  Matrix clear() {
    return fill(new float[columns]);
  }

  Matrix assign(Matrix other) {
    boolean dense = stride == columns && other.stride == columns;
    Objects.checkFromIndexSize(0, rows, other.rows);
    if (dense
        && offset == 0
        && other.offset == 0
        && values instanceof PanelStorage own
        && other.values instanceof PanelStorage from
        && own.isLike(from)) {
      own.copyRows(from, rows);
      return this;
    }
    int run = dense ? Math.max(1, Math.min(rows, 1_024 / columns)) : 1;
    float[] spare = new float[run * columns];
    for (int row = 0; row < rows; row += run) {
      Storage.copy(
          other.values,
          other.start(row),
          values,
          start(row),
          Math.min(run, rows - row) * columns,
          spare);
    }
    return this;
  }

  /**
   * Adds a matrix of this shape; one of a single row is added to each, and into a single row all
   * are added.
   */
  void add(Matrix other) {
    float[] sum = new float[columns];
    float[] term = new float[columns];
    int count = Math.max(rows, other.rows);
    for (int row = 0; row < count; row++) {
      if (row < rows) {
        get(row, sum);
      }
      if (row < other.rows) {
        other.get(row, term);
      }
      Vectors.add(sum, term);
      if (rows > 1 || row == count - 1) {
        put(rows == 1 ? 0 : row, sum);
      }
    }
  }

  /** The int8 copy of a frozen weight. It is made at the first call, and engines share it. */
  synchronized Int8Weight rounded(boolean transposed) {
    if (rounded == null) {
      rounded = new Int8Weight(this, transposed);
    }
    return rounded;
  }

  @Override
  public synchronized void free() {
    if (rounded != null) {
      rounded.free();
    }
    values.free();
  }
}
