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
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Chooses a model's chat format: the job's own, else its template's, else a plain one. */
public final class ChatFormats {
  private static final Logger LOG = LoggerFactory.getLogger(ChatFormats.class);
  private static final String ADVICE =
      ": state model.chat-format in the job (docs/reference/conversations.md)";

  private ChatFormats() {}

  /**
   * A pretrained model with the format that a job states or that its template has, if there is one.
   */
  public static TransformerConfig resolved(TransformerConfig model, UnresolvedJob job) {
    JsonNode stated = job.chatFormat();
    if (model.stack() != Stack.DECODER || !model.head().languageModel()) {
      if (stated != null) {
        throw job.refused(
            "model.chat-format is stated, but only a decoder that writes text has one: leave it out");
      }
      return model;
    }
    ChatFiles files = ChatFiles.of(model.base());
    try {
      Optional<ChatFormat> format =
          stated == null ? ofTemplate(files) : Optional.of(stated(stated, files, job));
      return model
          .edit()
          .base(Kinds.with(model.base(), "chat-format", format.orElse(null)))
          .build();
    } catch (TemplateException e) { // plain texts need no format
      LOG.warn("{}", unusable(e));
      return model;
    }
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
    if (endOfTurn(format, files.tokenizer().added()).isEmpty()) {
      throw job.refused(
          "model.chat-format has no special token of %s after an answer, so no answer would end: put one, such as %s, into assistant.after, or take chat-format: plain"
              .formatted(job.from(), files.tokens().getOrDefault("eos_token", "its end token")));
    }
    return ToolFormats.areInTemplate(files) ? ToolFormats.withCommon(format) : format;
  }

  static Optional<ChatFormat> ofTemplate(ChatFiles files) {
    Optional<ChatFormat> format =
        files.template().map(template -> FormatDerivation.of(template, files.tokens()));
    if (format.isPresent() && endOfTurn(format.get(), files.tokenizer().added()).isEmpty()) {
      throw new TemplateException("it ends an answer with no special token");
    }
    return format.map(found -> ToolFormats.areInTemplate(files) ? withTools(found, files) : found);
  }

  /** A special token has no text, so a call that begins with one could not be parsed. */
  private static ChatFormat withTools(ChatFormat format, ChatFiles files) {
    ChatFormat whole = ToolDerivation.added(format, files.template().orElseThrow(), files.tokens());
    if (whole.tools() == null) {
      return format;
    }
    try (TextTokenizer words = files.open()) {
      String marks = whole.tools().calls().before() + whole.tools().calls().after();
      return words.text(words.encode(marks)).strip().equals(marks.strip()) ? whole : format;
    }
  }

  /** The format that a site trains with. It runs no template. */
  static ChatFormat atSite(BaseModel base, ChatFiles files) {
    if (base.chatFormat() == null && files.template().isPresent()) {
      throw UserErrorException.usage(
          "this site has conversations, but the job has no chat format that reproduces the chat template of "
              + base
              + ADVICE);
    }
    return base.chatFormat() == null ? plain(files) : base.chatFormat();
  }

  /** The format in which to talk with a model. */
  static ChatFormat toTalk(TextModelConfig model, ChatFiles files) {
    try {
      return ofJob(model).or(() -> ofTemplate(files)).orElseGet(() -> plain(files));
    } catch (TemplateException e) {
      throw UserErrorException.usage(unusable(e), e);
    }
  }

  /**
   * Returns a model whose format names the common one for tools, if that is what it has learned.
   * Its exports then carry a template with tools.
   */
  public static TransformerConfig namingTools(TransformerConfig model) {
    ChatFiles files = ChatFiles.of(model.base());
    ChatFormat format = ofJob(model).orElseGet(() -> plain(files));
    return ToolFormats.areInTemplate(files)
            || (ofJob(model).isEmpty() && files.template().isPresent())
            || endOfTurn(format, files.tokenizer().added()).isEmpty()
        ? model
        : model
            .edit()
            .base(Kinds.with(model.base(), "chat-format", ToolFormats.withCommon(format)))
            .build();
  }

  static Optional<ChatFormat> ofJob(TextModelConfig model) {
    return Optional.ofNullable(model.base()).map(BaseModel::chatFormat);
  }

  private static String unusable(TemplateException e) {
    return "the model's chat template cannot be reproduced ("
        + OneLine.of(String.valueOf(e.getMessage()))
        + "), so conversations are refused"
        + ADVICE;
  }

  static ChatFormat plain(ChatFiles files) {
    return ChatFormat.plain(begin(files), files.tokens().getOrDefault("eos_token", ""));
  }

  /** What the tokenizer puts before every text. */
  private static String begin(ChatFiles files) {
    try (TextTokenizer words = files.open()) {
      return IntStream.of(words.prefix())
          .mapToObj(id -> files.tokenizer().added().getOrDefault(id, ""))
          .collect(Collectors.joining());
    }
  }

  /** The first of the added tokens that follows an answer, with its id. */
  static Optional<Map.Entry<Integer, String>> endOfTurn(
      ChatFormat format, Map<Integer, String> added) {
    String after = format.assistant().after();
    return added.entrySet().stream()
        .filter(token -> !token.getValue().isBlank() && after.contains(token.getValue()))
        .min(
            Comparator.comparingInt(
                    (Map.Entry<Integer, String> token) -> after.indexOf(token.getValue()))
                .thenComparingInt(token -> -token.getValue().length()));
  }
}
