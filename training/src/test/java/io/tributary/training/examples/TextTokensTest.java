package io.tributary.training.examples;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TextTokensTest {
  @Test
  void bytesAreUnsigned() {
    TextTokens text = TextTokens.ofBytes(new byte[] {1, (byte) 200});
    assertThat(text.size()).isEqualTo(2);
    assertThat(text.token(1)).isEqualTo(200);
  }
}
