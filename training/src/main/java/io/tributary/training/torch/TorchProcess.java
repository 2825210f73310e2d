package io.tributary.training.torch;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.runtime.ChildLog;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.store.FloatFile;
import io.tributary.common.store.Json;
import io.tributary.common.time.Durations;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One life of the Python process. A request and its answer are each a line of JSON, followed by
 * floats. For one thread at a time, but for {@link #close}.
 */
final class TorchProcess implements AutoCloseable {
  static final float[] NOTHING = {};

  private static final Logger LOG = LoggerFactory.getLogger(TorchProcess.class);
  private static final int MAX_LINE_BYTES = 8 << 20;
  private static final long LAST_WORDS_MILLIS = 500;

  private final Process process;
  private final long silenceMillis;
  private final ChildLog log =
      new ChildLog(line -> LOG.info("trainer=pytorch {}", line), System::nanoTime);
  private final Thread errors;
  private final ByteBuffer piece =
      ByteBuffer.allocate(FloatFile.PIECE_VALUES * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);

  TorchProcess(Process process, long silenceMillis) {
    this.process = process;
    this.silenceMillis = silenceMillis;
    this.errors = Daemons.start("pytorch-errors", () -> log.drain(process.getErrorStream()));
  }

  /**
   * Asks, and waits for the answer, which may be a refusal.
   *
   * @param into gets the answer's floats, which must be as many
   * @throws IOException if the process has died, hung or broken the protocol; it is gone then, and
   *     the message holds no data
   */
  JsonNode ask(String word, Object body, float[] values, float[] into) throws IOException {
    CompletableFuture<Boolean> answered =
        new CompletableFuture<Boolean>()
            .completeOnTimeout(false, silenceMillis, TimeUnit.MILLISECONDS);
    var unusedWatch =
        answered.thenAccept(inTime -> {
          if (!inTime) {
            close();
          }
        });
    try {
      OutputStream out = process.getOutputStream();
      out.write(
          Json.MAPPER.writeValueAsBytes(
              Map.of("ask", word, "body", body, "floats", values.length)));
      out.write('\n');
      FloatFile.write(values, out);
      out.flush();
      JsonNode answer = Json.MAPPER.readTree(line());
      if (!answer.has("refused")) {
        read(answer.path("floats").asLong(-1), into);
      }
      return answer;
    } catch (IOException e) {
      String how =
          answered.getNow(true)
              ? ending()
              : "was silent for more than " + Durations.ofMillis(silenceMillis);
      close();
      LOG.warn(
          "trainer=pytorch {} ({}); last on its standard error: {}",
          how,
          OneLine.of(e),
          log.lastLines());
      throw new IOException("its process " + how, e);
    } finally {
      answered.complete(true);
    }
  }

  private byte[] line() throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    InputStream in = process.getInputStream();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0 || line.size() == MAX_LINE_BYTES) {
        throw new IOException("its answer has no end");
      }
      line.write(next);
    }
    return line.toByteArray();
  }

  private void read(long count, float[] into) throws IOException {
    if (count != into.length) {
      throw new IOException("it answers with " + count + " values in place of " + into.length);
    }
    DataInputStream in = new DataInputStream(process.getInputStream());
    for (int at = 0; at < into.length; ) {
      int taken = Math.min(FloatFile.PIECE_VALUES, into.length - at);
      in.readFully(piece.array(), 0, taken * Float.BYTES);
      piece.asFloatBuffer().get(into, at, taken);
      at += taken;
    }
  }

  private String ending() {
    try {
      if (process.waitFor(LAST_WORDS_MILLIS, TimeUnit.MILLISECONDS)) {
        errors.join(LAST_WORDS_MILLIS);
        return "ended with exit code " + process.exitValue();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return "broke its protocol";
  }

  boolean alive() {
    return process.isAlive();
  }

  /** Without this it ends with its standard input, and so with this process. */
  @Override
  public void close() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly();
  }
}
