package io.tributary.cli.evaluate;

import io.tributary.cli.Usage;
import io.tributary.client.predict.internal.kinds.AskedModel;
import io.tributary.common.config.OneLine;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.page.Sheet;
import io.tributary.common.store.Json;
import io.tributary.training.chat.Chat;
import io.tributary.training.chat.ChatEncoder;
import io.tributary.training.chat.Message;
import io.tributary.training.decode.ByteText;
import io.tributary.training.decode.DecodingEngines;
import io.tributary.training.decode.GeneratedText;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.decode.TextGenerator;
import io.tributary.training.decode.TokenChoice.SamplingSettings;
import io.tributary.training.decode.TokenText;
import io.tributary.training.decode.TokenizerText;
import io.tributary.training.scoring.ScoringProgress;
import io.tributary.training.tokens.ByteTokenizer;
import io.tributary.training.tokens.TextTokenizer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What a chat model answers to a few questions of the test set, before and after training. */
final class SampleAnswers {
  private static final int QUESTIONS = 3;
  private static final int MAX_TOKENS = 100;
  private static final int SHOWN_CHARACTERS = 600;
  private static final GenerationSettings GREEDY =
      GenerationSettings.of(new SamplingSettings(0, 1, 1, 1, 0), MAX_TOKENS);

  /** The components are keys of the JSON. */
  record Sample(String question, String expected, @Nullable String before, String after) {
    String text() {
      return new Sheet(
              List.of(
                  new Sheet.Facts(
                      "Question: " + OneLine.of(question, SHOWN_CHARACTERS),
                      Sheet.facts(
                          "expected",
                          OneLine.of(expected, SHOWN_CHARACTERS),
                          "before",
                          before,
                          "after",
                          after))))
          .terminal();
    }
  }

  private SampleAnswers() {}

  /** Asks for the first learned answer of conversations that are spread evenly over these. */
  static List<Sample> of(
      AskedModel model,
      float @Nullable [] before,
      List<String> conversations,
      ScoringProgress progress)
      throws IOException {
    TextModelConfig config = model.description().textConfig();
    float[] after = model.weights().get();
    List<Sample> samples = new ArrayList<>();
    int count = Math.min(QUESTIONS, conversations.size());
    try (TextTokenizer words = model.openTokenizer();
        ChatEncoder encoder =
            ChatEncoder.toTalk(config, model.path().resolve(ModelDirectory.TOKENIZER_FILE))) {
      TokenText text =
          words instanceof ByteTokenizer
              ? new ByteText(config.vocabularySize())
              : new TokenizerText(words, config.vocabularySize());
      for (int i = 0; i < count; i++) {
        progress.at("answering question", i + 1L, count);
        List<Message> messages =
            List.of(
                Json.MAPPER.readValue(
                    conversations.get(i * conversations.size() / count), Message[].class));
        Chat chat =
            new Chat(
                encoder,
                text,
                Optional.of(messages.get(0))
                    .filter(first -> first.role() == Message.Role.SYSTEM)
                    .map(Message::content),
                false);
        for (int at = 1; at < messages.size(); at++) {
          String question = messages.get(at - 1).content();
          Message answer = messages.get(at);
          if (messages.get(at - 1).role() != Message.Role.USER
              || answer.role() != Message.Role.ASSISTANT) {
            continue;
          }
          if (answer.learned()) {
            samples.add(
                new Sample(
                    question,
                    answer.content(),
                    before == null ? null : answer(config, before, chat, question),
                    answer(config, after, chat, question)));
            break;
          }
          chat.remember(question, answer.content());
        }
      }
    }
    return samples;
  }

  private static String answer(
      TextModelConfig config, float[] weights, Chat chat, String question) {
    TextGenerator generator = new TextGenerator(config, weights, chat, DecodingEngines.cached());
    GeneratedText answer =
        Usage.checked(
                () -> generator.generate(List.of(question), GREEDY, TextGenerator.Listener.none()))
            .texts()
            .get(0);
    return answer.text() + (answer.ending() == GeneratedText.Ending.LENGTH ? " [cut off]" : "");
  }
}
