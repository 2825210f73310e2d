package io.tributary.coordinator.page;

import io.tributary.common.measures.Measure;
import io.tributary.common.model.KebabCase;
import io.tributary.common.page.tensorboard.Event;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.results.Round;
import io.tributary.coordinator.results.RunResult;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/** A job's rounds in the file format of TensorBoard. */
final class TensorBoardEvents {

  private TensorBoardEvents() {}

  /** TensorFlow's Event messages, each between its length and masked CRC32Cs. */
  static byte[] of(RunResult result, boolean simulated) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Consumer<Event.Builder> write =
        event -> {
          byte[] message = event.build().toByteArray();
          for (byte[] part :
              List.of(
                  ByteBuffer.allocate(Long.BYTES)
                      .order(ByteOrder.LITTLE_ENDIAN)
                      .putLong(message.length)
                      .array(),
                  message)) {
            CRC32C crc = new CRC32C();
            crc.update(part);
            out.writeBytes(part);
            out.writeBytes(
                ByteBuffer.allocate(Integer.BYTES)
                    .order(ByteOrder.LITTLE_ENDIAN)
                    .putInt(Integer.rotateRight((int) crc.getValue(), 15) + 0xa282ead8)
                    .array());
          }
        };
    write.accept(Event.newBuilder().setFileVersion("brain.Event:2"));
    for (Round round : result.rounds().stream().filter(Round::isEvaluated).toList()) {
      RoundRecord record = round.record();
      Event.Builder event =
          Event.newBuilder()
              .setStep(record.round())
              .setWallTime(
                  Instant.parse(record.startedAt()).toEpochMilli() / 1e3 + record.seconds());
      BiConsumer<String, Number> scalar =
          (tag, value) ->
              Optional.ofNullable(value)
                  .ifPresent(known ->
                      event
                          .getSummaryBuilder()
                          .addValueBuilder()
                          .setTag(tag)
                          .setSimpleValue(known.floatValue()));
      for (Measure measure : Measure.values()) {
        scalar.accept(
            measure == Measure.TRAINING_LOSS
                ? "training/loss"
                : "held-out/" + KebabCase.of(measure),
            round.recorded().value(measure));
      }
      scalar.accept("round/updates", round.updates());
      scalar.accept("round/bytes-up", record.bytesUp());
      if (!simulated) {
        scalar.accept("round/seconds", record.seconds());
        scalar.accept("round/overhead-seconds", record.overheadSeconds());
        scalar.accept("round/bytes-down", record.bytesDown());
      }
      write.accept(event);
    }
    return out.toByteArray();
  }
}
