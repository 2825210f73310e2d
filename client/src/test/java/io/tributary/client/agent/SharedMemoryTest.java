package io.tributary.client.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.Unpooled;
import io.tributary.client.home.ModelDownload;
import io.tributary.client.storage.MemoryStorage;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.ProtocolException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SharedMemoryTest {
  private static final int CHUNK = 8;
  private final MemoryStorage memory = new MemoryStorage(null);
  private final List<String> whole = new ArrayList<>();

  private static ByteBuffer bytes(float... values) {
    ByteBuffer bytes =
        ByteBuffer.allocate(values.length * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    bytes.asFloatBuffer().put(values);
    return bytes;
  }

  private static Manifest manifest(float... values) {
    return Manifest.of(bytes(values), CHUNK);
  }

  private static void deliver(ModelDownload download, int index, float... values)
      throws IOException {
    int at = (int) manifest(values).chunkOffset(index);
    boolean unusedNew =
        download.accept(
            index,
            Unpooled.wrappedBuffer(bytes(values).slice(at, manifest(values).chunkLength(index))));
  }

  private ModelDownload ask(String who, float... values) {
    return memory.receive(manifest(values), false, () -> whole.add(who));
  }

  @Test
  void theFirstWhoAsksDownloadsForAll() throws IOException {
    ModelDownload first = ask("first", 1, 2, 3);
    ModelDownload second = ask("second", 1, 2, 3);
    assertThat(first.lacking()).isEqualTo(ChunkSet.all(2));
    assertThat(second.lacking()).isEqualTo(ChunkSet.none(2));
    assertThat(second.complete()).isFalse();
    deliver(first, 1, 1, 2, 3);
    assertThat(whole).isEmpty();
    deliver(first, 0, 1, 2, 3);
    deliver(first, 0, 1, 2, 3); // once more changes nothing
    assertThat(whole).containsExactly("first", "second");
    ModelDownload third = ask("third", 1, 2, 3);
    assertThat(third.complete()).isTrue();
    assertThat(third.weights()).isSameAs(second.weights()).containsExactly(1, 2, 3);
  }

  @Test
  void aDownloadThatIsGivenUpBeginsAnewWithWhoAsksNext() throws IOException {
    ModelDownload first = ask("first", 1, 2, 3);
    ask("second", 1, 2, 3).close();
    assertThat(ask("third", 1, 2, 3).lacking()).isEqualTo(ChunkSet.none(2));
    first.close();
    assertThat(ask("fourth", 1, 2, 3).lacking()).isEqualTo(ChunkSet.all(2));
  }

  @Test
  void twoModelsAreKept() throws IOException {
    for (float value = 1; value <= 3; value++) {
      deliver(ask("anyone", value, value), 0, value, value);
    }
    assertThat(ask("anyone", 3, 3).complete()).isTrue();
    assertThat(ask("anyone", 2, 2).complete()).isTrue();
    assertThat(ask("anyone", 1, 1).complete()).isFalse();
  }

  @Test
  void aSpoiltChunkIsRefused() {
    ModelDownload download = ask("anyone", 1, 2);
    assertThatThrownBy(() -> download.accept(0, Unpooled.wrappedBuffer(bytes(1, 3))))
        .isInstanceOf(ProtocolException.class)
        .hasMessageContaining("does not match");
    assertThat(whole).isEmpty();
  }
}
