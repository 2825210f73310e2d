package io.tributary.training.chat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.Kinds;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.store.Json;
import io.tributary.training.jinja.TemplateException;
import io.tributary.training.pretrained.ChatFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Tells other programs the chat format that a model was fine-tuned with. */
public final class ChatExport {
  private final TextModelConfig model;
  private final ChatFiles files;
  private final boolean thinks;

  /** Of a model that answers at once. */
  public ChatExport(TextModelConfig model, ChatFiles files) {
    this(model, files, false);
  }

  /** Of a model and its files; {@code thinks} says whether it was trained to think first. */
  public ChatExport(TextModelConfig model, ChatFiles files, boolean thinks) {
    this.thinks = thinks;
    this.model = model;
    this.files = files;
  }

  /** Changes the files of a base model where its job has stated another format than theirs. */
  public static void restate(TextModelConfig model, boolean thinks, Map<String, byte[]> smallFiles)
      throws IOException {
    ChatExport chat = new ChatExport(model, ChatFiles.of(model.base()), thinks);
    if (chat.stated().isEmpty()) {
      return;
    }
    String template = chat.template();
    smallFiles.remove("chat_template.jinja");
    put(smallFiles, "tokenizer_config.json", "chat_template", template);
    put(
        smallFiles,
        "generation_config.json",
        "eos_token_id",
        Stream.concat(chat.endOfTurn().stream(), chat.files.ends().stream()).distinct().toList());
  }

  private static void put(Map<String, byte[]> files, String file, String key, Object value)
      throws IOException {
    ObjectNode keys =
        Json.MAPPER.readValue(files.getOrDefault(file, new byte[] {'{', '}'}), ObjectNode.class);
    keys.set(key, Json.MAPPER.valueToTree(value));
    files.put(file, keys.toPrettyString().getBytes(StandardCharsets.UTF_8));
  }

  private Optional<ChatFormat> stated() {
    return ChatFormats.ofJob(model)
        .filter(format -> derived().filter(own -> equal(format, own)).isEmpty());
  }

  /** A job of an earlier release has the template's format without its tools. */
  private static boolean equal(ChatFormat ofJob, ChatFormat ofTemplate) {
    return ofJob.equals(ofTemplate) || ofJob.equals(Kinds.with(ofTemplate, "tools", null));
  }

  private Optional<ChatFormat> derived() {
    try {
      return ChatFormats.ofTemplate(files);
    } catch (TemplateException hasNoFormat) {
      return Optional.empty();
    }
  }

  /** The job's or the template's; empty for a model that was not made for conversations. */
  public Optional<ChatFormat> format() {
    return ChatFormats.ofJob(model).or(this::derived);
  }

  /**
   * A template that writes what {@code generate --chat} does: the model's own, wherever that is
   * one.
   */
  public String template() {
    return (thinks ? FormatTemplate.THINKS_BY_DEFAULT : "")
        + stated()
            .map(thinks ? FormatTemplate::inBothModes : FormatTemplate::of)
            .or(() -> files.template().map(this::asFineTuned))
            .orElseGet(() -> FormatTemplate.of(ChatFormats.plain(files)));
  }

  /** Left alone, Llama 3 and Granite would write today's date, and Qwen3 would think first. */
  private String asFineTuned(String template) {
    ChatFormat thinking = format().filter(format -> format.thinking() != null).orElse(null);
    if (thinking != null) {
      // The model's own template also knows tools, so it stays if only its last words must change.
      return thinking.end().isEmpty()
              && thinking.thinking().beforeSystem() == null
              && !template.contains("strftime_now")
          ? FormatTemplate.answeringAtOnce(template, thinking)
          : FormatTemplate.of(thinking);
    }
    boolean dated = template.contains("strftime_now") && template.contains("date_string");
    return (dated ? "{% set date_string = \"" + TemplateProbes.DATE + "\" %}\n" : "")
        + (format().filter(ChatFormat::reasoning).isPresent()
            ? "{% set enable_thinking = think is defined and think %}\n"
            : "")
        + (dated ? template : TemplateProbes.withFixedDate(template));
  }

  /** The token that ends an answer. */
  public Optional<Integer> endOfTurn() {
    return format()
        .flatMap(format -> ChatFormats.endOfTurn(format, files.tokenizer().added()))
        .map(Map.Entry::getKey);
  }
}
