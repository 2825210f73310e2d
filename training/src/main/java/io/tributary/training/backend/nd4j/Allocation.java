package io.tributary.training.backend.nd4j;

import io.tributary.training.backend.BackendKind;
import org.bytedeco.javacpp.Pointer;
import org.nd4j.linalg.api.buffer.DataType;
import org.nd4j.nativeblas.OpaqueDataBuffer;

/** One of ND4J's buffers. On a GPU it has no copy in main memory. */
final class Allocation {
  private static final boolean ON_GPU = BackendKind.builtForCuda();

  final DataType type;
  final long length;
  private final OpaqueDataBuffer buffer;
  private final long address;
  private boolean freed;

  Allocation(DataType type, long length) {
    this.type = type;
    this.length = length;
    this.buffer = Natives.OPS.allocateDataBuffer(length, type.toInt(), false);
    Natives.check();
    Natives.OPS.dbTickDeviceWrite(buffer); // so that ND4J never looks for newer values on the host
    this.address =
        (ON_GPU ? Natives.OPS.dbSpecialBuffer(buffer) : Natives.OPS.dbPrimaryBuffer(buffer))
            .address();
  }

  /** The address of a value on the device. */
  Pointer pointer(long offset) {
    requireLive();
    return Natives.at(address + offset * type.width());
  }

  /** ND4J's handle of the values from an offset on, which the caller deletes. */
  OpaqueDataBuffer handle(long offset) {
    requireLive();
    return Natives.OPS.dbCreateView(
        buffer, (length - offset) * type.width(), offset * type.width());
  }

  private void requireLive() {
    if (freed) {
      throw new IllegalStateException("a tensor was used after it was freed");
    }
  }

  void free() {
    if (!freed) {
      freed = true;
      Natives.OPS.dbClose(buffer);
      Natives.OPS.deleteDataBuffer(buffer);
    }
  }
}
