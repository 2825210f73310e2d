package io.tributary.lab.finetune;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.cli.Distribution;
import io.tributary.cli.progress.LiveLine;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.Json;
import io.tributary.lab.bench.PyTorchPeer;
import io.tributary.simulation.Launcher;
import io.tributary.training.engine.Precision;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs one plan with us and with the peer, each in a process of its own, by turns. */
public final class StepComparison {
  private final Plan plan;
  private final double operations;
  private final Path directory;
  private final Path file;

  /** One side's figures. The loss is that of the validation set after the last turn. */
  public record Side(
      String name,
      List<Double> seconds,
      double processorSeconds,
      double tokensPerSecond,
      long peakBytes,
      @Nullable Double loss,
      double bestGflops) {}

  /**
   * Both sides.
   *
   * @param timeRatio ours ÷ the peer's, over all timed turns
   * @param shareOfLimit our useful operations a second ÷ those of the faster side's best matrix
   *     product
   */
  public record Result(Side ours, Side peer, double timeRatio, double shareOfLimit) {}

  /** Fetches the model, and writes the plan into a directory. */
  public StepComparison(Workload workload, Material material, int turns, Path directory)
      throws IOException {
    JobSpec job = material.job(workload, 1, 1);
    this.plan = Plan.of(workload, material, job, turns);
    this.operations = plan.operations((TransformerConfig) job.modelConfig());
    this.directory = directory;
    this.file =
        Files.write(directory.resolve(workload + ".json"), Json.MAPPER.writeValueAsBytes(plan));
  }

  /** Measures both. */
  public Result beside(String python, int threads, Precision precision) throws IOException {
    List<String> words =
        PyTorchPeer.command(python, "peft_turns.py", Stream.of(file, threads, precision));
    try (MeasuredProcess ours = ours(threads, precision);
        MeasuredProcess peer =
            new MeasuredProcess("the peer", PyTorchPeer.builder(words, threads), directory)) {
      List<Side> sides = byTurns(List.of(ours, peer));
      Side we = sides.get(0);
      Side they = sides.get(1);
      double gflops = operations / (double) plan.usefulTokens() * we.tokensPerSecond() / 1e9;
      return new Result(
          we,
          they,
          they.tokensPerSecond() / we.tokensPerSecond(),
          gflops / Math.max(we.bestGflops(), they.bestGflops()));
    }
  }

  /** Measures only us. */
  public Side alone(int threads, Precision precision) throws IOException {
    try (MeasuredProcess ours = ours(threads, precision)) {
      return byTurns(List.of(ours)).get(0);
    }
  }

  /** Started by the launcher, with a site's collector and heap. */
  private MeasuredProcess ours(int threads, Precision precision) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(
            Launcher.of(Distribution.path()).command().get(0),
            file.toString(),
            String.valueOf(threads),
            precision.toString());
    builder
        .environment()
        .putAll(
            Map.of(
                "TRIBUTARY_MAIN",
                OurTurns.class.getName(),
                "TRIBUTARY_CLASSES",
                Path.of(
                        URI.create(
                            OurTurns.class
                                .getProtectionDomain()
                                .getCodeSource()
                                .getLocation()
                                .toString()))
                    .toString(),
                "TRIBUTARY_LIMITS",
                "-XX:+UseSerialGC -Xms32m -XX:MaxRAMPercentage=75",
                "TRIBUTARY_MEMORY",
                "0"));
    builder.environment().remove("TRIBUTARY_THREADS");
    return new MeasuredProcess("Tributary", builder, directory);
  }

  private List<Side> byTurns(List<MeasuredProcess> processes) throws IOException {
    int turns = plan.turns().size();
    double[][] seconds = new double[processes.size()][turns];
    double[] processor = new double[processes.size()];
    for (int turn = 0; turn < turns; turn++) {
      LiveLine.show("%s: turn %s of %s".formatted(plan.workload(), turn + 1, turns));
      for (int side = 0; side < seconds.length; side++) {
        MeasuredProcess process = processes.get(side);
        double before = process.processorSeconds();
        seconds[side][turn] = process.ask().get("seconds").asDouble();
        processor[side] += turn < Plan.WARMING_TURNS ? 0 : process.processorSeconds() - before;
      }
    }
    List<Side> sides = new ArrayList<>();
    for (int side = 0; side < seconds.length; side++) {
      long peak = processes.get(side).peakBytes();
      JsonNode end = processes.get(side).ask();
      double[] timed = Arrays.copyOfRange(seconds[side], Plan.WARMING_TURNS, turns);
      sides.add(
          new Side(
              end.get("name").asText(),
              DoubleStream.of(timed).boxed().toList(),
              processor[side],
              (double) plan.usefulTokens() / DoubleStream.of(timed).sum(),
              peak,
              end.hasNonNull("loss") ? end.get("loss").asDouble() : null,
              end.get("gflops").asDouble()));
    }
    return sides;
  }
}
