package io.tributary.cli.demo;

import io.tributary.common.config.OneLine;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TextModelConfig;
import io.tributary.training.decode.DecodingEngines;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.decode.TextGenerator;
import io.tributary.training.decode.TokenText;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/** What a job's first weights and its last write after one prompt. */
record BeforeAndAfter(String prompt, String before, String after) {
  /** Reads a finished model; its first weights follow from the job's seed. */
  static List<BeforeAndAfter> of(
      Path models, long seed, TokenText text, GenerationSettings settings, List<String> prompts) {
    ModelDirectory directory = new ModelDirectory(models);
    ModelDescription description = directory.description();
    TextModelConfig config = description.textConfig();
    List<String> before =
        written(config, InitialWeights.create(config.layout(), seed), text, settings, prompts);
    List<String> after = written(config, directory.weights(description), text, settings, prompts);
    return IntStream.range(0, prompts.size())
        .mapToObj(each -> new BeforeAndAfter(prompts.get(each), before.get(each), after.get(each)))
        .toList();
  }

  private static List<String> written(
      TextModelConfig config,
      float[] weights,
      TokenText text,
      GenerationSettings settings,
      List<String> prompts) {
    return new TextGenerator(config, weights, text, DecodingEngines.cached())
        .generate(prompts, settings, TextGenerator.Listener.none()).texts().stream()
            // Untrained weights write any byte, also those that steer a terminal.
            .map(written -> OneLine.ofEach(written.text()))
            .toList();
  }
}
