package io.tributary.training.kernels;

import static java.lang.invoke.MethodType.methodType;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.nio.Buffer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import jdk.incubator.vector.IntVector;
import jdk.incubator.vector.ShortVector;
import jdk.incubator.vector.VectorShape;
import jdk.incubator.vector.VectorSpecies;

/** Vectors in native memory: Java 17 takes a buffer for it, and Java 19 and later a segment. */
final class NativeVectors {
  /** From a {@link ByteBuffer} to the object that {@link #LOAD} takes. */
  static final MethodHandle VIEW;

  /** From that object and the index of a byte to an {@link IntVector}. */
  static final MethodHandle LOAD;

  /** As many shorts as a vector has ints. */
  static final VectorSpecies<Short> SHORTS =
      VectorSpecies.of(
          short.class, VectorShape.forBitSize(IntVector.SPECIES_PREFERRED.vectorBitSize() / 2));

  /** As {@link #LOAD}, to a {@link ShortVector} of {@link #SHORTS}. */
  static final MethodHandle LOAD_SHORTS;

  /** Takes an {@link IntVector}, that object and the index of a byte. */
  static final MethodHandle STORE;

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
      Class<?> index = segments ? long.class : int.class;
      String kind = segments ? "MemorySegment" : "ByteBuffer";
      MethodHandle store =
          lookup.findVirtual(
              IntVector.class,
              "into" + kind,
              methodType(void.class, memory, index, ByteOrder.class));
      VIEW = view.asType(methodType(Object.class, ByteBuffer.class));
      LOAD = load(IntVector.SPECIES_PREFERRED, IntVector.class, kind, memory, index);
      LOAD_SHORTS = load(SHORTS, ShortVector.class, kind, memory, index);
      STORE =
          MethodHandles.insertArguments(store, 3, ByteOrder.nativeOrder())
              .asType(methodType(void.class, IntVector.class, Object.class, int.class));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("this Java's Vector API reads no native memory", e);
    }
  }

  private NativeVectors() {}

  private static MethodHandle load(
      VectorSpecies<?> species, Class<?> vector, String kind, Class<?> memory, Class<?> index)
      throws ReflectiveOperationException {
    MethodHandle load =
        MethodHandles.lookup()
            .findStatic(
                vector,
                "from" + kind,
                methodType(vector, VectorSpecies.class, memory, index, ByteOrder.class));
    return MethodHandles.insertArguments(load, 3, ByteOrder.nativeOrder())
        .bindTo(species)
        .asType(methodType(vector, Object.class, int.class));
  }
}
