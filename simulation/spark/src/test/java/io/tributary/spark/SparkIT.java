package io.tributary.spark;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A small transformer, with dropouts, on one machine and on Spark: the model is always the same.
 */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Tag("slow")
class SparkIT {
  private static final String TRIBUTARY = "../../cli/target/tributary/bin/tributary";
  private static final String SPARK = Path.of("target/spark").toAbsolutePath().toString();
  @TempDir Path directory;
  private final Map<String, Process> processes = new HashMap<>();

  @AfterEach
  void endAll() {
    List<ProcessHandle> all =
        processes.values().stream()
            .flatMap(process -> Stream.concat(Stream.of(process.toHandle()), process.descendants()))
            .toList();
    all.forEach(ProcessHandle::destroyForcibly);
    processes.values().forEach(process -> process.onExit().join());
  }

  /** Spark speculates only on another host, so each worker has an address of its own. */
  private void start(String name, String host, String words) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(words.split(" "))
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve(name + ".log").toFile());
    builder
        .environment()
        .putAll(
            Map.of(
                "SPARK_HOME",
                SPARK,
                "SPARK_LOCAL_IP",
                host,
                "SPARK_LOCAL_HOSTNAME",
                host,
                "SPARK_LOG_LEVEL",
                "info",
                "SPARK_LOCAL_DIRS",
                directory.toString(),
                "JAVA_TOOL_OPTIONS",
                "-XX:TieredStopAtLevel=1"));
    processes.put(name, builder.start());
  }

  private String log(String name) throws IOException {
    return Files.readString(directory.resolve(name + ".log"), StandardCharsets.ISO_8859_1);
  }

  private String await(String name, String pattern) throws Exception {
    while (true) {
      boolean alive = processes.get(name).isAlive();
      String log = log(name);
      Matcher found = Pattern.compile(pattern).matcher(log);
      if (found.find()) {
        return found.group();
      }
      assertThat(alive)
          .as(
              "%s before the end of %s:%n%s",
              pattern, name, log.substring(Math.max(0, log.length() - 4000)))
          .isTrue();
      TimeUnit.MILLISECONDS.sleep(50); // polling another process
    }
  }

  private void simulate(String name, String launcher, String more) throws IOException {
    start(
        name,
        "127.0.0.1",
        "%s simulate --job %s --sites 12 --dropout 0.1 --out %s %s"
            .formatted(launcher, directory.resolve("job.yaml"), directory.resolve(name), more));
  }

  private String model(String name) throws Exception {
    String model = await(name, "Model [0-9a-f]{64}");
    assertThat(processes.get(name).waitFor()).isZero();
    return model;
  }

  private static void signal(String signal, ProcessHandle process) throws Exception {
    assertThat(
            new ProcessBuilder("sh", "-c", "kill -" + signal + " " + process.pid())
                .start()
                .waitFor())
        .isZero();
  }

  @Test
  void theRunsOfASweepDoNotMeetInOneLocalExecutor() throws Exception {
    String sweep =
        TRIBUTARY
            + " sweep --job ../../examples/patients/job.yaml --data ../../examples/patients/north.csv"
            + " --sites 3 --rounds 2 --seeds 1 --vary local.learning-rate=0.01,0.1 --out ";
    start("alone", "127.0.0.1", sweep + directory.resolve("alone"));
    start("spark", "127.0.0.1", sweep + directory.resolve("spark") + " --cluster local[2]");
    String digest = "Digest [0-9a-f]{64}";
    assertThat(await("spark", digest)).isEqualTo(await("alone", digest));
  }

  @Test
  @Tag("heavy")
  void noClusterAndNoFaultChangesABit() throws Exception {
    Files.writeString(
        directory.resolve("job.yaml"),
        """
        name: parity
        rounds: 10
        model: {width: 16, layers: 1, heads: 2, feed-forward-width: 32, context-length: 32}
        data: {held-out-share: 0.02}
        local: {learning-rate: 0.01, batch-size: 8, steps: 10}
        round: {cohort: 12}
        aggregation: {max-norm-ratio: 1}
        """);
    simulate("alone", TRIBUTARY, "");
    String model = model("alone");
    simulate("one", TRIBUTARY, "--cluster local[1]");
    simulate("two", TRIBUTARY, "--cluster local[2]");
    assertThat(List.of(model("one"), model("two"))).containsOnly(model);

    String daemon = SPARK + "/bin/spark-class org.apache.spark.deploy.";
    Path settings =
        Files.writeString(
            directory.resolve("spark.conf"),
            """
            spark.master.rest.enabled false
            spark.log.level INFO
            spark.scheduler.minRegisteredResourcesRatio 1
            spark.scheduler.maxRegisteredResourcesWaitingTime 300s
            spark.cores.max 2
            spark.speculation.quantile 0.1
            spark.speculation.efficiency.enabled false
            """);
    start(
        "master",
        "127.0.0.1",
        daemon
            + "master.Master --host 127.0.0.1 --port 0 --webui-port 0 --properties-file "
            + settings);
    String master = await("master", "spark://127.0.0.1:[1-9]\\d+");
    for (String host : List.of("127.0.0.2", "127.0.0.3")) {
      start(
          host,
          host,
          daemon
              + "worker.Worker --cores 1 --memory 1g --webui-port 0 --work-dir "
              + directory.resolve(host)
              + " "
              + master);
    }
    String submit =
        SPARK
            + "/bin/spark-submit --master "
            + master
            + " --properties-file "
            + settings
            + " --conf spark.speculation=%s target/tributary-spark.jar";
    simulate("calm", submit.formatted(false), "");
    assertThat(model("calm")).isEqualTo(model);
    assertThat(log("calm"))
        .containsPattern("Finished task .* on 127.0.0.2")
        .containsPattern("Finished task .* on 127.0.0.3");

    simulate("faults", submit.formatted(true), "");
    await("faults", " 1  committed");
    ProcessHandle executor =
        processes
            .get("127.0.0.3")
            .children()
            .max(Comparator.comparing(child -> child.info().startInstant().orElse(Instant.MIN)))
            .orElseThrow();
    int before = log("faults").length();
    signal(
        "STOP",
        executor); // a straggler, until a copy of its task is started; then it dies with that task
    for (int looks = 1;
        !log("faults").substring(before).contains("(on 127.0.0.3) as speculatable");
        looks++) {
      assertThat(processes.get("faults").isAlive()).isTrue();
      if (looks % 100 == 0) {
        signal("CONT", executor); // the other one may wait for a block of it
      }
      TimeUnit.MILLISECONDS.sleep(100); // polling another process
      signal("STOP", executor);
    }
    signal("KILL", executor);
    await("faults", "(?s)Lost executor.* committed");
    processes.get("faults").destroyForcibly().waitFor();
    assertThat(log("faults")).doesNotContain("completed after");
    simulate("faults", submit.formatted(true), "");
    assertThat(model("faults")).isEqualTo(model);
  }
}
