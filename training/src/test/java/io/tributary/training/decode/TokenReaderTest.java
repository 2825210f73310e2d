package io.tributary.training.decode;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.training.tokens.HuggingFaceTextTokenizer;
import io.tributary.training.tokens.TextTokenizer;
import io.tributary.training.tokens.TokenizerFile;
import io.tributary.training.tokens.TokenizerFiles;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tag;
import org.junit.jupiter.api.Test;

class TokenReaderTest {
  private static TextTokenizer open(String json) {
    Path name = Path.of("tokenizer.json");
    return HuggingFaceTextTokenizer.open(
        name, TokenizerFile.of(name, json.getBytes(StandardCharsets.UTF_8)), List.of());
  }

  private static String read(TextTokenizer tokenizer, int[] prompt, int[] tokens) {
    TokenText.Reader reader = new TokenReader(tokenizer, prompt);
    StringBuilder text = new StringBuilder();
    for (int token : tokens) {
      reader = reader.copy();
      text.append(new String(reader.next(token), StandardCharsets.UTF_8));
    }
    return text.toString();
  }

  @Provide
  Arbitrary<String> texts() {
    return Arbitraries.of("a", " ", "é", "త", "త", "😀", "\uFFFDé", "<s>".repeat(9))
        .list()
        .ofMaxSize(30)
        .map(parts -> String.join("", parts));
  }

  @Property(seed = "1")
  @Tag("slow")
  void byteFallbackGivesWhatTheWholeTextDecodesTo(
      @ForAll("texts") String before, @ForAll("texts") String answer) {
    StringBuilder bytes = new StringBuilder("\"▁a\":8");
    int id = 9;
    for (String hex : List.of("E0", "B0", "A4", "F0", "9F", "98", "80", "EF", "BF", "BD")) {
      bytes.append(",\"<0x%s>\":%s".formatted(hex, id++));
    }
    try (TextTokenizer tokenizer = open(TokenizerFiles.SENTENCE_PIECE.replace("\"▁a\":8", bytes))) {
      int[] prompt = tokenizer.encode(before);
      int[] tokens = IntStream.of(tokenizer.encode(answer)).skip(1).toArray(); // no space between
      assertThat(tokenizer.text(prompt) + read(tokenizer, prompt, tokens))
          .isEqualTo(
              tokenizer.text(
                  IntStream.concat(IntStream.of(prompt), IntStream.of(tokens)).toArray()));
    }
  }

  @Test
  void tokensThatAllEndWithinACharacterLoseNone() {
    // é is the bytes Ã©: token 9 ends one and begins the next.
    try (TextTokenizer tokenizer =
        open(
            TokenizerFiles.BYTE_PAIRS.replace(
                "\"Ġa\":6", "\"Ġa\":6,\"<|endoftext|>\":7,\"Ã\":8,\"©Ã\":9"))) {
      int[] tokens = IntStream.rangeClosed(0, 50).map(i -> i == 0 ? 8 : 9).toArray();
      assertThat(read(tokenizer, new int[] {0}, tokens)).isEqualTo("é".repeat(50));
      assertThat(read(tokenizer, new int[] {0}, new int[] {8, 8, 1})).isEqualTo("\uFFFD\uFFFDb");
    }
  }
}
