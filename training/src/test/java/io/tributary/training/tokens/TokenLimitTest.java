package io.tributary.training.tokens;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TokenLimitTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        TokenizerFiles.WORD_PIECE,
        TokenizerFiles.BYTE_PAIRS,
        TokenizerFiles.SENTENCE_PIECE
      })
  void aTextKeepsItsTokensOrIsTrulySaidToHaveTooMany(String file) throws IOException {
    SplittableRandom random = new SplittableRandom(1);
    List<String> words = List.of("a", "abc", " ", " a", "b", "é", "😀", " ".repeat(30));
    try (TextTokenizer tokenizer = TokenizerFiles.open(file)) {
      int cut = 0;
      for (int trial = 0; trial < 30; trial++) {
        String text =
            random
                .ints(random.nextInt(1_500, 4_000), 0, words.size())
                .mapToObj(words::get)
                .collect(Collectors.joining());
        int[] whole = tokenizer.encode(text);
        TokenLimit limit = new TokenLimit(random.nextInt(1, whole.length));
        int[] found = limit.encode(text, tokenizer::encode, ids -> ids.length);
        if (limit.describe(found.length).startsWith("more than")) {
          cut += found.length < whole.length ? 1 : 0;
          assertThat(whole).hasSizeGreaterThan(2 * limit.most());
          assertThat(found).startsWith(Arrays.copyOf(whole, limit.most()));
        } else {
          assertThat(found).isEqualTo(whole);
        }
      }
      assertThat(cut).isBetween(3, 27);
    }
  }

  @Test
  void onlyTheBeginningOfAHugeTextIsTokenized() {
    List<Integer> lengths = new ArrayList<>();
    TokenLimit limit = new TokenLimit(2_048);
    int count =
        limit.encode(
            "abc ".repeat(1 << 20),
            text -> {
              lengths.add(text.length());
              return text.length() / 4;
            },
            tokens -> tokens);
    assertThat(limit.describe(count)).isEqualTo("more than 4096 tokens");
    assertThat(lengths).isNotEmpty().allMatch(length -> length < 20_000);
  }
}
