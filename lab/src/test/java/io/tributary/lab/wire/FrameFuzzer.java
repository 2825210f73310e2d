package io.tributary.lab.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.ChunkHeader;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.TaskKey;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/**
 * Frames from a seed: any message of the schema with any values, of which a third is then damaged.
 */
public final class FrameFuzzer {
  private static final long[] NUMBERS = {
    0, 1, 2, -1, 65_536, Integer.MAX_VALUE, Integer.MIN_VALUE, Long.MAX_VALUE, Long.MIN_VALUE
  };
  private final Random random;
  private final String run;

  /** Most frames name this run, so that they get as far as its job. */
  public FrameFuzzer(long seed, String run) {
    this.random = new Random(seed);
    this.run = run;
  }

  /** The next frame. */
  public byte[] next() {
    byte[] frame;
    if (random.nextInt(4) == 0) {
      byte[] header = filled(ChunkHeader.newBuilder()).toByteArray();
      frame =
          frame(
              2,
              ByteBuffer.allocate(2 + header.length + random.nextInt(3_000))
                  .putShort((short) header.length)
                  .put(header)
                  .array());
    } else {
      List<FieldDescriptor> kinds = Envelope.getDescriptor().getFields();
      FieldDescriptor kind = kinds.get(random.nextInt(kinds.size()));
      Envelope.Builder envelope = Envelope.newBuilder();
      frame = frame(1, envelope.setField(kind, value(envelope, kind)).build().toByteArray());
    }
    switch (random.nextInt(9)) {
      case 0 -> frame[random.nextInt(frame.length)] ^= (byte) (1 << random.nextInt(8));
      case 1 ->
          frame = frame(frame[4], Arrays.copyOfRange(frame, 5, 5 + random.nextInt(frame.length)));
      case 2 -> frame = frame(random.nextInt(4), bytes());
      default -> {}
    }
    return frame;
  }

  static byte[] frame(int kind, byte[] payload) {
    return ByteBuffer.allocate(5 + payload.length)
        .putInt(payload.length)
        .put((byte) kind)
        .put(payload)
        .array();
  }

  private com.google.protobuf.Message filled(com.google.protobuf.Message.Builder message) {
    if (message instanceof TaskKey.Builder && random.nextInt(8) > 0) {
      return new TaskId(
              run,
              1 + random.nextInt(1_000),
              1,
              random.nextBoolean() ? TaskId.Kind.TRAIN : TaskId.Kind.EVALUATE)
          .toProto();
    }
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      for (int i = random.nextInt(5); i > 0; i--) {
        if (field.isRepeated()) {
          message.addRepeatedField(field, value(message, field));
        } else if (i == 1) {
          message.setField(field, value(message, field));
        }
      }
    }
    return message.build();
  }

  private Object value(com.google.protobuf.Message.Builder message, FieldDescriptor field) {
    long number = NUMBERS[random.nextInt(NUMBERS.length)];
    return switch (field.getJavaType()) {
      case INT -> Integer.valueOf((int) number);
      case LONG -> Long.valueOf(number);
      case FLOAT -> Float.valueOf(Float.intBitsToFloat((int) number));
      case DOUBLE -> Double.valueOf(Double.longBitsToDouble(number));
      case BOOLEAN -> Boolean.valueOf(random.nextBoolean());
      case STRING -> random.nextBoolean() ? run : new String(bytes(), StandardCharsets.ISO_8859_1);
      case BYTE_STRING -> ByteString.copyFrom(bytes());
      case ENUM ->
          field
              .getEnumType()
              .getValues()
              .get(random.nextInt(field.getEnumType().getValues().size()));
      case MESSAGE -> filled(message.newBuilderForField(field));
    };
  }

  private byte[] bytes() {
    byte[] bytes = new byte[random.nextBoolean() ? 32 : random.nextInt(100)];
    random.nextBytes(bytes);
    return bytes;
  }
}
