package io.tributary.training.backend.cpu;

import io.tributary.training.kernels.Simd;
import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import java.nio.ShortBuffer;
import java.util.stream.Stream;
import org.bytedeco.javacpp.FloatPointer;
import org.bytedeco.javacpp.Pointer;
import org.bytedeco.javacpp.ShortPointer;

/**
 * Where the values of a {@link Matrix} lie. They are read and written as float32, a stretch at a
 * time.
 */
sealed interface Storage
    permits Storage.Floats,
        Storage.Bfloats,
        Storage.Borrowed,
        Storage.Changed,
        PanelStorage,
        Tiles {
  void get(int first, float[] into, int at, int count);

  void put(int first, float[] from, int at, int count);

  /** Copies a stretch; the spare array is room for it on its way. */
  static void copy(Storage from, int first, Storage to, int at, int count, float[] spare) {
    if (from instanceof Borrowed array) {
      to.put(at, array.values, first, count);
    } else if (to instanceof Borrowed array) {
      from.get(first, array.values, at, count);
    } else if (from instanceof Bfloats source && to instanceof Bfloats target) {
      target.values[NativeWindows.window(at)].put(
          NativeWindows.index(at),
          source.values[NativeWindows.window(first)],
          NativeWindows.index(first),
          count);
    } else {
      from.get(first, spare, 0, count);
      to.put(at, spare, 0, count);
    }
  }

  /** For a native library. */
  default Pointer pointer(int first) {
    throw new IllegalStateException("the matrix is not in native memory");
  }

  default void free() {}

  /** Native memory, where the BLAS reads it in place. */
  final class Floats implements Storage {
    private final FloatPointer memory;
    private final FloatBuffer[] values;

    Floats(long size) {
      this.memory = new FloatPointer(size);
      ByteBuffer[] bytes = NativeWindows.over(memory, size, Float.BYTES);
      this.values = Stream.of(bytes).map(ByteBuffer::asFloatBuffer).toArray(FloatBuffer[]::new);
    }

    @Override
    public void get(int first, float[] into, int at, int count) {
      values[NativeWindows.window(first)].get(NativeWindows.index(first), into, at, count);
    }

    @Override
    public void put(int first, float[] from, int at, int count) {
      values[NativeWindows.window(first)].put(NativeWindows.index(first), from, at, count);
    }

    @Override
    public Pointer pointer(int first) {
      return new FloatPointer(memory).position(first);
    }

    @Override
    public void free() {
      memory.close();
    }
  }

  /** Native memory of half the size; what is written is rounded. */
  final class Bfloats implements Storage {
    private static final int PIECE = 2_048;
    private static final ThreadLocal<short[]> BITS =
        ThreadLocal.withInitial(() -> new short[PIECE]);
    private final ShortPointer memory;
    private final ShortBuffer[] values;

    Bfloats(long size) {
      this.memory = new ShortPointer(size);
      ByteBuffer[] bytes = NativeWindows.over(memory, size, Short.BYTES);
      this.values = Stream.of(bytes).map(ByteBuffer::asShortBuffer).toArray(ShortBuffer[]::new);
    }

    @Override
    public void get(int first, float[] into, int at, int count) {
      short[] bits = BITS.get();
      for (int done = 0; done < count; done += PIECE) {
        int n = Math.min(PIECE, count - done);
        values[NativeWindows.window(first)].get(NativeWindows.index(first) + done, bits, 0, n);
        Simd.KERNELS.widen(bits, into, at + done, n);
      }
    }

    @Override
    public void put(int first, float[] from, int at, int count) {
      short[] bits = BITS.get();
      for (int done = 0; done < count; done += PIECE) {
        int n = Math.min(PIECE, count - done);
        Simd.KERNELS.narrow(from, at + done, bits, n);
        values[NativeWindows.window(first)].put(NativeWindows.index(first) + done, bits, 0, n);
      }
    }

    @Override
    public Pointer pointer(int first) {
      return new ShortPointer(memory).position(first);
    }

    @Override
    public void free() {
      memory.close();
    }
  }

  /** A caller's flat vector, which may be another one in each call. */
  final class Borrowed implements Storage {
    private static final float[] NONE = {};
    private float[] values = NONE;

    void lend(float[] vector) {
      values = vector;
    }

    void giveBack() {
      values = NONE;
    }

    @Override
    public void get(int first, float[] into, int at, int count) {
      System.arraycopy(values, first, into, at, count);
    }

    @Override
    public void put(int first, float[] from, int at, int count) {
      System.arraycopy(from, at, values, first, count);
    }
  }

  /** A base's tensor plus its trained change, which begins at an offset of the flat vector. */
  record Changed(Storage base, int start, int columns, int stride, Borrowed change, int offset)
      implements Storage {
    @Override
    public void get(int first, float[] into, int at, int count) {
      for (int done = 0; done < count; ) {
        int column = (first + done) % columns;
        int n = Math.min(count - done, columns - column);
        base.get(start + (first + done) / columns * stride + column, into, at + done, n);
        done += n;
      }
      Simd.KERNELS.add(into, at, change.values, offset + first, count);
    }

    @Override
    public void put(int first, float[] from, int at, int count) {
      throw new IllegalStateException("a base's tensor is never written");
    }
  }
}
