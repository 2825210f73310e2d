package io.tributary.client.predict.internal.kinds;

import io.tributary.client.predict.Prediction;
import io.tributary.client.predict.Predictor;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.Objective;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TextModelConfig;
import io.tributary.training.chat.Chat;
import io.tributary.training.chat.ChatEncoder;
import io.tributary.training.decode.ByteText;
import io.tributary.training.decode.DecodingEngines;
import io.tributary.training.decode.GeneratedText;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.decode.StopSequences;
import io.tributary.training.decode.TextGenerator;
import io.tributary.training.decode.TokenChoice;
import io.tributary.training.decode.TokenText;
import io.tributary.training.decode.TokenizerText;
import io.tributary.training.engine.KeptEngine;
import io.tributary.training.pretrained.BaseTokenizers;
import io.tributary.training.tokens.ByteTokenizer;
import io.tributary.training.tokens.TextTokenizer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Continues prompts, or answers messages. It takes the likeliest tokens, so an answer can be
 * repeated.
 */
public final class GenerationPredictor implements Predictor<String, Prediction> {
  private static final int MAX_TOKENS = 200;
  private static final GenerationSettings SETTINGS =
      new GenerationSettings(
          new TokenChoice.SamplingSettings(0, 1, 1, 1, 0),
          MAX_TOKENS,
          GenerationSettings.MAX_LENGTH,
          new StopSequences(List.of()));

  private final KeptEngine engine = new KeptEngine(DecodingEngines.cached());
  private final TextTokenizer tokenizer;
  private final Optional<ChatEncoder> encoder;
  private final Optional<Chat> chat;
  private final TextGenerator generator;

  public GenerationPredictor(AskedModel model, boolean chats) {
    TextModelConfig config = model.description().textConfig();
    Path file = model.path().resolve(ModelDirectory.TOKENIZER_FILE);
    this.tokenizer = BaseTokenizers.open(model.description(), file);
    TokenText words =
        tokenizer instanceof ByteTokenizer
            ? new ByteText(config.vocabularySize())
            : new TokenizerText(tokenizer, config.vocabularySize());
    this.encoder = chats ? Optional.of(ChatEncoder.toTalk(config, file)) : Optional.empty();
    this.chat = encoder.map(format -> new Chat(format, words, Optional.empty(), false));
    this.generator =
        new TextGenerator(
            config, model.weights().get(), chat.isPresent() ? chat.get() : words, engine);
  }

  public static boolean chats(AskedModel model) {
    TextModelConfig config = model.description().textConfig();
    return config.base() != null
        && (config.base().chatFormat() != null || Objective.of(config) == Objective.INFILLING);
  }

  /** Puts an earlier turn of the chat before the next messages. */
  public void remember(String question, String answer) {
    chat.ifPresent(talk -> talk.remember(question, answer));
  }

  @Override
  public List<Prediction> predictAll(List<? extends String> prompts) {
    return prompts.stream().map(prompt -> generate(prompt, piece -> {})).toList();
  }

  /** Answers one prompt, and gives each piece as it is written. */
  public Prediction generate(String prompt, Consumer<String> pieces) {
    try {
      boolean forgot =
          chat.isPresent() && chat.get().makeRoom(prompt, MAX_TOKENS, generator.positions());
      boolean cut = chat.isEmpty() && tokenizer.encode(prompt).length > generator.positions();
      GeneratedText text =
          generator
              .generate(List.of(prompt), SETTINGS, (index, piece) -> pieces.accept(piece))
              .texts()
              .get(0);
      return new Prediction.Generation(
          text.text(),
          (forgot ? "The oldest turns no longer fit into the context. " : "")
              + (cut ? "Only a part of the prompt fits into the context. " : "")
              + (text.ending() == GeneratedText.Ending.LENGTH
                  ? "Cut off after " + text.tokens().size() + " tokens."
                  : ""));
    } catch (IllegalArgumentException e) {
      return new Prediction.Unanswered(OneLine.of(e));
    }
  }

  @Override
  public void close() {
    engine.close();
    encoder.ifPresent(ChatEncoder::close);
    tokenizer.close();
  }
}
