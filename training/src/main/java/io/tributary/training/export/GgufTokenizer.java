package io.tributary.training.export;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.store.Json;
import io.tributary.training.chat.ChatExport;
import io.tributary.training.chat.ChatHabits;
import io.tributary.training.pretrained.ChatFiles;
import io.tributary.training.tokens.SpecialTokens;
import io.tributary.training.tokens.TextTokenizer;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A model's {@code tokenizer.json} and chat template. */
final class GgufTokenizer implements GgufVocabulary {
  private final ChatFiles files;
  private final ChatExport chat;
  private final JsonNode json;
  private final String splitting;
  private final List<String> tokens = new ArrayList<>();
  private final List<Integer> types;

  GgufTokenizer(TextModelConfig model, ChatFiles files, ChatHabits habits) {
    this.files = files;
    this.chat = new ChatExport(model, files, habits);
    try {
      json = Json.MAPPER.readTree(files.tokenizer().json());
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
    splitting = GgufSplitting.of(json);
    if (model.base() == null && files.tokenizer().vocabularySize() > model.vocabularySize()) {
      throw UserErrorException.usage(
          "the tokenizer has %d tokens but the model %d: give the tokenizer that belongs to it"
              .formatted(files.tokenizer().vocabularySize(), model.vocabularySize()));
    }
    // Qwen has more rows than tokens.
    IntStream.range(0, model.vocabularySize()).forEach(id -> tokens.add("[PAD" + id + "]"));
    types = new ArrayList<>(Collections.nCopies(tokens.size(), UNUSED_TOKEN));
    json.path("model")
        .path("vocab")
        .forEachEntry((text, id) ->
            put(
                id,
                text,
                isSentencePiece() && text.matches("<0x\\p{XDigit}{2}>")
                    ? BYTE_TOKEN
                    : NORMAL_TOKEN));
    json.path("added_tokens")
        .forEach(
            token -> put(token.path("id"), token.path("content").asText(), typeOfAdded(token)));
  }

  /** llama.cpp prints a user-defined token as it is spelled, which would spoil Gemma's indents. */
  private int typeOfAdded(JsonNode token) {
    boolean spaces = isSentencePiece() && token.path("content").asText().matches("▁+");
    return token.path("special").asBoolean()
        ? CONTROL_TOKEN
        : spaces ? NORMAL_TOKEN : USER_DEFINED_TOKEN;
  }

  private void put(JsonNode id, String text, int type) {
    if (id.asInt() < tokens.size()) { // Gemma 3's token for images has no row
      tokens.set(id.asInt(), text);
      types.set(id.asInt(), type);
    }
  }

  private boolean isSentencePiece() {
    return splitting.equals(GgufSplitting.SENTENCE_PIECE);
  }

  @Override
  public void describe(GgufHeader header) {
    header
        .text("tokenizer.ggml.model", isSentencePiece() ? "llama" : "gpt2")
        .text("tokenizer.ggml.pre", splitting)
        .texts("tokenizer.ggml.tokens", tokens)
        .numbers("tokenizer.ggml.token_type", types)
        .text("tokenizer.chat_template", chat.template());
    List<String> merges =
        json.path("model")
            .path("merges")
            .valueStream()
            .map(merge ->
                merge.isArray()
                    ? merge.path(0).asText() + " " + merge.path(1).asText()
                    : merge.asText())
            .toList();
    if (isSentencePiece()) {
      header.singles("tokenizer.ggml.scores", scores(merges));
    } else {
      header.texts("tokenizer.ggml.merges", merges.isEmpty() ? NO_MERGES : merges);
    }
    describeSpecial(header);
  }

  /**
   * SentencePiece makes the token with the best score first, as BPE makes that of the earliest
   * merge.
   */
  private List<Float> scores(List<String> merges) {
    Map<String, Integer> ranks = new HashMap<>();
    merges.forEach(merge -> ranks.putIfAbsent(merge.replace(" ", ""), ranks.size()));
    return tokens.stream().map(token -> (float) -ranks.getOrDefault(token, ranks.size())).toList();
  }

  private void describeSpecial(GgufHeader header) {
    SpecialTokens special = files.tokenizer().special();
    int[] prefix;
    try (TextTokenizer words = files.open()) {
      prefix = words.prefix();
    }
    // Without these two llama.cpp would take ordinary tokens for them.
    int end =
        special.end() == SpecialTokens.NONE
            ? chat.endOfTurn().orElse(SpecialTokens.NONE)
            : special.end();
    int begin =
        prefix.length > 0
            ? prefix[0]
            : special.begin() == SpecialTokens.NONE ? end : special.begin();
    new TreeMap<>(
            Map.of(
                "bos",
                begin,
                "eos",
                end,
                "eot",
                chat.endOfTurn().orElse(end),
                "unknown",
                special.unknown(),
                "padding",
                special.pad()))
        .forEach((role, id) -> {
          if (id != SpecialTokens.NONE) {
            header.number("tokenizer.ggml." + role + "_token_id", (int) id);
          }
        });
    // llama.cpp has one setting for texts and conversations; a chat model's is that of its
    // conversations.
    Optional<String> opening = chat.opening();
    boolean prepends =
        Stream.of("normalizer", "pre_tokenizer")
            .flatMap(key -> json.path(key).findValuesAsText("type").stream())
            .anyMatch(Set.of("Prepend", "Metaspace")::contains);
    String scheme = json.at("/pre_tokenizer/prepend_scheme").asText(prepends ? "always" : "never");
    boolean opensWithSpecial =
        opening
            .filter(text -> files.tokenizer().added().values().stream().anyMatch(text::startsWith))
            .isPresent();
    header
        .flag(
            "tokenizer.ggml.add_bos_token",
            prefix.length > 0
                && opening.stream().allMatch(text -> text.startsWith(tokens.get(begin))))
        .flag("tokenizer.ggml.add_eos_token", false)
        .flag(
            "tokenizer.ggml.add_space_prefix",
            isSentencePiece()
                && (scheme.equals("always") || (scheme.equals("first") && !opensWithSpecial)));
  }
}
