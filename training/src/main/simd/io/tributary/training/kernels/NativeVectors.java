package io.tributary.training.kernels;

import static java.lang.invoke.MethodType.methodType;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.nio.Buffer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import jdk.incubator.vector.IntVector;
import jdk.incubator.vector.VectorSpecies;

/**
 * Vectors from native memory: Java 17 reads them from a buffer, and Java 19 and later from a
 * segment.
 */
final class NativeVectors {
  /** From a {@link ByteBuffer} to the object that {@link #LOAD} takes. */
  static final MethodHandle VIEW;

  /** From that object and the index of a byte to an {@link IntVector}. */
  static final MethodHandle LOAD;

  static {
    try {
      MethodHandles.Lookup lookup = MethodHandles.lookup();
      boolean segments = Runtime.version().feature() >= 19;
      Class<?> memory =
          segments ? Class.forName("java.lang.foreign.MemorySegment") : ByteBuffer.class;
      MethodHandle view =
          segments
              ? lookup.findStatic(memory, "ofBuffer", methodType(memory, Buffer.class))
              : MethodHandles.identity(memory);
      MethodHandle load =
          lookup.findStatic(
              IntVector.class,
              segments ? "fromMemorySegment" : "fromByteBuffer",
              methodType(
                  IntVector.class,
                  VectorSpecies.class,
                  memory,
                  segments ? long.class : int.class,
                  ByteOrder.class));
      load = MethodHandles.insertArguments(load, 3, ByteOrder.nativeOrder());
      VIEW = view.asType(methodType(Object.class, ByteBuffer.class));
      LOAD =
          load.bindTo(IntVector.SPECIES_PREFERRED)
              .asType(methodType(IntVector.class, Object.class, int.class));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("this Java's Vector API reads no native memory", e);
    }
  }

  private NativeVectors() {}
}
