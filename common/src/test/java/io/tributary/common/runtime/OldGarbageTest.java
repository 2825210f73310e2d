package io.tributary.common.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class OldGarbageTest {

  @Test
  void eachRoundsWeightsAreCollectedLongBeforeTheHeapIsFull() throws Exception {
    Process site =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-Xms32m",
                "-Xmx2g",
                "-XX:MaxNewSize=48m",
                "-cp",
                System.getProperty("java.class.path"),
                Rounds.class.getName())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    String said = site.inputReader(StandardCharsets.UTF_8).readAllAsString();
    assertThat(site.waitFor()).isZero();
    assertThat(Integer.parseInt(said.strip())).as("rounds, of which 12 fit").isLessThan(5);
  }

  /** Replaces weights that are too large for the young generation, until the first are gone. */
  static final class Rounds {
    private static float[] weights = new float[40_000_000];

    public static void main(String[] arguments) throws InterruptedException {
      OldGarbage.watch();
      ReferenceQueue<float[]> gone = new ReferenceQueue<>();
      WeakReference<float[]> first = new WeakReference<>(weights, gone);
      int rounds = 0;
      do {
        weights = new float[40_000_000];
        rounds++;
      } while (!first.equals(gone.remove(5_000)));
      System.out.println(rounds);
    }
  }
}
