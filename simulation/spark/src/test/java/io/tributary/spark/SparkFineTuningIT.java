package io.tributary.spark;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A classifier with {@code model.from}, on an executor process that has no copy of the base model.
 */
@Tag("slow")
@Timeout(1200)
class SparkFineTuningIT {
  private static final Path TRIBUTARY =
      Path.of("../../cli/target/tributary/bin/tributary").toAbsolutePath();
  private static final Path SPARK = Path.of("target/spark").toAbsolutePath();
  @TempDir Path directory;

  private String run(Path program, String words) throws Exception {
    Path log = directory.resolve("log");
    ProcessBuilder builder =
        new ProcessBuilder((program + " " + words).split(" "))
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    builder.environment().put("SPARK_LOCAL_IP", "127.0.0.1");
    builder.environment().put("TRIBUTARY_CACHE", directory.resolve("cache").toString());
    Process process = builder.start();
    try {
      assertThat(process.waitFor()).as("%s", Files.readString(log)).isZero();
      return Files.readString(log);
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  @Test
  @Tag("heavy")
  void anExecutorGetsTheBaseAndGivesTheSameModel() throws Exception {
    Files.createDirectory(directory.resolve("sites"));
    for (String site : List.of("north", "south")) {
      Files.writeString(
          directory.resolve("sites/" + site + ".csv"),
          IntStream.range(0, 40)
              .mapToObj(i -> "review " + i + " of the " + site + (i % 2 == 0 ? ",bad" : ",good"))
              .collect(Collectors.joining("\n", "text,label\n", "")));
    }
    Files.writeString(
        directory.resolve("first.yaml"),
        """
        name: first
        rounds: 1
        model: {width: 8, layers: 1, heads: 2, feed-forward-width: 16, context-length: 32}
        local: {learning-rate: 0.01, batch-size: 2, steps: 1}
        round: {cohort: 2}
        """);
    Files.writeString(
        directory.resolve("job.yaml"),
        """
        name: tuned
        rounds: 2
        model: {from: tiny, tuning: {kind: lora}}
        data: {classes: [bad, good]}
        local: {batch-size: 2, steps: 2}
        """);
    run(TRIBUTARY, "simulate --job first.yaml --data sites --out first");
    run(TRIBUTARY, "model export --model first --format safetensors --out tiny");
    assertSameOnAnExecutor("simulate --job job.yaml --data sites");
  }

  @Test
  @Tag("heavy")
  void anExecutorGetsTheImagesToo() throws Exception {
    for (String site : List.of("north", "south")) {
      Path from = Path.of("../../examples/pictures", site).toAbsolutePath();
      try (Stream<Path> all = Files.walk(from)) {
        for (Path file : all.toList()) {
          Files.copy(
              file,
              Files.createDirectories(directory.resolve("sites"))
                  .resolve(site)
                  .resolve(from.relativize(file)));
        }
      }
    }
    Files.writeString(
        directory.resolve("job.yaml"),
        "{name: images, rounds: 2, model: {from: '%s'}, data: {classes: [clear, spot], augment: true}}"
            .formatted(Path.of("../../cli/src/test/resources/vision/dinov2").toAbsolutePath()));
    assertSameOnAnExecutor("simulate --job job.yaml --data sites");
  }

  private void assertSameOnAnExecutor(String simulate) throws Exception {
    Matcher model = Pattern.compile("Model [0-9a-f]{64}").matcher(run(TRIBUTARY, simulate));
    assertThat(model.find()).isTrue();
    assertThat(
            run(
                SPARK.resolve("bin/spark-submit"),
                "--master local-cluster[1,1,1024] --conf spark.executorEnv.TRIBUTARY_CACHE=%s %s %s"
                    .formatted(
                        directory.resolve("empty"),
                        SPARK.resolveSibling("tributary-spark.jar"),
                        simulate)))
        .contains(model.group());
  }
}
