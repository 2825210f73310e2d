package io.tributary.lab.finetune;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.cli.Distribution;
import io.tributary.cli.progress.LiveLine;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs one plan with us and with the peer, each in a process of its own, by turns. */
public final class StepComparison {
  private final Plan plan;
  private final double operations;
  private final Path directory;
  private final Path file;
  private final Path start;
  private final long tokens;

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
   * @param peer the faster of the eager and the compiled peer, with the eager one's memory, which
   *     holds no compiler
   * @param compilation what became of {@code torch.compile}
   * @param timeRatio ours ÷ the peer's, over all timed turns
   * @param shareOfLimit our useful operations a second ÷ those of the faster side's best matrix
   *     product
   */
  public record Result(
      Side ours, Side peer, double timeRatio, double shareOfLimit, String compilation) {}

  /** Fetches the model, and writes the plan into a directory. */
  public StepComparison(Workload workload, Material material, int turns, Path directory)
      throws IOException {
    JobSpec job = material.job(workload);
    this.plan = Plan.of(workload, material, job, turns);
    this.operations = plan.operations((TransformerConfig) job.modelConfig());
    this.tokens = plan.usefulTokens((TransformerConfig) job.modelConfig());
    this.start = directory.resolve(workload + "-start");
    FirstWeights.export(job, start);
    this.directory = directory;
    this.file =
        Files.write(directory.resolve(workload + ".json"), Json.MAPPER.writeValueAsBytes(plan));
  }

  /**
   * Measures us in several precisions beside one run of the peer.
   *
   * @param compiles whether a second peer tries {@code torch.compile}
   */
  public Map<Precision, Result> beside(
      String python, int threads, List<Precision> precisions, Precision ofPeer, boolean compiles)
      throws IOException {
    List<Runner> all = new ArrayList<>();
    try {
      for (Precision precision : precisions) {
        all.add(new Runner(ours(threads, precision), /* mayFail= */ false));
      }
      all.add(new Runner(peer(python, threads, ofPeer, "eager"), /* mayFail= */ false));
      if (compiles) {
        all.add(new Runner(peer(python, threads, ofPeer, "compiled"), /* mayFail= */ true));
      }
      byTurns(all);
      Side peer = all.get(precisions.size()).end();
      Runner last = all.get(all.size() - 1);
      String compilation = Objects.requireNonNullElse(last.failure, "not tried");
      if (compiles && last.failure == null) {
        Side compiled = last.end();
        double ratio = peer.tokensPerSecond() / compiled.tokensPerSecond();
        compilation = String.format(Locale.ROOT, "%.2f of the eager peer's time", ratio);
        peer = ratio < 1 ? Kinds.with(compiled, "peak-bytes", peer.peakBytes()) : peer;
      }
      Map<Precision, Result> results = new LinkedHashMap<>();
      for (int i = 0; i < precisions.size(); i++) {
        results.put(precisions.get(i), result(all.get(i).end(), peer, compilation));
      }
      return results;
    } finally {
      all.forEach(runner -> runner.process.close());
    }
  }

  private Result result(Side ours, Side peer, String compilation) {
    double gflops = operations / (double) tokens * ours.tokensPerSecond() / 1e9;
    return new Result(
        ours,
        peer,
        peer.tokensPerSecond() / ours.tokensPerSecond(),
        gflops / Math.max(ours.bestGflops(), peer.bestGflops()),
        compilation);
  }

  /** Measures only us. */
  public Side alone(int threads, Precision precision) throws IOException {
    try (MeasuredProcess ours = ours(threads, precision)) {
      Runner only = new Runner(ours, /* mayFail= */ false);
      byTurns(List.of(only));
      return only.end();
    }
  }

  private MeasuredProcess peer(String python, int threads, Precision precision, String mode)
      throws IOException {
    List<String> words =
        PyTorchPeer.command(
            python, "peft_turns.py", Stream.of(file, start, threads, precision, mode));
    return new MeasuredProcess(
        "the " + mode + " peer", PyTorchPeer.builder(words, threads), directory);
  }

  /** Started by the launcher, with a site's collector, heap and compiler. */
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
                "-XX:+UseSerialGC -Xms32m -XX:MaxRAMPercentage=75 -XX:MaxNewSize=48m -XX:MinHeapFreeRatio=10"
                    + " -XX:Tier4InvocationThreshold=200000 -XX:Tier4MinInvocationThreshold=30000 -XX:Tier4CompileThreshold=400000 -XX:Tier4BackEdgeThreshold=200000 -XX:ProfileMaturityPercentage=1"
                    + " -XX:CompileCommand=quiet -XX:CompileCommand=CompileThresholdScaling,com.sun.crypto.provider.CounterMode::*,0.01",
                "TRIBUTARY_MEMORY",
                "0"));
    builder.environment().remove("TRIBUTARY_THREADS");
    return new MeasuredProcess("Tributary", builder, directory);
  }

  private void byTurns(List<Runner> runners) throws IOException {
    int turns = plan.turns().size();
    for (int turn = 0; turn < turns; turn++) {
      LiveLine.show("%s: turn %s of %s".formatted(plan.workload(), turn + 1, turns));
      for (Runner runner : runners) {
        runner.take(turn);
      }
    }
  }

  /** One process, and the times of its turns. */
  private final class Runner {
    private final MeasuredProcess process;
    private final boolean mayFail;
    private final List<Double> seconds = new ArrayList<>();
    private double processorSeconds;
    private @Nullable String failure;

    Runner(MeasuredProcess process, boolean mayFail) {
      this.process = process;
      this.mayFail = mayFail;
    }

    void take(int turn) throws IOException {
      if (failure != null) {
        return;
      }
      try {
        double before = process.processorSeconds();
        double taken = process.ask().get("seconds").asDouble();
        if (turn >= Plan.WARMING_TURNS) {
          seconds.add(taken);
          processorSeconds += process.processorSeconds() - before;
        }
      } catch (UserErrorException e) {
        if (!mayFail) {
          throw e;
        }
        failure = e.getMessage();
      }
    }

    Side end() throws IOException {
      long peak = process.peakBytes();
      JsonNode end = process.ask();
      return new Side(
          end.get("name").asText(),
          seconds,
          processorSeconds,
          (double) tokens / seconds.stream().mapToDouble(each -> each).sum(),
          peak,
          end.hasNonNull("loss") ? end.get("loss").asDouble() : null,
          end.get("gflops").asDouble());
    }
  }
}
