package io.tributary.training.torch;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.model.Architecture;
import io.tributary.common.model.FrozenAdapters;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.Patches;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.TextWindows;
import io.tributary.common.tensor.Layout;
import io.tributary.training.mapping.VisionTensors;
import io.tributary.training.pretrained.BaseSource;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A model that is loaded in a process. The process keeps nothing that is not here too, so one that
 * dies is replaced, and asked once more. For one thread, but for {@link #close}.
 */
final class TorchModel implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TorchModel.class);

  private final TorchRuntime runtime;
  private final TransformerConfig config;
  private final int threads;
  private final Use use;
  private final ReentrantLock turn = new ReentrantLock();
  private volatile @Nullable TorchProcess process;
  private volatile boolean closed;
  private float[] sent = TorchProcess.NOTHING;

  private record Load(
      Source source,
      List<Binding> bindings,
      int count,
      @Nullable Integer rank,
      @Nullable Double alpha,
      @Nullable List<Integer> tokens,
      int threads,
      String base,
      List<List<String>> renamed) {}

  /** What a model is loaded for. */
  enum Use {
    TRAINING,
    INFERENCE,
    /** Its weights are all float32, and never quantized. */
    EXPORT
  }

  /**
   * Loads it at once: what fails whatever the data is must fail before a private task reads a
   * record.
   */
  TorchModel(TorchRuntime runtime, TransformerConfig config, int threads, Use use) {
    this.runtime = runtime;
    this.config = config;
    this.threads = threads;
    this.use = use;
    try {
      load();
    } catch (IOException e) {
      throw runtime.failed(e);
    }
  }

  private TorchProcess load() throws IOException {
    Layout layout = FrozenAdapters.completed(config);
    // Not the task's values: which shortcuts the process takes must not depend on when it was
    // started.
    float[] first = InitialWeights.create(config.layout(), 0);
    Source source =
        Source.of(
            BaseSource.of(config.base()),
            config.head(),
            Architecture.of(config).isPresent() ? null : config.head().tied(),
            config.base().vision());
    Load load =
        new Load(
            source,
            Binding.all(config, layout),
            first.length,
            config.tuning().rank(),
            config.tuning().alpha(),
            config.tuning().tokens(),
            threads,
            use == Use.EXPORT
                ? "float32"
                : Objects.toString(config.tuning().quantization(), "stored"),
            Patches.of(config.base()).isPresent() ? VisionTensors.RENAMED : List.of());
    TorchProcess taken = runtime.take();
    try {
      runtime.accepted(
          taken.ask("load", load, FrozenAdapters.completed(layout, first), TorchProcess.NOTHING));
      if (use == Use.TRAINING) {
        runtime.accepted(
            taken.ask("trial", trial(true), TorchProcess.NOTHING, TorchProcess.NOTHING));
      }
    } catch (RuntimeException e) {
      // A simulation shows no site's refusal of a private task, and would end without a reason.
      LOG.warn("trainer=pytorch cannot take the model: {}", e.getMessage());
      runtime.giveBack(taken);
      throw e;
    }
    sent = first;
    process = taken;
    return taken;
  }

  /** The body of a request to compute one invented example of the length that the job plans for. */
  Map<String, Object> trial(boolean trains) {
    return Map.of("length", TextWindows.planned(config), "trains", trains);
  }

  /** Asks the model with these parameters, which travel only when they have changed. */
  JsonNode ask(String word, Object body, float[] parameters, float[] into) {
    turn.lock();
    try {
      try {
        return once(word, body, parameters, into);
      } catch (IOException died) {
        return once(word, body, parameters, into);
      }
    } catch (IOException e) {
      throw runtime.failed(e);
    } finally {
      turn.unlock();
    }
  }

  private JsonNode once(String word, Object body, float[] parameters, float[] into)
      throws IOException {
    if (closed) {
      throw new IOException("it is stopping");
    }
    TorchProcess known = process;
    TorchProcess running = known == null ? load() : known;
    boolean changed = !Arrays.equals(sent, parameters);
    try {
      JsonNode answer = running.ask(word, body, changed ? parameters : TorchProcess.NOTHING, into);
      if (changed) {
        sent = answer.has("refused") ? TorchProcess.NOTHING : parameters.clone();
      }
      return runtime.accepted(answer);
    } catch (IOException e) {
      process = null;
      throw e;
    }
  }

  @Override
  public void close() {
    closed = true;
    TorchProcess running = process;
    process = null;
    if (running == null) {
      return;
    }
    if (turn.tryLock()) {
      try {
        runtime.giveBack(running);
      } finally {
        turn.unlock();
      }
    } else {
      running.close();
    }
  }
}
