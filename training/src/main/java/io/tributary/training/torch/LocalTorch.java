package io.tributary.training.torch;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.Architecture;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.TuningRules;
import java.io.File;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * The PyTorch of commands and simulations, which have no site's file: {@code TRIBUTARY_PYTHON} and
 * {@code TRIBUTARY_ENGINE}, or the system properties {@code tributary.python} and {@code
 * tributary.engine}.
 */
public final class LocalTorch {
  private static final long SILENCE_MILLIS = 3_600_000;
  private static final Map<String, TorchRuntime> BY_PYTHON = new ConcurrentHashMap<>();

  private LocalTorch() {}

  /** Whether PyTorch computes a model here. */
  public static boolean computes(ModelConfig model) {
    if (model.base() == null) {
      return false;
    }
    String engine = setting("engine", "dl4j");
    if (!engine.equals("dl4j") && !engine.equals("pytorch")) {
      throw UserErrorException.usage(
          "TRIBUTARY_ENGINE is " + OneLine.of(engine) + " but must be dl4j or pytorch");
    }
    return engine.equals("pytorch")
        || Architecture.of(model).isPresent()
        || TuningRules.quantizesBase(model);
  }

  /** Shared by the whole process: never close it. */
  public static TorchRuntime runtime() {
    return BY_PYTHON.computeIfAbsent(
        setting("python", File.separatorChar == '\\' ? "python" : "python3"),
        python ->
            new TorchRuntime(
                arguments ->
                    new ProcessBuilder(
                        Stream.concat(Stream.of(python), arguments.stream()).toList()),
                new TorchRuntime.Options(null, false, SILENCE_MILLIS),
                reason ->
                    UserErrorException.failed(
                        "this model runs on the PyTorch engine (%s; TRIBUTARY_PYTHON names another), but %s"
                            .formatted(python, reason))));
  }

  private static String setting(String name, String otherwise) {
    String stated =
        System.getProperty(
            "tributary." + name, System.getenv("TRIBUTARY_" + name.toUpperCase(Locale.ROOT)));
    return stated == null || stated.isBlank() ? otherwise : stated;
  }
}
