package io.tributary.common.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.tributary.lab.wire.FrameFuzzer;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The frames that besiege a live coordinator, through the decoder alone; in its package for that.
 */
class FuzzedFramesTest {
  @Test
  @Tag("slow")
  void fuzzedFramesThrowNothingAndLeakNothing() {
    decode(100_000);
  }

  @Test
  @Tag("slow")
  @Tag("heavy")
  void norDoAMillion() {
    decode(1_000_000);
  }

  private static void decode(int frames) {
    // Without Netty's leak detector, which takes a stack trace at every access: the bytes are
    // counted.
    UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true, true);
    FrameFuzzer fuzzer = new FrameFuzzer(1, "run.0badcafe");
    Map<String, Integer> ends = new TreeMap<>();
    for (int i = 0; i < frames; i++) {
      FrameDecoder decoder = new FrameDecoder(WireLimits.DEFAULT);
      if (i % 8 != 0) {
        decoder.admit();
      }
      EmbeddedChannel channel = new EmbeddedChannel(decoder);
      channel.config().setAllocator(allocator);
      byte[] bytes = fuzzer.next();
      int cut = i % bytes.length;
      channel.writeInbound(
          allocator.buffer().writeBytes(bytes, 0, cut),
          allocator.buffer().writeBytes(bytes, cut, bytes.length - cut));
      for (Object frame = channel.readInbound(); frame != null; frame = channel.readInbound()) {
        ends.merge(frame.getClass().getSimpleName(), 1, Integer::sum);
        if (frame instanceof Frame.Chunk chunk) {
          chunk.data().release();
        }
      }
      assertThat(channel.finish()).isFalse();
      assertThat(allocator.metric().usedDirectMemory()).isZero();
    }
    System.out.println(frames + " fuzzed frames: " + ends);
    assertThat(ends.values()).hasSize(3).allMatch(count -> count > frames / 100);
  }
}
