package io.tributary.lab.serving;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.usage.Require;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The programs of a build of llama.cpp. */
public record LlamaCpp(Path programs) {
  /** For each of its slots. */
  private static final int CONTEXT = 2_048;

  /** Refuses a build for any processor, which is many times slower than what people run. */
  public void requireNative() throws IOException, InterruptedException {
    for (String program : List.of("llama-server", "llama-quantize")) {
      Require.that(
          Files.isExecutable(programs.resolve(program)),
          programs + " has no " + program + ": docs/benchmarks.md says how to build it");
    }
    String best = bestInstructions();
    // It names its instructions before it misses the model.
    Require.that(
        run(List.of(server(), "--verbose", "-m", server() + ".absent", "--port", "0"))
            .contains(best + " = 1"),
        server() + " is built without " + best + ": docs/benchmarks.md says how to build it");
  }

  /** As llama.cpp names them. */
  private static String bestInstructions() throws IOException {
    Path described = Path.of("/proc/cpuinfo");
    if (System.getProperty("os.arch").equals("aarch64")) {
      return "NEON";
    }
    return Files.exists(described) && Files.readString(described).contains("avx512f")
        ? "AVX512"
        : "AVX2";
  }

  private String server() {
    return programs.resolve("llama-server").toString();
  }

  /** Its defaults, with a slot for each client. */
  List<String> serving(Path model, int threads, int clients) {
    return List.of(
        server(),
        "--jinja",
        "--model",
        model.toString(),
        "--threads",
        Integer.toString(threads),
        "--parallel",
        Integer.toString(clients),
        "--ctx-size",
        Integer.toString(clients * CONTEXT));
  }

  Path quantize(Path model) throws IOException, InterruptedException {
    Path out = model.resolveSibling("q8_0.gguf");
    String printed =
        run(
            List.of(
                programs.resolve("llama-quantize").toString(),
                model.toString(),
                out.toString(),
                "Q8_0"));
    if (!Files.exists(out)) {
      throw UserErrorException.failed(
          "llama-quantize has failed: " + printed.lines().reduce("", (_, last) -> last));
    }
    return out;
  }

  private static String run(List<String> command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    process.waitFor();
    return printed;
  }
}
