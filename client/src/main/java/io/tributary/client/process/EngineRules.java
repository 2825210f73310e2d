package io.tributary.client.process;

import com.fasterxml.jackson.annotation.JsonCreator;
import io.tributary.common.config.Checks;
import java.io.File;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What computes a site's models of texts and pictures: {@code engine} in the site's file. It is the
 * kind alone, or a group of keys (docs/how-to/gpu.md).
 *
 * @param kind default dl4j, which takes no other key
 * @param python that has PyTorch: a path, or a name along PATH; default TRIBUTARY_PYTHON, or
 *     python3
 * @param device {@code cpu}, {@code cuda} or {@code cuda:N}; default: a card if there is one
 * @param precision of training; default float32
 * @param compile whether training uses {@code torch.compile}; default false
 * @param environment variables of the process, beside the few that are passed on
 * @param limits of the process; each that is left out is wide enough for a large model
 */
public record EngineRules(
    Kind kind,
    String python,
    String device,
    Precision precision,
    Boolean compile,
    Map<String, String> environment,
    Limits limits) {
  /** The default. */
  public static final EngineRules DL4J = of("dl4j");

  private static final long MINUTE_MILLIS = 60_000;

  /** Which engine. */
  public enum Kind {
    /** The site's own, and the reference. */
    DL4J,
    /** PyTorch in a process of its own. It refuses the jobs that it cannot train. */
    PYTORCH,
    /** PyTorch where it works on the card and can train the job; else DL4J. */
    AUTO;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** The numbers of forward and backward pass. Parameters and optimizer are always float32. */
  public enum Precision {
    FLOAT32,
    BF16;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * Bounds of the process.
   *
   * @param silenceMillis for its start and for one step, which may compile; default 10 minutes
   * @param memoryBytes of the machine, not of the card; default: all
   */
  public record Limits(Long silenceMillis, Long memoryBytes) {
    /** Fills defaults and checks both. */
    public Limits {
      silenceMillis = Objects.requireNonNullElse(silenceMillis, 10 * MINUTE_MILLIS);
      var unusedChecked = new ProcessLimits(null, null, silenceMillis, null, memoryBytes);
    }

    /** A task has no bound of its own: the site knows its steps, and each has one. */
    ProcessLimits ofProcess() {
      return new ProcessLimits(
          Math.min(silenceMillis, ProcessLimits.LONGEST_START_MILLIS),
          ProcessLimits.LONGEST_MILLIS,
          silenceMillis,
          null,
          Objects.requireNonNullElse(memoryBytes, ProcessLimits.MOST_MEMORY));
    }
  }

  /** Fills defaults and checks that the keys belong to the kind. */
  @JsonCreator(mode = JsonCreator.Mode.PROPERTIES)
  public EngineRules {
    kind = Objects.requireNonNullElse(kind, Kind.DL4J);
    if (kind == Kind.DL4J) {
      if (Stream.of(python, device, precision, compile, environment, limits)
          .anyMatch(Objects::nonNull)) {
        throw new IllegalArgumentException(
            "engine has keys for PyTorch but its kind is dl4j: add kind: pytorch, or kind: auto");
      }
    } else {
      String usual = System.getenv().getOrDefault("TRIBUTARY_PYTHON", "");
      python = Objects.requireNonNullElse(python, usual.isBlank() ? "python3" : usual);
      precision = Objects.requireNonNullElse(precision, Precision.FLOAT32);
      compile = Boolean.TRUE.equals(compile);
      environment = environment == null ? Map.of() : environment;
      limits = limits == null ? new Limits(null, null) : limits;
      if (python.isBlank() || (python + environment).contains("\0")) {
        throw new IllegalArgumentException(
            "engine.python is empty, or it or engine.environment has a NUL character: name a program");
      }
      if (kind == Kind.AUTO) {
        Checks.absent("engine.device", device, "engine.kind pytorch");
      }
      if (device != null && !Pattern.matches("cpu|cuda(:(0|[1-9][0-9]?))?", device)) {
        throw new IllegalArgumentException(
            "engine.device is " + device + " but must be cpu, cuda, or cuda:N with N from 0");
      }
    }
  }

  /** An engine with its defaults, by the name of its kind. */
  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  public static EngineRules of(String kind) {
    for (Kind each : Kind.values()) {
      if (each.toString().equals(kind)) {
        return new EngineRules(each, null, null, null, null, null, null);
      }
    }
    throw new IllegalArgumentException("engine is " + kind + " but must be dl4j, pytorch or auto");
  }

  /** The same, the path of its Python relative to a directory. */
  public EngineRules resolvedAgainst(Path directory) {
    if (python == null || !(python.contains("/") || python.contains(File.separator))) {
      return this;
    }
    String path = directory.resolve(python).normalize().toString();
    return new EngineRules(kind, path, device, precision, compile, environment, limits);
  }

  /** The variables of a process on so many threads. */
  Map<String, String> variables(int threads) {
    Map<String, String> all = new TreeMap<>();
    all.put("OMP_NUM_THREADS", Integer.toString(threads));
    all.put("CUDA_DEVICE_ORDER", "PCI_BUS_ID"); // as the driver counts
    all.putAll(environment);
    return all;
  }
}
