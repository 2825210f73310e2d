package io.tributary.training.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.engine.TokenBatch;
import org.junit.jupiter.api.Test;

class NovelTokensTest {
  /** A character is a token, and the answer follows the colon. */
  private static double of(String... rows) {
    return NovelTokens.perAnswer(
        new TransformerConfig(256, 8, 1, 2, 8, 16),
        Examples.of(
            rows.length,
            (index, batch, sequence) -> {
              batch.setWindow(sequence, rows[index].chars().toArray());
              for (int at = 0; at < rows[index].indexOf(':'); at++) {
                batch.setTarget(sequence, at, TokenBatch.NO_TARGET);
              }
            }));
  }

  @Test
  void aSharedFormAndCopiesFromThePromptAreNotNovel() {
    assertThat(of("abc:{x=abc", "def:{x=ef")).isZero();
  }

  @Test
  void anAnswersOwnWordsAreNovelEvenIfItRepeatsThem() {
    assertThat(of("q:xabab", "q:xcd")).isEqualTo((4 + 2) / 2.0);
  }
}
