package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Training on all cores beside something else that needs one of them. */
@Tag("slow")
@Tag("measures")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class BusyCoreIT {
  private static final int PAIRS = 3;

  @TempDir private Path directory;

  /** Threads that spin while they wait for the one whose core is busy once took five times. */
  @Test
  void oneThreadAndTwoBothTrainBesideABusyCore() throws Exception {
    List<Double> ratios = new ArrayList<>();
    AtomicBoolean done = new AtomicBoolean();
    Thread busy =
        new Thread(() -> {
          while (!done.get()) {
            Thread.onSpinWait();
          }
        });
    busy.start();
    try {
      for (int i = 0; i < PAIRS; i++) {
        double one = stepMillis(1);
        ratios.add(stepMillis(2) / one);
      }
    } finally {
      done.set(true);
      busy.join();
    }
    Collections.sort(ratios);
    System.out.printf(
        "BENCHMARK beside a busy core: two threads take %.2f x the time of one (%.2f to %.2f)%n",
        ratios.get(PAIRS / 2), ratios.get(0), ratios.get(PAIRS - 1));
  }

  private double stepMillis(int threads) throws IOException, InterruptedException {
    Path launcher = Path.of("run").toAbsolutePath();
    Path out = directory.resolve("out");
    Process bench =
        new ProcessBuilder(
                launcher.toString(),
                "bench",
                "train",
                "--steps",
                "20",
                "--threads",
                String.valueOf(threads),
                "--output",
                "json")
            .redirectErrorStream(true)
            .redirectOutput(out.toFile())
            .start();
    assertThat(bench.waitFor()).as(() -> out.toString()).isZero();
    List<String> lines = Files.readAllLines(out);
    JsonNode result = new ObjectMapper().readTree(lines.get(lines.size() - 1));
    assertThat(result.path("threads").asInt()).isEqualTo(threads);
    return result.required("stepMillisMedian").asDouble();
  }
}
