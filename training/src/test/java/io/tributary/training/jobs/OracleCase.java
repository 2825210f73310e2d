package io.tributary.training.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.Origin;
import io.tributary.common.history.TrainingJob;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseVariant;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.stated.TextWindows;
import io.tributary.common.store.Json;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.engine.Precision;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.TextInput;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.pretrained.BaseTokenizers;
import io.tributary.training.tokens.TextTokenizer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A job's model with shaken weights: what the native engine computes, and the exports, as files for
 * the oracle.
 */
final class OracleCase {
  /** The second is longer than a tile of attention, and its second half has token type 1. */
  private static final List<String> TEXTS =
      List.of(
          "Where is my ﬁrst invoice, No. 12345? Счёт 发票",
          "The Café's nurse said that the wound heals well, and sent him home. ".repeat(4).strip());

  record Text(String text, List<Integer> ids, List<Integer> types, List<Integer> asked) {}

  private final JobSpec job;
  private final BackendKind backend;
  private final TransformerConfig config;
  private final float[] weights;
  private final float[] gradient;

  OracleCase(JobSpec job, BackendKind backend, long seed) {
    this.backend = backend;
    this.job = job;
    this.config = (TransformerConfig) job.modelConfig();
    this.weights = InitialWeights.create(config.layout(), 1);
    this.gradient = new float[weights.length];
    SplittableRandom random = new SplittableRandom(seed);
    for (int i = 0; i < weights.length; i++) {
      weights[i] += random.nextFloat(-0.01f, 0.01f);
    }
  }

  void write(Path out) throws IOException {
    Files.writeString(Files.createDirectory(out).resolve("case.json"), Json.of(answers(out)));
    ModelDescription model =
        ModelDescription.of("a", 1, "0".repeat(64), config).naming(job.data().classes());
    ModelDirectory described = withHistory(model, out);
    ModelExport merged =
        ModelExport.plan(model, ModelExport.Format.SAFETENSORS, WeightType.F32, out);
    merged.withHistoryOf(described, false).write(weights, out.resolve("merged"));
    if (config.tuning().kind() == TuningRules.Kind.LORA) {
      ModelExport adapter = ModelExport.plan(model, ModelExport.Format.PEFT, WeightType.F32, out);
      adapter.withHistoryOf(described, false).write(weights, out.resolve("adapter"));
      adapter.write(gradient, out.resolve("gradient"));
    } else {
      merged.write(gradient, out.resolve("gradient"));
      merged.write(new float[weights.length], out.resolve("zero"));
    }
  }

  private ModelDirectory withHistory(ModelDescription model, Path out) throws IOException {
    Files.write(out.resolve(ModelDirectory.DESCRIPTION_FILE), ConfigReader.toCanonicalJson(model));
    TrainingJob trained =
        TrainingJob.of(Kinds.with(job, "name", model.run()), null, false)
            .withThreshold(0.2)
            .at(
                1,
                new TrainingJob.Sites(1, 1, new TreeMap<>(Map.of("north", 1))),
                new TrainingJob.Evaluation(1, 9, Map.of("loss", 1e-5), false, null));
    new HistoryFile(
            model.digest(),
            ModelHistory.of(new Origin(Origin.Kind.OUTSIDE, "owner/base", "0".repeat(40)))
                .then(trained))
        .writeInto(out);
    return new ModelDirectory(out);
  }

  private Map<String, Object> answers(Path out) {
    try (TextTokenizer words = BaseTokenizers.open(config, out);
        FineTuningEngine engine = new FineTuningEngine(config, backend, Precision.FLOAT32)) {
      List<Text> texts = List.of(text(words, 0), text(words, 1));
      TokenBatch batch = TokenBatch.of(config, texts.size());
      for (int s = 0; s < texts.size(); s++) {
        fill(batch, s, texts.get(s));
      }
      Map<String, Object> answers = new HashMap<>();
      answers.put("source", config.base().name());
      answers.put("head", config.head().kind().toString());
      answers.put("classes", Objects.requireNonNullElse(job.data().classes(), List.of()));
      answers.put("texts", texts);
      if (TextWindows.arePooled(config)) {
        String document = String.join(" ", Collections.nCopies(5, String.join(" ", TEXTS)));
        TokenBatch one = TokenBatch.of(config, 1);
        new TextInput.Encoder(words, config, false).single(document).fill(one, 0);
        assertThat(one.hasDocuments()).isTrue();
        answers.put("document", Map.of("text", document, "logits", engine.logits(weights, one)));
      }
      answers.put("logits", logits(engine, weights, batch));
      answers.put("loss", engine.lossAndGradient(weights, batch, gradient));
      if (config.head().languageModel() || config.base().classifier()) {
        answers.put("untrained", logits(engine, InitialWeights.create(config.layout(), 1), batch));
      }
      return answers;
    }
  }

  private Text text(TextTokenizer words, int index) {
    String text = TEXTS.get(index);
    BaseVariant.ModernBert modern = config.variant().modernBert();
    while (index > 0 && modern != null && words.encode(text).length < 3 * modern.localRadius()) {
      text += " " + TEXTS.get(index);
    }
    List<Integer> ids =
        Stream.of(words.prefix(), words.encode(text), words.suffix())
            .flatMapToInt(IntStream::of)
            .boxed()
            .toList();
    int half = ids.size() / 2;
    return new Text(
        text,
        ids,
        IntStream.range(0, ids.size()).mapToObj(i -> i < half ? 0 : index).toList(),
        List.of(1, half, ids.size() - 1));
  }

  private void fill(TokenBatch batch, int sequence, Text text) {
    for (int i = 0; i < text.ids().size(); i++) {
      batch.setInput(sequence, i, text.ids().get(i));
      batch.setType(sequence, i, text.types().get(i));
    }
    if (config.head().perToken()) {
      text.asked().forEach(position -> batch.setTarget(sequence, position, 1));
    } else if (config.head().realTargets()) {
      float[] ones = new float[config.head().classes()];
      Arrays.fill(ones, 1);
      batch.setValues(sequence, ones);
    } else {
      batch.setLabel(sequence, 1);
    }
  }

  private static List<float[]> logits(FineTuningEngine engine, float[] weights, TokenBatch batch) {
    List<float[]> logits = new ArrayList<>();
    engine.logitsAtTargets(weights, batch, (values, slot) -> logits.add(values.clone()));
    return logits;
  }
}
