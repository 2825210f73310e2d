package io.tributary.cli.worker;

import io.tributary.cli.Usage;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TextModelConfig;
import io.tributary.coordinator.workbench.Order;
import io.tributary.coordinator.workbench.Trial;
import io.tributary.training.chat.Chat;
import io.tributary.training.chat.ChatEncoder;
import io.tributary.training.decode.ByteText;
import io.tributary.training.decode.DecodingEngines;
import io.tributary.training.decode.GeneratedText;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.decode.StopSequences;
import io.tributary.training.decode.TextGenerator;
import io.tributary.training.decode.TokenChoice.SamplingSettings;
import io.tributary.training.decode.TokenText;
import io.tributary.training.decode.TokenizerText;
import io.tributary.training.pretrained.BaseTokenizers;
import io.tributary.training.tokens.ByteTokenizer;
import io.tributary.training.tokens.TextTokenizer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Continues a prompt, or answers a chat's next message. It takes the likeliest tokens, so a trial
 * can be repeated.
 */
final class Generations {
  private static final int MAX_TOKENS = 200;
  private static final GenerationSettings SETTINGS =
      new GenerationSettings(
          new SamplingSettings(0, 1, 1, 1, 0),
          MAX_TOKENS,
          GenerationSettings.MAX_LENGTH,
          new StopSequences(List.of()));

  private Generations() {}

  /** The progress is the text so far. */
  static TrialAnswer of(Order.Try order, Consumer<String> progress) {
    ModelDirectory models = new ModelDirectory(Path.of(order.models()));
    ModelDescription description = models.description();
    TextModelConfig config = description.textConfig();
    Path tokenizer = models.path().resolve(ModelDirectory.TOKENIZER_FILE);
    String prompt = Objects.requireNonNull(order.values().get(Trial.TEXT));
    float[] weights = models.weights(description);
    try (TextTokenizer words = BaseTokenizers.open(description, tokenizer)) {
      TokenText text =
          words instanceof ByteTokenizer
              ? new ByteText(config.vocabularySize())
              : new TokenizerText(words, config.vocabularySize());
      if (order.kind() == Trial.Kind.CONTINUATION) {
        return generate(
            new TextGenerator(config, weights, text, DecodingEngines.cached()),
            prompt,
            "",
            progress);
      }
      try (ChatEncoder encoder = ChatEncoder.toTalk(config, tokenizer)) {
        Chat chat = new Chat(encoder, text, Optional.empty(), false);
        order.history().forEach(turn -> chat.remember(turn.question(), turn.answer()));
        TextGenerator generator =
            new TextGenerator(config, weights, chat, DecodingEngines.cached());
        boolean forgot =
            Usage.checked(() -> chat.makeRoom(prompt, MAX_TOKENS, generator.positions()));
        return generate(
            generator,
            prompt,
            forgot ? "The oldest turns no longer fit into the context. " : "",
            progress);
      }
    }
  }

  private static TrialAnswer generate(
      TextGenerator generator, String prompt, String note, Consumer<String> progress) {
    StringBuilder written = new StringBuilder();
    GeneratedText text =
        Usage.checked(
                () ->
                    generator.generate(
                        List.of(prompt),
                        SETTINGS,
                        (index, piece) -> progress.accept(written.append(piece).toString())))
            .texts()
            .get(0);
    return new TrialAnswer(
        text.text(),
        List.of(),
        note
            + (text.ending() == GeneratedText.Ending.LENGTH
                ? "Cut off after " + text.tokens().size() + " tokens."
                : ""));
  }
}
