package io.tributary.training.tokens;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.store.Json;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Reads which bytes each token adds to a text. A decoder hides those of half a character. */
@NullMarked
public final class TokenBytes {
  private static final Pattern ONE_BYTE = Pattern.compile("<0x\\p{XDigit}{2}>");

  /** A byte-level vocabulary writes these bytes as the characters from U+0100 on. */
  private static final int[] MOVED =
      IntStream.range(0, 256)
          .filter(b -> b <= ' ' || (b >= 0x7f && b <= 0xa0) || b == 0xad)
          .toArray();

  private TokenBytes() {}

  /** By id. A special token has none. */
  public static byte[][] of(TokenizerFile file) {
    JsonNode json;
    try {
      json = Json.MAPPER.readTree(file.json());
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("it was written from a tree", e);
    }
    boolean byteLevel = json.path("decoder").findValuesAsText("type").contains("ByteLevel");
    byte[][] bytes = new byte[file.vocabularySize()][];
    Arrays.fill(bytes, new byte[0]);
    JsonNode vocabulary = json.at("/model/vocab");
    vocabulary.forEachEntry((piece, id) -> bytes[id.asInt()] = of(piece, byteLevel));
    for (int id = 0; vocabulary.isArray() && id < vocabulary.size(); id++) {
      bytes[id] = of(vocabulary.get(id).path(0).asText(), byteLevel);
    }
    for (JsonNode token : json.path("added_tokens")) {
      bytes[token.path("id").asInt()] =
          token.path("special").asBoolean()
              ? new byte[0]
              : of(token.path("content").asText(), byteLevel);
    }
    return bytes;
  }

  private static byte[] of(String piece, boolean byteLevel) {
    if (!byteLevel) {
      return ONE_BYTE.matcher(piece).matches()
          ? new byte[] {(byte) Integer.parseInt(piece.substring(3, 5), 16)}
          : piece.replace('▁', ' ').getBytes(StandardCharsets.UTF_8);
    }
    byte[] bytes = new byte[piece.length()];
    for (int i = 0; i < bytes.length; i++) {
      int letter = piece.charAt(i);
      if (letter >= 256 + MOVED.length) { // an added token may be plain text
        return piece.getBytes(StandardCharsets.UTF_8);
      }
      bytes[i] = (byte) (letter < 256 ? letter : MOVED[letter - 256]);
    }
    return bytes;
  }
}
