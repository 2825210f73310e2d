package io.tributary.training.pretrained;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.TextModelConfig;
import io.tributary.training.pretrained.formats.SourceFiles;
import io.tributary.training.pretrained.formats.StatedTokens;
import io.tributary.training.tokens.HuggingFaceTextTokenizer;
import io.tributary.training.tokens.TextTokenizer;
import io.tributary.training.tokens.TokenizerFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** What a model's files say about conversations. Its weights and its architecture play no part. */
public final class ChatFiles {
  private final SourceFiles files;
  private final Supplier<TokenizerFile> reader;
  private TokenizerFile tokenizer; // megabytes of JSON, so read only when it is needed

  private ChatFiles(SourceFiles files, Supplier<TokenizerFile> reader) {
    this.files = files;
    this.reader = reader;
  }

  /** Those of a base model. */
  public static ChatFiles of(BaseModel base) {
    SourceFiles files = SourceFiles.packedIn(BaseFiles.locate(base));
    return new ChatFiles(files, () -> StatedTokens.tokenizer(files));
  }

  /** Those of a model's base, or without one those beside its {@code tokenizer.json}. */
  public static ChatFiles of(TextModelConfig model, Path tokenizer) {
    if (model.base() != null) {
      return of(model.base());
    }
    SourceFiles files = SourceFiles.beside(tokenizer);
    return new ChatFiles(
        files,
        () -> StatedTokens.tokenizer(files, TokenizerFile.named(tokenizer, model.tokenizer())));
  }

  /** The Jinja template; of several, the one named default. */
  public Optional<String> template() {
    if (files.has(TokenizerSettings.TEMPLATE)) {
      return Optional.of(
          new String(files.read(TokenizerSettings.TEMPLATE), StandardCharsets.UTF_8));
    }
    return named("default");
  }

  /** The same, but with tools the one named tool_use, if there is one, as transformers chooses. */
  public Optional<String> templateWithTools() {
    return template()
        .map(usual ->
            named("tool_use")
                .filter(other -> !other.equals(usual) && !files.has(TokenizerSettings.TEMPLATE))
                .map(other ->
                    "{%% if tools %%}%s{%% else %%}%s{%% endif %%}"
                        .formatted(
                            other.replaceFirst("\n\\z", ""), usual.replaceFirst("\n\\z", "")))
                .orElse(usual));
  }

  private Optional<String> named(String name) {
    JsonNode stated = files.json(SourceFiles.TOKENIZER_CONFIG).keys().path("chat_template");
    return (stated.isArray()
            ? stated
                .valueStream()
                .filter(each -> each.path("name").asText().equals(name))
                .map(each -> each.path("template"))
            : Stream.of(stated))
        .filter(JsonNode::isTextual)
        .map(JsonNode::asText)
        .findFirst();
  }

  /** The variables of a template that name tokens, such as {@code eos_token}. */
  public Map<String, String> tokens() {
    Map<String, String> tokens = new TreeMap<>();
    for (String role : List.of("bos", "eos", "pad", "unk")) {
      StatedTokens.text(files, role).ifPresent(text -> tokens.put(role + "_token", text));
    }
    // A class of transformers may know the end token without a file that states it.
    tokens.computeIfAbsent(
        "eos_token", any -> tokenizer().added().get(tokenizer().special().end()));
    return tokens;
  }

  /** The tokenizer, with the stated special tokens. */
  public TokenizerFile tokenizer() {
    if (tokenizer == null) {
      tokenizer = reader.get();
    }
    return tokenizer;
  }

  /** All tokens that end a text. */
  public List<Integer> ends() {
    return StatedTokens.ids(files, tokenizer(), "eos");
  }

  /** Opens the tokenizer. */
  public TextTokenizer open() {
    return HuggingFaceTextTokenizer.open(files.path(SourceFiles.TOKENIZER), tokenizer(), ends());
  }
}
