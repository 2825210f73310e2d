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
import org.jspecify.annotations.Nullable;

/** Answers the same prompts by turns with our Java API, and with peers on the model's exports. */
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

  /**
   * All sides, on so many prompts.
   *
   * @param llamaCpp null unless it is built for this processor
   * @param leftOut why not
   */
  public record Result(
      int prompts,
      Side ours,
      Side transformers,
      @Nullable Side llamaCpp,
      @Nullable String leftOut) {}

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
    Path merged = export(ModelExport.Format.SAFETENSORS, WeightType.F32, "merged");
    Path gguf = export(ModelExport.Format.GGUF, WeightType.F16, "model.gguf");
    try (var predictor =
            TrainedModel.open(model.path()).textPredictor(Prediction.Generation.class, MAX_TOKENS);
        MeasuredProcess transformers = peer(python, "transformers", merged, file);
        MeasuredProcess llama = peer(python, "llama.cpp", gguf, file)) {
      List<JsonNode> ours = new ArrayList<>();
      List<JsonNode> ofTransformers = new ArrayList<>();
      List<JsonNode> ofLlama = new ArrayList<>();
      for (List<String> turn : plan) {
        LiveLine.show("turn %s of %s".formatted(ours.size() + 1, plan.size()));
        ours.add(answer(predictor, turn));
        ofLlama.add(llama.ask());
        ofTransformers.add(transformers.ask());
      }
      JsonNode expected = ours.get(1);
      String leftOut = ofLlama.get(0).path("leftOut").textValue();
      return new Result(
          prompts.size(),
          side(ours, expected),
          side(ofTransformers, expected),
          leftOut == null ? side(ofLlama, expected) : null,
          leftOut);
    }
  }

  private Path export(ModelExport.Format format, WeightType type, String name) throws IOException {
    ModelDescription description = model.description();
    Path out = directory.resolve(name);
    ModelExport.plan(description, format, type, model.path().resolve(ModelDirectory.TOKENIZER_FILE))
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

  private MeasuredProcess peer(String python, String name, Path export, Path turns)
      throws IOException {
    int threads = ThreadsVariable.orAllCores();
    return new MeasuredProcess(
        name,
        PyTorchPeer.builder(
            PyTorchPeer.command(
                python, "answer_turns.py", Stream.of(name, export, turns, threads, MAX_TOKENS)),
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
