package io.tributary.training.chat;

import static io.tributary.training.chat.Probes.unlessRefused;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.store.Json;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.pretrained.ChatFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Tells other programs the chat format that a model was fine-tuned with. */
public final class ChatExport {
  private final ChatFiles files;
  private final ChatHabits habits;

  /** The job's format, unless the model's own template writes the same. */
  private final Optional<ChatFormat> stated;

  private final Optional<String> source;

  public ChatExport(TextModelConfig model, ChatFiles files, ChatHabits habits) {
    this.files = files;
    this.habits = habits;
    // A format has learned nothing from a second template for tools.
    this.source = ChatFormats.ofJob(model).isEmpty() ? files.templateWithTools() : files.template();
    boolean learnedPlain = habits.callsTools() && source.isEmpty();
    this.stated =
        ChatFormats.ofJob(model)
            .or(() -> Optional.ofNullable(learnedPlain ? ChatFormats.plain(files) : null))
            .filter(format -> !unlessRefused(() -> isOwn(format)).orElse(false))
            .map(format -> habits.callsTools() ? ToolFormats.completed(format, files) : format);
  }

  private boolean isOwn(ChatFormat format) {
    if (source.isEmpty()) {
      return false;
    }
    ChatTemplate own = own(source.orElseThrow()).whole();
    ChatTemplate ofJob = FormatTemplate.toRun(format);
    Message padded = Message.of(Role.USER, " \nWhy?\n ");
    return Stream.of(
            List.of(padded),
            List.of(Probes.SYSTEM, Probes.QUESTION, Probes.ANSWER, padded),
            Probes.withTools(Probes.QUESTION, Probes.calling(Probes.CALL), Probes.RESULT))
        .filter(messages -> FormatRules.objection(format, messages).isEmpty())
        .allMatch(messages -> own.prompt(messages, false).equals(ofJob.prompt(messages, false)));
  }

  private OwnTemplate own(String source) {
    return new OwnTemplate(source, files.tokens());
  }

  /** Changes the files of a base model where its job has written conversations otherwise. */
  public static void restate(
      TextModelConfig model, ChatHabits habits, Map<String, byte[]> smallFiles) throws IOException {
    ChatExport chat = new ChatExport(model, ChatFiles.of(model.base()), habits);
    Optional<String> template =
        chat.stated.isPresent()
            ? Optional.of(chat.template())
            : chat.source
                .filter(source -> !chat.forTools(source).isEmpty())
                .map(source -> chat.forTools(source) + source);
    if (template.isEmpty()) {
      return;
    }
    smallFiles.remove("chat_template.jinja");
    put(smallFiles, "tokenizer_config.json", "chat_template", template.get());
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

  private String forTools(String source) {
    return habits.callsTools() ? unlessRefused(own(source)::forTools).orElse("") : "";
  }

  /**
   * A template that writes what {@code generate --chat} does: the model's own, wherever that is
   * one.
   */
  public String template() {
    return (habits.thinks() ? FormatTemplate.THINKS_BY_DEFAULT : "")
        + stated
            .map(habits.thinks() ? FormatTemplate::inBothModes : FormatTemplate::of)
            .or(() ->
                source.map(text -> forTools(text) + unlessRefused(own(text)::fixed).orElse(text)))
            .orElseGet(() -> FormatTemplate.of(ChatFormats.plain(files)));
  }

  /** Empty if we cannot run the exported template. */
  Optional<ChatSyntax> syntax() {
    return unlessRefused(() ->
        new ChatSyntax(
            new ChatTemplate(template(), files.tokens()), files.tokenizer().added().values()));
  }

  private Optional<ChatSyntax> ofChatModel() {
    return stated.isPresent() || source.isPresent() ? syntax() : Optional.empty();
  }

  /** What a conversation begins with; empty for a model that was not made for conversations. */
  public Optional<String> opening() {
    return ofChatModel().map(syntax -> syntax.template().beforeText(List.of()));
  }

  /** The token that ends an answer of such a model. */
  public Optional<Integer> endOfTurn() {
    return ofChatModel()
        .flatMap(syntax ->
            files.tokenizer().added().entrySet().stream()
                .filter(token -> token.getValue().equals(syntax.endOfTurn()))
                .map(Map.Entry::getKey)
                .findFirst());
  }
}
