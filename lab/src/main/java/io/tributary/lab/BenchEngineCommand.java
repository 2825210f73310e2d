package io.tributary.lab;

import io.tributary.cli.progress.Counted;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.process.EngineRules;
import io.tributary.client.process.TorchTrainer;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.TrainingTask;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.tls.SiteName;
import io.tributary.common.usage.Require;
import io.tributary.lab.bench.PyTorchPeer;
import io.tributary.lab.swarm.Median;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench engine}. */
@Command(
    name = "engine",
    description = {
      "Time whole tasks of `engine: pytorch` on the CPU, in turns with a plain PyTorch loop.",
      "Our time includes drawing the batches, and the parameters' way there and back."
    },
    footer = {"", "Example:", "  tributary bench engine --preset bert-minilm --batch 8"})
final class BenchEngineCommand extends Benchmark {
  private static final int MAX_COUNT = 10_000;
  private static final int TEXTS = 200;

  @Option(
      names = "--preset",
      description = "A decoder, or an encoder as a classifier. Default: ${DEFAULT-VALUE}.")
  private String preset = "gpt-small";

  @Option(names = "--batch", description = "Sequences a step. Default: ${DEFAULT-VALUE}.")
  private int batch = 16;

  @Option(names = "--threads", description = "Of PyTorch. Default: ${DEFAULT-VALUE}.")
  private int threads = 2;

  @Option(names = "--steps", description = "Of a task. Default: ${DEFAULT-VALUE}.")
  private int steps = 12;

  @Option(names = "--turns", description = "Of each side. Default: ${DEFAULT-VALUE}.")
  private int turns = 3;

  @Option(names = "--python", description = "With PyTorch, for both. Default: the system's.")
  private String python;

  private record Result(
      String peer, List<Double> stepMillis, List<Double> peerStepMillis, List<Double> ratios) {}

  @Override
  public Integer call() throws IOException, InterruptedException {
    Map.of("--batch", batch, "--threads", threads, "--steps", steps, "--turns", turns)
        .forEach((name, value) -> Require.range(name, value, 1, MAX_COUNT));
    boolean classifies = !Require.checked(() -> TransformerConfig.preset(preset)).causal();
    JobSpec job =
        JobSpec.fromYaml(
            """
            name: bench
            rounds: 1
            round: {cohort: 1}
            local: {learning-rate: 0.0001, batch-size: %s, steps: %s}
            model: {preset: %s, tokenizer: bytes%s}
            """
                    .formatted(
                        batch, steps, preset, classifies ? ", head: {kind: classification}" : "")
                + (classifies ? "data: {label: {classes: [a, b]}}" : ""));
    PyTorchPeer peer =
        PyTorchPeer.find(python, (TransformerConfig) job.modelConfig(), batch, threads, steps);
    EngineRules rules =
        new EngineRules(
            EngineRules.Kind.PYTORCH,
            peer.python(),
            "cpu",
            null,
            null,
            PyTorchPeer.environment(),
            null);
    float[] weights = InitialWeights.create(job.modelConfig().layout(), 1);
    Result result =
        new Result(peer.name(), new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    try (ScratchDirectory scratch = ScratchDirectory.create("bench-engine");
        LocalTrainer trainer =
            TorchTrainer.choose(
                rules, new ModelTrainer(texts(scratch.path())), threads, scratch.path())) {
      for (int turn = 0; turn <= turns; turn++) { // the first warms up
        long begun = System.nanoTime();
        var unused =
            trainer.train(
                new TrainingTask(job, 1, new SiteName("bench"), weights),
                new Counted().task("step"));
        double millis = (System.nanoTime() - begun) / 1e6 / steps;
        if (turn > 0) {
          double peerMillis = peer.step().millis();
          result.stepMillis().add(millis);
          result.peerStepMillis().add(peerMillis);
          result.ratios().add(millis / peerMillis);
        }
      }
    }
    return print(
        result,
        out ->
            out.printf(
                Locale.ROOT,
                "%s, batch %d, %d thread(s): a step takes %.0f ms, and %.0f ms in a plain loop (%s): %.2f times that%n",
                preset,
                batch,
                threads,
                Median.of(result.stepMillis()),
                Median.of(result.peerStepMillis()),
                peer.name(),
                Median.of(result.ratios())));
  }

  /** Each text fills the context, as the peer's do. */
  private static SiteData texts(Path directory) throws IOException {
    Random random = new Random(1);
    StringBuilder table = new StringBuilder("text,label\n");
    for (int text = 0; text < TEXTS; text++) {
      random.ints(1_000, 'a', 'z').forEach(table::appendCodePoint);
      table.append(text % 2 == 0 ? ",a\n" : ",b\n");
    }
    Path file = Files.writeString(directory.resolve("texts.csv"), table);
    Map<String, String> keys =
        Map.of("path", file.toString(), "format", "csv", "text", "text", "label", "label");
    return SiteData.read(
        ConfigReader.readJson(ConfigReader.toCanonicalJson(keys), DataSource.class, "texts"), null);
  }
}
