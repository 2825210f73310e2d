package io.tributary.client.task;

import io.netty.buffer.ByteBuf;
import io.tributary.client.home.ModelDownload;
import io.tributary.client.storage.ClientStorage;
import io.tributary.client.terms.TaskOrder;
import io.tributary.common.model.BaseModel;
import io.tributary.common.tensor.Layout;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.TaskId;
import java.io.IOException;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Receives the chunks of a task's model or base model, and notices when they stop coming. */
final class ModelDownloads {
  private final ClientStorage storage;
  private final Clock clock;

  // Both are used on the connection's event loop too.
  private volatile @Nullable ClientTask receiving;
  private volatile long lastChunkMillis;

  ModelDownloads(ClientStorage storage, Clock clock) {
    this.storage = storage;
    this.clock = clock;
  }

  /** See {@link ClientStorage#receive}. */
  ModelDownload openModel(TaskOrder order, Manifest model, Runnable whole) throws IOException {
    Layout layout = order.terms().job().updateLayout();
    boolean partlyFrozen =
        layout.trainableCount() < layout.parameterCount()
            || order.terms().job().method().isAnalysis()
            || order.stage().isExchange();
    return storage.receive(model, partlyFrozen, whole);
  }

  ModelDownload openBase(BaseModel base, List<BaseModel> needed, Manifest file, Runnable whole)
      throws IOException {
    return storage.bases().orElseThrow().receive(base, needed, file, whole);
  }

  void keepBase(BaseModel base) throws IOException {
    storage.bases().orElseThrow().keep(base);
  }

  /** From now on chunks go into this task's download. */
  void receiveFor(ClientTask task) {
    waitAnew();
    receiving = task;
  }

  void waitAnew() {
    lastChunkMillis = clock.millis();
  }

  boolean isOverdue(long boundMillis) {
    return clock.millis() - lastChunkMillis > boundMillis;
  }

  void stop() {
    receiving = null;
  }

  /** Stores a chunk, on the connection's event loop, or says which task's disk has failed. */
  void chunk(TaskId id, int index, ByteBuf data, BiConsumer<ClientTask, IOException> failed) {
    ClientTask into = receiving;
    Optional<ModelDownload> download = into == null ? Optional.empty() : into.download(id);
    if (download.isEmpty()) {
      return; // of a task that was taken back while its chunks were under way
    }
    try {
      if (download.get().accept(index, data)) {
        waitAnew();
      }
    } catch (IOException e) {
      failed.accept(into, e);
    }
  }
}
