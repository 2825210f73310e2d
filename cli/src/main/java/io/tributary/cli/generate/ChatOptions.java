package io.tributary.cli.generate;

import io.tributary.cli.options.AnswerOptions;
import io.tributary.client.predict.AskedModel;
import io.tributary.client.predict.LanguageModel;
import io.tributary.common.usage.Require;
import io.tributary.training.chat.Chat;
import io.tributary.training.grammar.JsonSchema;
import java.util.Optional;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of {@code generate --chat}. */
final class ChatOptions {
  @Option(
      names = "--chat",
      description =
          "Talk with the model in its chat format. Each --prompt is answered by itself; without one, each line of standard input is the next message.")
  boolean on;

  @Option(
      names = "--system",
      paramLabel = "TEXT",
      description = "With --chat: the system message. Default: the model's own.")
  private String system;

  @Option(
      names = "--think",
      negatable = true,
      description =
          "With --chat: let a reasoning model such as Qwen3 think first. Default: only if it was trained to.")
  private Boolean think;

  @Mixin private AnswerOptions answers;

  boolean bindsAnswers() {
    return answers.areStated();
  }

  boolean offersTools() {
    return !answers.tools().isEmpty();
  }

  void check() {
    Require.that(on || !answers.areStated(), "--tools and --schema need --chat");
    Require.that(on || (system == null && think == null), "--system and --think need --chat");
  }

  Optional<JsonSchema> schema() {
    return answers.schema();
  }

  AskedModel appliedTo(AskedModel model) {
    return model.thinking(think);
  }

  Chat begin(LanguageModel model) {
    Require.that(
        !Boolean.TRUE.equals(think) || model.canThink(),
        "this model's chat format has no think block: leave out --think");
    return model.beginChat(Optional.ofNullable(system), answers.tools());
  }
}
