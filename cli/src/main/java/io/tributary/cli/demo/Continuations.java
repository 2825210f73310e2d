package io.tributary.cli.demo;

import io.tributary.common.config.OneLine;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TextModelConfig;
import io.tributary.training.decode.ByteText;
import io.tributary.training.decode.DecodingEngines;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.decode.TextGenerator;
import io.tributary.training.decode.TokenChoice.SamplingSettings;
import io.tributary.training.decode.TokenText;
import io.tributary.training.decode.TokenizerText;
import io.tributary.training.pretrained.BaseTokenizers;
import io.tributary.training.tokens.ByteTokenizer;
import io.tributary.training.tokens.TextTokenizer;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** One prompt, continued greedily by a job's first weights and by its last. */
record Continuations(String before, String after) {
  private static final SamplingSettings GREEDY = new SamplingSettings(0, 1, 1, 1.3, 0);
  private static final int TOKENS = 28;

  /** A penalty on tokens does not keep a model of bytes from looping. */
  private static final Pattern LOOP = Pattern.compile("(?s)(.+?)\\1{2,}.*");

  /** Reads a finished model; its first weights follow from the job's seed. */
  static Continuations of(Path models, long seed, String prompt) {
    ModelDirectory directory = new ModelDirectory(models);
    ModelDescription description = directory.description();
    TextModelConfig config = description.textConfig();
    try (TextTokenizer tokenizer =
        BaseTokenizers.open(config, models.resolve(ModelDirectory.TOKENIZER_FILE))) {
      TokenText text =
          tokenizer instanceof ByteTokenizer
              ? new ByteText(config.vocabularySize())
              : new TokenizerText(tokenizer, config.vocabularySize());
      return new Continuations(
          continued(config, InitialWeights.create(config.layout(), seed), text, prompt),
          continued(config, directory.weights(description), text, prompt));
    }
  }

  private static String continued(
      TextModelConfig config, float[] weights, TokenText text, String prompt) {
    TextGenerator.Generation generation =
        new TextGenerator(config, weights, text, DecodingEngines.cached())
            .generate(
                List.of(prompt),
                GenerationSettings.of(GREEDY, TOKENS),
                TextGenerator.Listener.none());
    // Untrained weights write any byte, also those that steer a terminal.
    return OneLine.ofEach(LOOP.matcher(generation.texts().get(0).text()).replaceFirst("$1"));
  }
}
