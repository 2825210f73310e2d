package io.tributary.training.tokens;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.IntBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Base64;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Checks SentencePiece's precompiled normalization: the length of a double-array trie, that trie,
 * and the replacements, each ended by a zero. The native tokenizer follows its offsets unchecked,
 * so every one that a text can reach is followed here first.
 */
final class CharacterMap {
  /** Most characters, as Base64; that of NFKC has 317 thousand. */
  static final int MAX_LENGTH = 1 << 20;

  private static final int MAX_REPLACEMENT = 64;
  private static final int LABEL = 0x8000_00FF;
  private static final int HAS_LEAF = 1 << 8;
  private static final int FAR_OFFSET = 1 << 9;

  private CharacterMap() {}

  static void check(String path, JsonNode value) {
    TokenizerRules.require(value.isTextual() && isSound(value.asText()), path + " is damaged");
  }

  private static boolean isSound(String base64) {
    try {
      byte[] all = Base64.getDecoder().decode(base64);
      ByteBuffer bytes = ByteBuffer.wrap(all).order(ByteOrder.LITTLE_ENDIAN);
      int length = bytes.getInt(0);
      IntBuffer trie =
          bytes.slice(Integer.BYTES, length).order(ByteOrder.LITTLE_ENDIAN).asIntBuffer();
      byte[] texts = Arrays.copyOfRange(all, Integer.BYTES + length, all.length);
      return length % Integer.BYTES == 0
          && Base64.getEncoder().encodeToString(all).equals(base64)
          && Arrays.equals(
              texts, new String(texts, StandardCharsets.UTF_8).getBytes(StandardCharsets.UTF_8))
          && leavesAreTexts(trie, texts);
    } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
      return false; // no Base64, or an offset that leads outside
    }
  }

  private static boolean leavesAreTexts(IntBuffer trie, byte[] texts) {
    Set<Integer> seen = new HashSet<>();
    Deque<Integer> open = new ArrayDeque<>(List.of(offset(trie.get(0))));
    while (!open.isEmpty()) {
      int node = open.pop();
      for (int label = 1; label < 256; label++) {
        int unit = trie.get(node ^ label);
        if ((unit & LABEL) != label) {
          continue;
        }
        int child = node ^ label ^ offset(unit);
        if ((unit & HAS_LEAF) != 0 && !beginsText(texts, trie.get(child) & Integer.MAX_VALUE)) {
          return false;
        }
        if (seen.add(child)) {
          open.push(child);
        }
      }
    }
    return true;
  }

  private static int offset(int unit) {
    return (unit >>> 10) << ((unit & FAR_OFFSET) == 0 ? 0 : 8);
  }

  private static boolean beginsText(byte[] texts, int at) {
    boolean withinCharacter = (texts[at] & 0xC0) == 0x80;
    return !withinCharacter
        && IntStream.rangeClosed(at, at + MAX_REPLACEMENT).anyMatch(i -> texts[i] == 0);
  }
}
