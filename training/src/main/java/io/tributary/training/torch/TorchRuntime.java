package io.tributary.training.torch;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Python with transformers and PEFT. Importing these takes seconds, so a process that is given
 * back waits a while for its next user. Safe on any thread.
 */
public final class TorchRuntime implements AutoCloseable {
  /** How people get the libraries. */
  public static final String INSTALL = "python -m pip install torch transformers peft";

  private static final Logger LOG = LoggerFactory.getLogger(TorchRuntime.class);
  private static final long IDLE_SECONDS = 60;

  /** The package is read straight from the jar, and nothing from the working directory. */
  private static final String PROGRAM =
      "import sys; sys.path[:] = [*filter(None, sys.path), sys.argv[1]]; from tributary_transformers.server import main; main()";

  private final Function<List<String>, ProcessBuilder> python;
  private final Options options;
  private final Function<String, RuntimeException> failure;
  private final AtomicReference<@Nullable Wait> idle = new AtomicReference<>();
  private volatile boolean closed;

  /** Each is an object of its own, so that the timer of an earlier wait ends nothing. */
  private record Wait(TorchProcess process) {}

  /**
   * How it computes.
   *
   * @param device null takes a GPU if one works
   * @param silenceMillis the longest start or step
   */
  public record Options(@Nullable String device, boolean bf16, long silenceMillis) {}

  /**
   * Starts nothing yet.
   *
   * @param python makes the command that runs Python with these arguments
   * @param failure makes what is thrown for a reason, which holds no data
   */
  public TorchRuntime(
      Function<List<String>, ProcessBuilder> python,
      Options options,
      Function<String, RuntimeException> failure) {
    this.python = python;
    this.options = options;
    this.failure = failure;
  }

  /** Throws unless the libraries are there. */
  public void require() {
    giveBack(take());
  }

  /** Throws unless the libraries are there, and bitsandbytes works on the device. */
  public void requireQuantization() {
    accepted(ask("quantizes", Map.of()));
  }

  /** Asks something that needs no loaded model. */
  JsonNode ask(String word, Object body) {
    TorchProcess process = take();
    try {
      JsonNode answer = process.ask(word, body, TorchProcess.NOTHING, TorchProcess.NOTHING);
      giveBack(process);
      return answer;
    } catch (IOException e) {
      throw failed(e);
    }
  }

  /** A process that has imported the libraries, and has no model. */
  TorchProcess take() {
    Wait waiting = idle.getAndSet(null);
    if (waiting != null && waiting.process().alive()) {
      return waiting.process();
    }
    TorchProcess started = start();
    try {
      JsonNode hello =
          accepted(started.ask("hello", options, TorchProcess.NOTHING, TorchProcess.NOTHING));
      LOG.info("trainer=pytorch started: {}", hello.path("software").asText());
      return started;
    } catch (IOException e) {
      throw failure.apply(
          e.getMessage() + " at its start: it needs Python 3.14 or later, and " + INSTALL);
    } catch (RuntimeException e) {
      started.close();
      throw e;
    }
  }

  private TorchProcess start() {
    if (closed) {
      throw failure.apply("it is stopping");
    }
    if (!TorchRuntime.class
        .getProtectionDomain()
        .getCodeSource()
        .getLocation()
        .getProtocol()
        .equals("file")) {
      throw failure.apply(
          "Python cannot read a jar within a jar: unpack the application's jar first");
    }
    try {
      Path jar =
          Path.of(TorchRuntime.class.getProtectionDomain().getCodeSource().getLocation().toURI());
      return new TorchProcess(
          python.apply(List.of("-B", "-c", PROGRAM, jar.toString())).start(),
          options.silenceMillis());
    } catch (IOException | URISyntaxException | UserErrorException e) {
      LOG.info("trainer=pytorch cannot be started: {}", e.getMessage());
      throw failure.apply(
          "its Python cannot be started: install Python 3.14 or later, and run " + INSTALL);
    }
  }

  void giveBack(TorchProcess process) {
    try {
      process.ask("unload", Map.of(), TorchProcess.NOTHING, TorchProcess.NOTHING);
    } catch (IOException e) {
      return; // it is gone, and has been logged
    }
    Wait wait = new Wait(process);
    if (closed || !idle.compareAndSet(null, wait)) {
      process.close();
      return;
    }
    CompletableFuture.delayedExecutor(IDLE_SECONDS, TimeUnit.SECONDS)
        .execute(() -> {
          if (idle.compareAndSet(wait, null)) {
            process.close();
          }
        });
  }

  /** The answer, unless it is a refusal. */
  JsonNode accepted(JsonNode answer) {
    if (answer.has("refused")) {
      throw failure.apply(reason(answer));
    }
    return answer;
  }

  static String reason(JsonNode refusal) {
    return OneLine.of(refusal.path("refused").asText(), 300);
  }

  RuntimeException failed(IOException death) {
    return failure.apply(death.getMessage() + ": the log says more");
  }

  @Override
  public void close() {
    closed = true;
    Wait waiting = idle.getAndSet(null);
    if (waiting != null) {
      waiting.process().close();
    }
  }
}
