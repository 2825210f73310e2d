package io.tributary.training.chat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.UnresolvedJob;
import io.tributary.training.jinja.TemplateException;
import io.tributary.training.pretrained.ChatFiles;
import io.tributary.training.tokens.TextTokenizer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Chooses what writes a model's conversations: the job's format, else its template, else plain. */
public final class ChatFormats {
  private static final Logger LOG = LoggerFactory.getLogger(ChatFormats.class);
  private static final String ADVICE =
      ": set model.chat-format in the job, such as plain (docs/reference/conversations.md)";

  private ChatFormats() {}

  /** A pretrained model with the format that a job states, or else with its template. */
  public static TransformerConfig resolved(TransformerConfig model, UnresolvedJob job) {
    JsonNode stated = job.chatFormat();
    if (model.stack() != Stack.DECODER || !model.head().languageModel()) {
      if (stated != null) {
        throw job.refused(
            "model.chat-format is set, but only a decoder that writes text has one: leave it out");
      }
      return model;
    }
    ChatFiles files = ChatFiles.of(model.base());
    BaseModel base = model.base().withoutChat();
    if (stated != null) {
      base = Kinds.with(base, "chat-format", stated(stated, files, job));
    } else if (files.template().isPresent()) {
      try {
        var _ = syntax(null, files);
        base = Kinds.with(base, "chat-template", true);
      } catch (UserErrorException e) { // plain texts need no template
        LOG.warn("{}", e.getMessage());
      }
    }
    return model.edit().base(base).build();
  }

  private static ChatFormat stated(JsonNode stated, ChatFiles files, UnresolvedJob job) {
    ChatFormat format =
        stated.isObject()
            ? ConfigReader.readJson(
                stated.toString().getBytes(StandardCharsets.UTF_8),
                ChatFormat.class,
                "model.chat-format")
            : switch (stated.asText()) {
              case "plain" -> plain(files);
              case "chatml" -> ChatFormat.chatMl(begin(files));
              default ->
                  throw job.refused(
                      "model.chat-format is %s but must be plain, chatml, or a group with user and assistant"
                          .formatted(OneLine.of(stated.toString())));
            };
    if (!endsAnswers(format, files.tokenizer().added().values())) {
      throw job.refused(
          "model.chat-format has no special token of %s after an answer, so no answer would end: put one, such as %s, into assistant.after, or take chat-format: plain"
              .formatted(job.from(), files.tokens().getOrDefault("eos_token", "its end token")));
    }
    return ToolFormats.areInTemplate(files) ? ToolFormats.withCommon(format) : format;
  }

  private static boolean endsAnswers(ChatFormat format, Collection<String> added) {
    return added.stream()
        .anyMatch(token -> !token.isBlank() && format.assistant().after().contains(token));
  }

  /** Without a format, it takes the model's template, and without that the plain format. */
  static ChatSyntax syntax(@Nullable ChatFormat format, ChatFiles files) {
    Collection<String> added = files.tokenizer().added().values();
    String source = files.templateWithTools().orElse(null);
    if (format != null || source == null) {
      return syntax(ToolFormats.completed(format == null ? plain(files) : format, files), added);
    }
    try {
      return new ChatSyntax(new OwnTemplate(source, files.tokens()).whole(), added);
    } catch (TemplateException e) {
      throw UserErrorException.usage(
          "the model's chat template cannot be used (%s), so conversations are refused%s"
              .formatted(OneLine.of(e), ADVICE),
          e);
    }
  }

  static ChatSyntax syntax(ChatFormat format, Collection<String> added) {
    if (!endsAnswers(format, added)) {
      throw UserErrorException.usage(
          "the model has no special token that ends an answer: name one in model.chat-format, or take another model");
    }
    try {
      return new ChatSyntax(FormatTemplate.toRun(format), added);
    } catch (TemplateException e) {
      throw UserErrorException.usage("model.chat-format cannot be used: " + OneLine.of(e), e);
    }
  }

  /** A site runs a template only if the job says so. */
  static void requireOneAtSite(BaseModel base, ChatFiles files) {
    if (!base.chats() && files.template().isPresent()) {
      var _ = syntax(null, files); // says why, if the template is of no use
      throw UserErrorException.usage(
          "this site has conversations, but the job has no chat format, and does not use the chat template of "
              + base
              + ADVICE);
    }
  }

  /** Whether a model can write a think block before its answer. */
  public static boolean reasons(BaseModel base) {
    return base.chats() && syntax(base.chatFormat(), ChatFiles.of(base)).reasons();
  }

  /** Returns what a model that chats has around its messages, with the tags of its thoughts. */
  public static String markup(BaseModel base, ChatFiles files) {
    ChatSyntax syntax = syntax(base.chatFormat(), files);
    return syntax.aroundMessages() + (syntax.reasons() ? Thought.NO_REASONING : "");
  }

  static Optional<ChatFormat> ofJob(TextModelConfig model) {
    return Optional.ofNullable(model.base()).map(BaseModel::chatFormat);
  }

  static ChatFormat plain(ChatFiles files) {
    return ChatFormat.plain(begin(files), files.tokens().getOrDefault("eos_token", ""));
  }

  /** What the tokenizer puts before every text. */
  static String begin(ChatFiles files) {
    try (TextTokenizer words = files.open()) {
      return IntStream.of(words.prefix())
          .mapToObj(id -> files.tokenizer().added().getOrDefault(id, ""))
          .collect(Collectors.joining());
    }
  }
}
