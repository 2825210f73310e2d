package io.tributary.training.backend;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.pretrained.FamilyCheckpoints;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/** Tiny models of every family, head and kind of tuning, with batches for them. */
public final class BackendCases {
  public static final String CLASSES = ", data: {classes: [a, b, c]}";
  public static final String LORA = "{kind: lora}";
  public static final String FULL = "{kind: full}";

  private static final String MASKED = ", objective: masked-language-model";
  private static final List<String> HEADS =
      List.of(
          CLASSES,
          ", objective: token-classification, data: {classes: [O, B-DRUG, I-DRUG]}",
          ", objective: multi-label" + CLASSES,
          ", objective: regression");
  private static final List<String> TUNINGS =
      List.of(LORA, FULL, "{kind: head-only}", "{kind: bias-only}");

  private final Path directory;

  /** Writes the checkpoints. */
  public BackendCases(Path directory) throws IOException {
    this.directory = directory;
    for (String family : families()) {
      FamilyCheckpoints.write(family, 3, directory.resolve(family));
    }
  }

  public static List<String> families() {
    return Stream.concat(FamilyCheckpoints.DECODERS.stream(), FamilyCheckpoints.ENCODERS.stream())
        .toList();
  }

  public TransformerConfig model(Object from, String tuning, String keys) {
    return (TransformerConfig)
        JobFiles.fromYaml(
                "{name: a, rounds: 1, model: {from: '%s', context-length: 150, tuning: %s}%s}"
                    .formatted(from, tuning, keys),
                directory,
                "the job")
            .modelConfig();
  }

  /** A family with each head and each kind of tuning; Llama's relatives share most with it. */
  public List<TransformerConfig> all(String family) {
    if (FamilyCheckpoints.RELATIVES.contains(family)) {
      return List.of(model(family, "{kind: lora, tokens: [3]}", ""), model(family, FULL, ""));
    }
    String language = FamilyCheckpoints.ENCODERS.contains(family) ? MASKED : "";
    boolean unbiased = List.of("llama", "qwen3", "modernbert").contains(family);
    List<TransformerConfig> models = new ArrayList<>();
    for (String head : HEADS) {
      for (String tuning : unbiased ? TUNINGS.subList(0, 3) : TUNINGS) {
        models.add(model(family, tuning, head));
      }
    }
    models.add(model(family, LORA, language));
    models.add(model(family, "{kind: lora, freeze-a: true}", language));
    models.add(model(family, FULL, language));
    models.add(model(family, "{kind: full, freeze-embeddings: true}", language));
    if (!unbiased) {
      models.add(model(family, "{kind: bias-only}", language));
    } else if (FamilyCheckpoints.DECODERS.contains(family)) { // with a head of its own
      models.add(model(family, "{kind: head-only}", language));
      models.add(model(family, "{kind: lora, targets: [head]}", language));
    }
    return Collections.unmodifiableList(models);
  }

  /**
   * Sequences whose tokens follow from their lengths. Tokens repeat, a text's second half has token
   * type 1, and only two of three tokens have a target.
   */
  public static TokenBatch batch(TransformerConfig config, int... lengths) {
    TokenBatch batch = TokenBatch.of(config, lengths.length);
    for (int s = 0; s < lengths.length; s++) {
      SplittableRandom random = new SplittableRandom(lengths[s]);
      for (int i = 0; i < lengths[s]; i++) {
        batch.setInput(s, i, random.nextInt(40));
        batch.setType(s, i, config.causal() || 2 * i < lengths[s] ? 0 : 1);
        if (config.head().perToken() && i % 3 != 1) {
          batch.setTarget(s, i, random.nextInt(config.head().languageModel() ? 256 : 3));
        }
      }
      if (config.head().realTargets()) {
        float[] values = new float[config.head().classes()];
        values[s % values.length] = 1;
        batch.setValues(s, values);
      } else if (!config.head().perToken()) {
        batch.setLabel(s, s % 3);
      }
    }
    return batch;
  }

  /** The norm of the difference of two stretches, over that of the expected one plus a floor. */
  public static double difference(float[] found, float[] expected, int from, int to, double floor) {
    double difference = 0;
    double norm = 0;
    for (int i = from; i < to; i++) {
      difference += Math.pow(found[i] - expected[i], 2);
      norm += Math.pow(expected[i], 2);
    }
    return Math.sqrt(difference) / (Math.sqrt(norm) + floor);
  }

  public static double difference(float[] found, float[] expected) {
    if (found.length != expected.length) {
      throw new AssertionError(found.length + " values in place of " + expected.length);
    }
    return difference(found, expected, 0, expected.length, 0);
  }
}
