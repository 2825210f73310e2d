package io.tributary.coordinator.store;

import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.Histories;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.Json;
import io.tributary.common.wire.AdminHttp;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Sends a coordinator the files that a job starts from, and goes on where an upload was cut. */
@NullMarked
public final class ModelUploads {

  private static final int MAX_QUESTIONS = 200;

  private final BiFunction<String, byte[], HomeBases.Upload> post;

  /** Takes what posts a body to a route. */
  public ModelUploads(BiFunction<String, byte[], HomeBases.Upload> post) {
    this.post = post;
  }

  public void sendBase(BaseModel base, LongConsumer uploaded) {
    send(
        "the base model " + base,
        base.bytes(),
        () -> post.apply("/v1/bases", ConfigReader.toCanonicalJson(base)),
        first ->
            sendFrom(
                first,
                BaseFiles.locate(base),
                "/v1/bases/" + base.digest(),
                /* encoded= */ false,
                uploaded));
  }

  public void sendStart(ModelDirectory start) {
    ModelDescription model = start.description();
    byte[] body =
        ConfigReader.toCanonicalJson(
            Map.of(
                "model",
                model,
                "history",
                Json.of(new HistoryFile(model.digest(), Histories.of(start)).fields())));
    send(
        "the model to continue",
        (long) model.config().layout().parameterCount() * Float.BYTES,
        () -> post.apply("/v1/models", body),
        first ->
            sendFrom(
                first,
                start.weightsFile(model.digest()),
                "/v1/weights/" + model.digest(),
                /* encoded= */ true,
                any -> {}));
  }

  /** If an earlier upload has left wrong bytes, the second pass sends all. */
  private static void send(
      String what, long bytes, Supplier<HomeBases.Upload> ask, LongConsumer sendFrom) {
    for (int passes = 0, asked = 0; passes <= 2 && asked < MAX_QUESTIONS; asked++) {
      HomeBases.Upload there = ask.get();
      if (there.whole()) {
        return;
      }
      if (there.bytes() < bytes && ++passes <= 2) {
        sendFrom.accept(there.bytes());
      }
    }
    throw UserErrorException.failed(
        what + " does not arrive whole: check the coordinator's disk, and submit the job again");
  }

  private void sendFrom(
      long first, Path file, String route, boolean encoded, LongConsumer uploaded) {
    int length = encoded ? AdminHttp.MAX_REQUEST_BYTES / 4 * 3 : AdminHttp.MAX_REQUEST_BYTES;
    try (InputStream in = Files.newInputStream(file)) {
      in.skipNBytes(first);
      for (long at = first; at < Files.size(file); at += length) {
        byte[] piece = in.readNBytes(length);
        uploaded.accept(
            post.apply(route + "/bytes/" + at, encoded ? Base64.getEncoder().encode(piece) : piece)
                .bytes());
      }
    } catch (IOException e) {
      throw UserErrorException.failed(
          file + " cannot be read (" + OneLine.of(e) + "): submit the job again", e);
    }
  }
}
