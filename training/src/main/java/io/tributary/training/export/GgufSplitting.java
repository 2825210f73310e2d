package io.tributary.training.export;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Names how a {@code tokenizer.json} splits a text. llama.cpp reads no rules from a file: it knows
 * some by name.
 */
final class GgufSplitting {
  /** A BPE that was converted from SentencePiece. */
  static final String SENTENCE_PIECE = "default";

  private static final String WORDS =
      "Split Isolated (?i:'s|'t|'re|'ve|'m|'ll|'d)|[^\\r\\n\\p{L}\\p{N}]?\\p{L}+|%s| ?[^\\s\\p{L}\\p{N}]+[\\r\\n]*|\\s*[\\r\\n]+|\\s+(?!\\S)|\\s+, ByteLevel";
  private static final String TEKKEN =
      "Split Isolated %1$s%2$s*%3$s+|%1$s%2$s+%3$s*|\\p{N}| ?[^\\s\\p{L}\\p{N}]+[\\r\\n/]*|\\s*[\\r\\n]+|\\s+(?!\\S)|\\s+, ByteLevel"
          .formatted(
              "[^\\r\\n\\p{L}\\p{N}]?",
              "[\\p{Lu}\\p{Lt}\\p{Lm}\\p{Lo}\\p{M}]",
              "[\\p{Ll}\\p{Lm}\\p{Lo}\\p{M}]");

  private static final Map<String, String> NAMES =
      Map.of(
          "BPE, ByteLevel use_regex",
          "gpt-2",
          "BPE, Digits individual_digits, ByteLevel use_regex",
          "smollm",
          "BPE ignore_merges, " + WORDS.replace("%s", "\\p{N}{1,3}"),
          "llama-bpe",
          "BPE, " + WORDS.replace("%s", "\\p{N}{1,3}"),
          "dbrx",
          "BPE, " + WORDS.replace("%s", "\\p{N}"),
          "qwen2",
          "BPE ignore_merges, " + TEKKEN,
          "tekken",
          "BPE byte_fallback, Replace",
          SENTENCE_PIECE,
          "BPE byte_fallback, Replace, Split MergedWithPrevious  ", // at spaces, and none is left
          SENTENCE_PIECE,
          "BPE byte_fallback, Prepend, Replace",
          SENTENCE_PIECE,
          "BPE byte_fallback, Metaspace",
          SENTENCE_PIECE);
  private static final List<String> FLAGS =
      List.of("ignore_merges", "byte_fallback", "individual_digits");

  private GgufSplitting() {}

  /** The value of {@code tokenizer.ggml.pre}; refuses rules that llama.cpp does not have. */
  static String of(JsonNode tokenizer) {
    String rules =
        Stream.of("model", "normalizer", "pre_tokenizer")
            .flatMap(key -> steps(tokenizer.path(key)))
            .collect(Collectors.joining(", "));
    // Our patterns match every character, so removing all else leaves the same pieces.
    rules = rules.replace("Split invert Removed ", "Split Isolated ");
    if (rules.equals("BPE, ByteLevel") && tokenizer.path("model").path("merges").isEmpty()) {
      return "gpt-2"; // without merges, no split matters
    }
    if (!NAMES.containsKey(rules)) {
      throw UserErrorException.usage(
          "--format gguf writes tokenizers like those of Llama, Qwen, Gemma, Mistral, SmolLM and GPT-2, but this one is %s: use --format safetensors, and llama.cpp's convert_hf_to_gguf.py"
              .formatted(OneLine.of(rules)));
    }
    return NAMES.get(rules);
  }

  private static Stream<String> steps(JsonNode part) {
    String type = part.path("type").asText(part.has("merges") ? "BPE" : "");
    return switch (type) {
      case "", "NFC" -> Stream.empty(); // llama.cpp takes Qwen's texts as composed already
      case "Sequence" ->
          part.valueStream().flatMap(JsonNode::valueStream).flatMap(GgufSplitting::steps);
      case "ByteLevel" ->
          Stream.of(type + flag(part, "use_regex", true) + flag(part, "add_prefix_space", false));
      case "Split" ->
          Stream.of(
              type
                  + flag(part, "invert", false)
                  + " "
                  + part.path("behavior").asText()
                  + " "
                  + part.at("/pattern/Regex").asText(part.at("/pattern/String").asText()));
      default ->
          Stream.of(
              type
                  + FLAGS.stream()
                      .map(key -> flag(part, key, false))
                      .collect(Collectors.joining()));
    };
  }

  private static String flag(JsonNode part, String key, boolean byDefault) {
    return part.path(key).asBoolean(byDefault) ? " " + key : "";
  }
}
