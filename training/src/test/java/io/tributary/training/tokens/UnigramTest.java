package io.tributary.training.tokens;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** SentencePiece's tokenizers, as XLM-R has one. */
class UnigramTest {
  private static final String FILE =
      """
      {"version":"1.0","added_tokens":[],
       "normalizer":{"type":"Precompiled","precompiled_charsmap":"MAP"},
       "pre_tokenizer":{"type":"Metaspace","replacement":"▁","str_rep":"▁","add_prefix_space":true},
       "model":{"unk_id":0,"vocab":[["<unk>",0],["▁",-1],["é",-1],["b",-1],["éb",-3],["bb",-1.5]]}}
      """;
  private static final int UNITS = 256;

  /** The root, whose children lie at 1 ^ letter; that of A; and its leaf. */
  private static final int[] USED = {0, 1 ^ 'A', 2};

  /** Turns A into é. */
  private static byte[] characterMap() {
    ByteBuffer map = ByteBuffer.allocate(4 + 4 * UNITS + 3).order(ByteOrder.LITTLE_ENDIAN);
    map.putInt(4 * UNITS)
        .asIntBuffer()
        .put(USED[0], 1 << 10)
        .put(USED[1], ((USED[1] ^ USED[2]) << 10) | (1 << 8) | 'A')
        .put(USED[2], 1 << 31);
    return map.put(4 + 4 * UNITS, "é".getBytes(StandardCharsets.UTF_8)).array();
  }

  private static int[] encode(String file, byte[] map, String text) throws IOException {
    byte[] json =
        file.replace("MAP", Base64.getEncoder().encodeToString(map))
            .getBytes(StandardCharsets.UTF_8);
    try (TextTokenizer words = HuggingFaceTextTokenizer.of(TokenizerFile.of(json))) {
      return words.encode(text);
    }
  }

  @Test
  void aTextIsNormalizedAndSplitIntoItsLikeliestPieces() throws IOException {
    assertThat(encode(FILE, characterMap(), "Ab bb?")).containsExactly(1, 2, 3, 1, 5, 0);
  }

  @Test
  void aPieceNeedsAScoreAndTheUnknownTokenAPiece() {
    assertThatThrownBy(() -> encode(FILE.replace("-1.5", "1e99"), characterMap(), ""))
        .hasMessageContaining("not a token with its score");
    assertThatThrownBy(() -> encode(FILE.replace("id\":0", "id\":6"), characterMap(), ""))
        .hasMessageContaining("model.unk_id is 6");
  }

  /** One that slipped through would end this process. */
  @Test
  void aMapWithAnyBitWrongWorksOrIsRefused() throws IOException {
    int refused = 0;
    for (int bit = 0; bit < 8 * characterMap().length; bit++) {
      int unit = bit / Integer.SIZE - 1;
      if (unit < 0 || unit >= UNITS || IntStream.of(USED).anyMatch(used -> used == unit)) {
        byte[] map = characterMap();
        map[bit / 8] ^= (byte) (1 << (bit % 8));
        try {
          assertThat(encode(FILE, map, "Ab @CEIQa é发")).isNotEmpty();
        } catch (IllegalArgumentException e) {
          assertThat(e).hasMessage("normalizer.precompiled_charsmap is damaged");
          refused++;
        }
      }
    }
    assertThat(refused).isBetween(64, 140);
  }
}
