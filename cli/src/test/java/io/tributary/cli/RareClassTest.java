package io.tributary.cli;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class RareClassTest {
  private static final String SCRATCH =
      "preset: gpt-tiny, stack: encoder, head: {kind: classification}, width: 8, layers: 1,"
          + " heads: 2, feed-forward-width: 8, context-length: 8";

  @TempDir Path directory;

  @Test
  void aSimulationFindsTheRareClassOnlyWithItsWeight() throws IOException {
    Workspace here = new Workspace(directory);
    Files.createDirectories(directory.resolve("sites"));
    here.write("sites/large.csv", notes(36));
    here.write("sites/small.csv", notes(12));
    here.write("new.csv", "text\ncough 50\nfine 50\n");
    for (int weight : new int[] {1, 14}) {
      here.write(
          "job.yaml",
          """
          {name: a, rounds: 3, round: {cohort: 2}, model: {%s}, data: {classes: [well, ill]},
           local: {learning-rate: 0.01, batch-size: 32, steps: 20, class-weights: {ill: %d}}}
          """
              .formatted(SCRATCH, weight));
      here.run(0, "simulate --job ~job.yaml --data ~sites --out ~run" + weight);
      here.run(0, "predict --model ~run%d --data ~new.csv --out ~%<d.csv".formatted(weight));
      assertThat(Files.readAllLines(directory.resolve(weight + ".csv")).stream().skip(1))
          .map(line -> line.contains("ill"))
          .containsExactly(weight > 1, false);
    }
  }

  /**
   * All who are ill have a cough, but most with a cough are well. The texts are numbered, because
   * the validation set takes all copies of a text.
   */
  private static String notes(int numbers) {
    String rows = "cough #,ill\n" + "cough #,well\n".repeat(4) + "fine #,well\n".repeat(10);
    return IntStream.range(10, 10 + numbers)
        .mapToObj(number -> rows.replace("#", Integer.toString(number)))
        .collect(joining("", "text,label\n", ""));
  }
}
