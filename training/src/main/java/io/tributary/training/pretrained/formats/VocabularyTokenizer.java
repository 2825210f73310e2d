package io.tributary.training.pretrained.formats;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.store.Json;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Writes the {@code tokenizer.json} of a model that has only BERT's {@code vocab.txt}, or GPT-2's
 * or RoBERTa's {@code vocab.json} and {@code merges.txt}.
 */
final class VocabularyTokenizer {
  private final SourceFiles files;
  private final HuggingFaceConfig settings;
  private final ObjectNode tokenizer = Json.MAPPER.createObjectNode().put("version", "1.0");
  private final ObjectNode vocabulary = Json.MAPPER.createObjectNode();
  private final SortedMap<Integer, ObjectNode> added = new TreeMap<>();

  private VocabularyTokenizer(SourceFiles files) {
    this.files = files;
    this.settings = files.json(SourceFiles.TOKENIZER_CONFIG);
  }

  static byte[] of(SourceFiles files) {
    VocabularyTokenizer made = new VocabularyTokenizer(files);
    if (files.has("vocab.txt")) {
      made.wordPieces();
    } else if (files.has("vocab.json") && files.has("merges.txt")) {
      made.bytePairs();
    } else {
      throw Malformed.unsupported(
          files.path(SourceFiles.TOKENIZER),
          "cannot be read: it is missing, and so are vocab.txt and vocab.json with merges.txt: save the tokenizer there, by save_pretrained of transformers");
    }
    made.addedTokens();
    return made.tokenizer.toString().getBytes(StandardCharsets.UTF_8);
  }

  private void wordPieces() {
    requireClass("bert", "distilbert", "electra", "megatron-bert");
    if (!settings.flag("do_basic_tokenize", true)) {
      throw settings.refused("do_basic_tokenize", "such a tokenizer needs its tokenizer.json");
    }
    List<String> words = lines("vocab.txt");
    for (int id = 0; id < words.size(); id++) {
      vocabulary.put(words.get(id), id);
    }
    tokenizer
        .putObject("normalizer")
        .put("type", "BertNormalizer")
        .put("clean_text", true)
        .put("handle_chinese_chars", settings.flag("tokenize_chinese_chars", true))
        .put(
            "strip_accents",
            settings.has("strip_accents")
                ? Boolean.valueOf(settings.flag("strip_accents", true))
                : null)
        .put("lowercase", settings.flag("do_lower_case", true));
    tokenizer.putObject("pre_tokenizer").put("type", "BertPreTokenizer");
    ObjectNode around = tokenizer.putObject("post_processor").put("type", "BertProcessing");
    for (String role : List.of("sep", "cls", "pad", "mask")) {
      String token = special(role, "[" + role.toUpperCase(Locale.ROOT) + "]");
      if (role.equals("sep") || role.equals("cls")) {
        around.putArray(role).add(token).add(vocabulary.path(token).asInt());
      }
    }
    tokenizer
        .putObject("decoder")
        .put("type", "WordPiece")
        .put("prefix", "##")
        .put("cleanup", true);
    tokenizer
        .putObject("model")
        .put("type", "WordPiece")
        .put("unk_token", special("unk", "[UNK]"))
        .put("continuing_subword_prefix", "##")
        .put("max_input_chars_per_word", 100)
        .set("vocab", vocabulary);
  }

  private void bytePairs() {
    requireClass("gpt2", "roberta");
    settings.requireOff("add_bos_token", "a begin token without a tokenizer.json");
    vocabulary.setAll(files.json("vocab.json").keys());
    for (String part : List.of("pre_tokenizer", "post_processor", "decoder")) {
      tokenizer
          .putObject(part)
          .put("type", "ByteLevel")
          .put("add_prefix_space", settings.flag("add_prefix_space", false))
          .put("trim_offsets", true);
    }
    if (tokenizerClass().equals("roberta")) {
      robertaTokens();
    } else {
      List.of("bos", "eos", "unk", "pad").forEach(role -> special(role, "<|endoftext|>"));
    }
    ObjectNode model = tokenizer.putObject("model").put("type", "BPE").set("vocab", vocabulary);
    lines("merges.txt").stream()
        .filter(line -> !line.isEmpty() && !line.startsWith("#version"))
        .forEach(model.putArray("merges")::add);
  }

  private void robertaTokens() {
    ObjectNode around =
        tokenizer.withObjectProperty("post_processor").put("type", "RobertaProcessing");
    for (String role : List.of("sep", "cls")) {
      String token = special(role, role.equals("sep") ? "</s>" : "<s>");
      around.putArray(role).add(token).add(vocabulary.path(token).asInt());
    }
    List.of("unk", "pad").forEach(role -> special(role, "<" + role + ">"));
    String mask = special("mask", "<mask>");
    if (vocabulary.has(mask)) { // it stands for a word with the space before it
      added.get(vocabulary.get(mask).asInt()).put("lstrip", true);
    }
  }

  /** The stated class, or else that of the model's family, spelled as a {@code model_type}. */
  private String tokenizerClass() {
    HuggingFaceConfig config = files.json(SourceFiles.CONFIG);
    HuggingFaceConfig stating = settings.has("tokenizer_class") ? settings : config;
    return stating.has("tokenizer_class")
        ? stating
            .text("tokenizer_class")
            .replaceFirst("Tokenizer(Fast)?$", "")
            .toLowerCase(Locale.ROOT)
        : config.text("model_type");
  }

  /** Other classes, such as the Japanese BERT's, split the same vocabulary in another way. */
  private void requireClass(String... known) {
    if (!List.of(known).contains(tokenizerClass())) {
      throw settings.refused(
          "tokenizer_class",
          "a tokenizer of the kind "
              + Malformed.shown(tokenizerClass())
              + " needs its tokenizer.json: save it there, by save_pretrained of transformers");
    }
  }

  private List<String> lines(String name) {
    return new String(files.read(name), StandardCharsets.UTF_8).lines().toList();
  }

  private String special(String role, String usual) {
    String token = StatedTokens.text(files, role).orElse(usual);
    if (vocabulary.has(token)) {
      add(vocabulary.get(token).asInt(), token, true);
    }
    return token;
  }

  private void addedTokens() {
    files.json("added_tokens.json").keys().properties().stream()
        .filter(token -> !added.containsKey(token.getValue().asInt()))
        .forEach(token -> add(token.getValue().asInt(), token.getKey(), false));
    for (Map.Entry<String, JsonNode> token :
        settings.group("added_tokens_decoder").node().properties()) {
      if (!token.getKey().matches("[0-9]{1,7}")
          || !(token.getValue() instanceof ObjectNode stated)) {
        throw settings.refused("added_tokens_decoder", "ids with their tokens are needed");
      }
      int id = Integer.parseInt(token.getKey());
      add(id, "", false);
      added.get(id).setAll(stated);
    }
    tokenizer.putArray("added_tokens").addAll(added.values());
  }

  private void add(int id, String token, boolean special) {
    added.put(
        id,
        Json.MAPPER
            .createObjectNode()
            .put("id", id)
            .put("content", token)
            .put("single_word", false)
            .put("lstrip", false)
            .put("rstrip", false)
            .put("normalized", !special)
            .put("special", special));
  }
}
