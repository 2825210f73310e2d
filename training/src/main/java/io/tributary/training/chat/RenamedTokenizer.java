package io.tributary.training.chat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.Json;
import io.tributary.training.tokens.HuggingFaceTextTokenizer;
import io.tributary.training.tokens.LocatedToken;
import io.tributary.training.tokens.TokenBytes;
import io.tributary.training.tokens.TokenizerFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/** A {@code tokenizer.json} whose special tokens have the mark in their names. */
final class RenamedTokenizer implements MarkedTokenizer {
  private final HuggingFaceTextTokenizer tokenizer;
  private final Map<Integer, String> special = new HashMap<>();
  private final Set<String> ofTools = new HashSet<>();
  private final BitSet silent = new BitSet();
  private final TokenizerFile file;

  /** The library numbers added tokens by itself: from its ids to the file's. */
  private final Map<Integer, Integer> ids = new HashMap<>();

  /** An added token that is written around messages is special, whatever the file says. */
  RenamedTokenizer(TokenizerFile file, ChatSyntax syntax) {
    this.file = file;
    String toolMarkup = syntax.aroundTools();
    String markup = syntax.aroundMessages();
    try {
      ObjectNode json = Json.MAPPER.readValue(file.json(), ObjectNode.class);
      json.putNull("post_processor"); // it would trim the offsets
      for (JsonNode token : json.path("added_tokens")) {
        String text = token.path("content").asText();
        boolean always =
            token.path("special").asBoolean() || (!text.isBlank() && markup.contains(text));
        if (!always && text.matches("[<\\[].+") && toolMarkup.contains(text)) {
          ofTools.add(text);
        }
        if (always || ofTools.contains(text)) {
          int id = token.path("id").asInt();
          special.put(id, text);
          silent.set(id, token.path("special").asBoolean());
          ((ObjectNode) token).put("content", MARK + text);
          if (json.path("model").path("vocab").path(id) instanceof ArrayNode unigramPiece) {
            unigramPiece.set(0, MARK + text);
          }
        }
      }
      TokenizerFile renamed =
          new TokenizerFile(
              json.toString(),
              file.vocabularySize() + file.added().size(),
              file.special(),
              Map.of(),
              file.digest());
      tokenizer =
          HuggingFaceTextTokenizer.open(Path.of(ModelDirectory.TOKENIZER_FILE), renamed, List.of());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    file.added()
        .forEach((id, text) -> {
          int[] own = tokenizer.encode(special.containsKey(id) ? MARK + text : text);
          if (own.length == 1) {
            ids.put(own[0], id);
          }
        });
  }

  @Override
  public Map<Integer, String> special() {
    return special;
  }

  @Override
  public Set<String> ofTools() {
    return ofTools;
  }

  @Override
  public boolean isSilent(int id) {
    return silent.get(id);
  }

  @Override
  public byte[][] spellings() {
    return TokenBytes.of(file);
  }

  @Override
  public List<LocatedToken> encode(String marked) {
    return tokenizer.locate(marked).stream()
        .map(token ->
            new LocatedToken(ids.getOrDefault(token.id(), token.id()), token.start(), token.end()))
        .toList();
  }

  @Override
  public String decoded(String text) {
    // The only special token of an unmarked text is that for unknown characters.
    int[] known =
        IntStream.of(tokenizer.encode(text))
            .filter(id -> !special.containsKey(ids.getOrDefault(id, id)))
            .toArray();
    return new String(tokenizer.decode(known), StandardCharsets.UTF_8);
  }

  @Override
  public void close() {
    tokenizer.close();
  }
}
