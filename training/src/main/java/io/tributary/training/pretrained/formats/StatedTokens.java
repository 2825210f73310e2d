package io.tributary.training.pretrained.formats;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.training.tokens.SpecialTokens;
import io.tributary.training.tokens.TokenizerFile;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * The special tokens that a model's own files state. Their usual names are only the fallback: a
 * chat model ends with another token than its tokenizer suggests.
 */
public final class StatedTokens {
  private StatedTokens() {}

  /** The text of the token for a role such as {@code eos}. */
  public static Optional<String> text(SourceFiles files, String role) {
    return Stream.of(SourceFiles.TOKENIZER_CONFIG, "special_tokens_map.json")
        .map(name -> files.json(name).keys().path(role + "_token"))
        .map(token -> token.isObject() ? token.path("content") : token)
        .filter(JsonNode::isTextual)
        .map(JsonNode::asText)
        .findFirst();
  }

  /** The ids for a role, the tokenizer's first. */
  public static List<Integer> ids(SourceFiles files, TokenizerFile tokenizer, String role) {
    List<Integer> ids = new ArrayList<>();
    text(files, role)
        .ifPresent(text ->
            tokenizer
                .added()
                .forEach((id, token) -> {
                  if (token.equals(text)) {
                    ids.add(id);
                  }
                }));
    for (String name : List.of("generation_config.json", SourceFiles.CONFIG)) {
      JsonNode stated = files.json(name).keys().path(role + "_token_id");
      (stated.isArray() ? stated.valueStream() : Stream.of(stated))
          .filter(JsonNode::isInt)
          .forEach(id -> ids.add(id.asInt()));
    }
    return ids.stream()
        .filter(id -> id >= 0 && id < tokenizer.vocabularySize())
        .distinct()
        .toList();
  }

  /** The checked tokenizer, with the stated tokens in place of the guessed ones. */
  public static TokenizerFile tokenizer(SourceFiles files) {
    return tokenizer(
        files,
        TokenizerFile.of(files.path(SourceFiles.TOKENIZER), files.read(SourceFiles.TOKENIZER)));
  }

  /** The same of a tokenizer that has been read. */
  public static TokenizerFile tokenizer(SourceFiles files, TokenizerFile file) {
    BiFunction<String, Integer, Integer> stated =
        (role, guess) -> ids(files, file, role).stream().findFirst().orElse(guess);
    SpecialTokens named = file.special();
    return new TokenizerFile(
        file.json(),
        file.vocabularySize(),
        new SpecialTokens(
            stated.apply("pad", named.pad()),
            stated.apply("unk", named.unknown()),
            stated.apply("mask", named.mask()),
            stated.apply("bos", named.begin()),
            stated.apply("eos", named.end())),
        file.added(),
        file.digest());
  }
}
