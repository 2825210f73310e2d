package io.tributary.lab.finetune;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.predict.Prediction;
import io.tributary.client.predict.Predictor;
import io.tributary.client.predict.TrainedModel;
import io.tributary.common.config.ThreadsVariable;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.Json;
import io.tributary.lab.bench.PyTorchPeer;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Answers the same prompts by turns with our Java API, and with transformers on the model's export.
 */
public final class AnswerComparison {
  private static final int WARMING_PROMPTS = 16;
  private static final int MAX_TOKENS = 200;

  private final ModelDirectory model;
  private final List<String> prompts;
  private final Path directory;

  /**
   * One side's figures.
   *
   * @param seconds the mean of the timed turns
   * @param same how many of its answers are ours
   */
  public record Side(String name, double seconds, long same) {}

  /** Both sides, on so many prompts. */
  public record Result(int prompts, Side ours, Side transformers) {}

  /** Takes a trained chat model, and JSON Lines whose rows have a prompt. */
  public AnswerComparison(Path model, Path prompts, Path directory) {
    this.model = ModelDirectory.at(model);
    this.prompts = new Material(model.toString(), prompts.toString(), false).column("prompt");
    this.directory = directory;
  }

  /** Takes a short turn to warm up, and then the timed ones. */
  public Result run(String python, int turns) throws IOException {
    List<List<String>> plan = new ArrayList<>(Collections.nCopies(turns, prompts));
    plan.add(0, prompts.subList(0, Math.min(WARMING_PROMPTS, prompts.size())));
    Path file = Files.writeString(directory.resolve("turns.json"), Json.of(plan));
    try (var predictor =
            TrainedModel.open(model.path()).textPredictor(Prediction.Generation.class, MAX_TOKENS);
        MeasuredProcess transformers = peer(python, export(), file)) {
      List<JsonNode> ours = new ArrayList<>();
      List<JsonNode> ofTransformers = new ArrayList<>();
      for (List<String> turn : plan) {
        LiveLine.show("turn %s of %s".formatted(ours.size() + 1, plan.size()));
        ours.add(answer(predictor, turn));
        ofTransformers.add(transformers.ask());
      }
      JsonNode expected = ours.get(1);
      return new Result(prompts.size(), side(ours, expected), side(ofTransformers, expected));
    }
  }

  private Path export() throws IOException {
    ModelDescription description = model.description();
    Path out = directory.resolve("merged");
    ModelExport.plan(
            description,
            ModelExport.Format.SAFETENSORS,
            WeightType.F32,
            model.path().resolve(ModelDirectory.TOKENIZER_FILE))
        .write(model.weights(description), out);
    return out;
  }

  private static JsonNode answer(
      Predictor<String, Prediction.Generation> predictor, List<String> turn) {
    long began = System.nanoTime();
    List<String> answers =
        predictor.predictAll(turn).stream().map(Prediction.Generation::text).toList();
    return Json.MAPPER.valueToTree(
        Map.of(
            "name", "Tributary", "seconds", (System.nanoTime() - began) / 1e9, "answers", answers));
  }

  private MeasuredProcess peer(String python, Path export, Path turns) throws IOException {
    int threads = ThreadsVariable.orAllCores();
    return new MeasuredProcess(
        "transformers",
        PyTorchPeer.builder(
            PyTorchPeer.command(
                python, "answer_turns.py", Stream.of(export, turns, threads, MAX_TOKENS)),
            threads),
        directory);
  }

  private Side side(List<JsonNode> turns, JsonNode ours) {
    JsonNode first = turns.get(1);
    return new Side(
        first.get("name").asText(),
        turns.stream()
            .skip(1)
            .mapToDouble(turn -> turn.get("seconds").asDouble())
            .average()
            .orElseThrow(),
        IntStream.range(0, prompts.size())
            .filter(i -> first.get("answers").get(i).equals(ours.get("answers").get(i)))
            .count());
  }
}
