package io.tributary.lab;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.NormRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Lists what a version makes of job files that leave their defaults open. {@code
 * lab/releases/record} runs this file on a release's own jars, so it may use only what 0.2.0 has.
 */
final class ResolvedJobs {
  private static final String CLASSES = "data: {classes: [ham, spam]}";
  private static final String PRIVATE = "privacy: {protect: record, epsilon: 3, delta: 1.0e-5}";
  private static final List<String> TASKS =
      List.of(
          "model: {from: decoder}",
          "model: {from: decoder, tuning: {kind: full}}",
          "model: {from: encoder}, " + CLASSES,
          "model: {from: encoder, tuning: {kind: head-only}}, " + CLASSES,
          "model: {from: encoder}, data: {entities: [PER]}",
          "model: {from: encoder}, objective: multi-label, " + CLASSES,
          "model: {from: dinov2}, " + CLASSES,
          "model: {preset: logistic-regression}, data: {features: [{name: x, range: [0, 9]}], label: {name: y, classes: [a, b]}}",
          "model: {preset: gpt-tiny}");
  private static final List<String> KEYS =
      List.of(
          "seed: 1",
          "rounds: 3",
          "rounds: 3, local: {optimizer: sgd}",
          "rounds: 3, update: {encoding: int8}",
          "rounds: 3, server: {optimizer: adam}",
          "rounds: 3, privacy: {masked: true}",
          "rounds: 3, " + PRIVATE,
          PRIVATE,
          "rounds: 2, round: {cohort: 4}, local: {learning-rate: 0.01, steps: 5}");

  private final Path directory;

  /** Takes an empty directory for the checkpoints, and the root of the checkout. */
  ResolvedJobs(Path directory, Path root) throws IOException {
    this.directory = directory;
    TransformerConfig decoder = new TransformerConfig(256, 16, 1, 2, 24, 600);
    write("decoder", decoder);
    write(
        "encoder",
        decoder
            .edit()
            .stack(Stack.ENCODER)
            .norm(NormRules.Kind.LAYER_NORM, NormRules.Place.AFTER)
            .feedForward(FeedForwardRules.of(FeedForwardRules.Kind.GELU_ERF))
            .head(HeadRules.languageModel(HeadRules.Kind.MASKED_LM, true))
            .build());
    Files.writeString(
        Files.createDirectory(directory.resolve("encoder/1_Pooling")).resolve("config.json"),
        "{\"pooling_mode_mean_tokens\": true}");
    Path images = Files.createDirectory(directory.resolve("dinov2"));
    try (Stream<Path> files = Files.list(root.resolve("cli/src/test/resources/vision/dinov2"))) {
      for (Path file : files.toList()) {
        Files.copy(file, images.resolve(file.getFileName()));
      }
    }
  }

  public static void main(String[] arguments) throws IOException {
    ResolvedJobs jobs = new ResolvedJobs(Path.of(arguments[0]), Path.of(arguments[1]));
    System.out.println(arguments[2]);
    for (String task : TASKS) {
      for (String more : KEYS) {
        String keys = task + ", " + more;
        try {
          System.out.println(keys + "\t" + jobs.resolve(keys));
        } catch (UserErrorException e) {
          System.err.println("left out: " + e.getMessage());
        }
      }
    }
  }

  /**
   * Returns the whole job, without the digest and size of a checkpoint that each version writes in
   * its own way.
   */
  String resolve(String keys) {
    return new String(
            JobFiles.fromYaml("{name: a, " + keys + "}", directory, keys, () -> 5).toJson(),
            StandardCharsets.UTF_8)
        .replaceAll("\"bytes\":\\d+,|[0-9a-f]{64}", "");
  }

  private void write(String name, TransformerConfig model) throws IOException {
    Path to = directory.resolve(name);
    ModelExport.plan("tiny", model, ModelExport.Format.SAFETENSORS, WeightType.F32, to)
        .write(InitialWeights.create(model.layout(), 1), to);
  }
}
