package io.tributary.lab.finetune;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.predict.Prediction;
import io.tributary.client.predict.TrainedModel;
import io.tributary.common.config.ThreadsVariable;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.Json;
import io.tributary.lab.bench.PyTorchPeer;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Classifies the same texts by turns with our Java API, and with peers on the model's export and on
 * its plain base.
 */
public final class PredictionComparison {
  private final Path directory;
  private final Path export;
  private final String base;
  private final List<String> texts;
  private final TrainedModel model;

  /**
   * One side's figures.
   *
   * @param seconds of each timed turn
   * @param difference the largest between its probabilities and ours; null for the plain base,
   *     which has other weights
   */
  public record Side(
      String name, List<Double> seconds, double textsPerSecond, @Nullable Double difference) {}

  /** All sides, on so many texts. */
  public record Result(
      int texts,
      Side ours,
      Side transformers,
      Side onnxRuntime,
      Side plainTransformers,
      Side plainOnnxRuntime) {}

  /** Makes a classifier with random adapters, which cost as much as trained ones. */
  public PredictionComparison(Material material, Path directory) throws IOException {
    this.directory = directory;
    this.export = directory.resolve("export");
    this.base = material.model();
    this.texts = material.column("text");
    // The peers know no windows.
    JobSpec job =
        JobFiles.fromYaml(
            "{name: bench, model: {from: %s, head: {window: 0}}, data: {classes: %s}}"
                .formatted(Json.of(material.model()), Json.of(material.sortedClasses())),
            Path.of(""),
            "the benchmark");
    float[] weights = FirstWeights.of(job);
    Random random = new Random(0);
    for (int i = 0; i < weights.length; i++) {
      weights[i] += (float) (0.02 * random.nextGaussian());
    }
    ModelExport.plan(
            job.name(), job.modelConfig(), ModelExport.Format.SAFETENSORS, WeightType.F32, export)
        .write(weights, export);
    ModelDirectory own = new ModelDirectory(Files.createDirectory(directory.resolve("model")));
    ModelDirectory.write(own.unsealedFile("new"), weights);
    own.describe(
        ModelDescription.of(
            job.name(), 1, own.seal(own.unsealedFile("new"), weights.length), job.modelConfig()));
    this.model = TrainedModel.open(own.path());
  }

  /** Takes one turn to warm up, and then the timed ones. */
  public Result run(String python, int turns) throws IOException {
    Path file = Files.writeString(directory.resolve("texts.json"), Json.of(texts));
    try (var predictor = model.textPredictor(Prediction.Classification.class);
        MeasuredProcess transformers = peer(python, "transformers", file, "export");
        MeasuredProcess onnx = peer(python, "onnxruntime", file, "export");
        MeasuredProcess plain = peer(python, "transformers", file, "plain");
        MeasuredProcess plainOnnx = peer(python, "onnxruntime", file, "plain")) {
      List<JsonNode> ours = new ArrayList<>();
      List<JsonNode> ofTransformers = new ArrayList<>();
      List<JsonNode> ofOnnx = new ArrayList<>();
      List<JsonNode> ofPlain = new ArrayList<>();
      List<JsonNode> ofPlainOnnx = new ArrayList<>();
      for (int turn = 0; turn <= turns; turn++) {
        LiveLine.show("turn %s of %s".formatted(turn + 1, turns + 1));
        long began = System.nanoTime();
        var answers = predictor.predictAll(texts);
        double seconds = (System.nanoTime() - began) / 1e9;
        ours.add(
            Json.MAPPER.valueToTree(
                Map.of(
                    "name",
                    "Tributary",
                    "seconds",
                    seconds,
                    "probabilities",
                    answers.stream().map(each -> each.probabilities().values()).toList())));
        ofOnnx.add(onnx.ask());
        ofTransformers.add(transformers.ask());
        ofPlainOnnx.add(plainOnnx.ask());
        ofPlain.add(plain.ask());
      }
      return new Result(
          texts.size(),
          side(ours, ours.get(0)),
          side(ofTransformers, ours.get(0)),
          side(ofOnnx, ours.get(0)),
          side(ofPlain, null),
          side(ofPlainOnnx, null));
    }
  }

  private MeasuredProcess peer(String python, String name, Path file, String kind)
      throws IOException {
    int threads = ThreadsVariable.orAllCores();
    return new MeasuredProcess(
        name,
        PyTorchPeer.builder(
            PyTorchPeer.command(
                python,
                "predict_turns.py",
                Stream.of(
                    name,
                    kind.equals("plain") ? base : export,
                    file,
                    threads,
                    kind,
                    Files.createTempDirectory(directory, name))),
            threads),
        directory);
  }

  private Side side(List<JsonNode> turns, @Nullable JsonNode ours) {
    List<Double> seconds =
        turns.stream().skip(1).map(turn -> turn.get("seconds").asDouble()).toList();
    return new Side(
        turns.get(0).get("name").asText(),
        seconds,
        texts.size() / seconds.stream().mapToDouble(each -> each).average().orElseThrow(),
        ours == null ? null : difference(probabilities(ours), probabilities(turns.get(0))));
  }

  private static double difference(double[] expected, double[] found) {
    return IntStream.range(0, expected.length)
        .mapToDouble(i -> Math.abs(expected[i] - found[i]))
        .max()
        .orElseThrow();
  }

  private static double[] probabilities(JsonNode turn) {
    return turn.get("probabilities")
        .valueStream()
        .flatMap(JsonNode::valueStream)
        .mapToDouble(JsonNode::asDouble)
        .toArray();
  }
}
