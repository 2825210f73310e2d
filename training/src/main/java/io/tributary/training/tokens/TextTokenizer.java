package io.tributary.training.tokens;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.TextModelConfig;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Turns text into token ids and back. All sites of a job must use the same one: its {@link #digest}
 * is part of the model's configuration.
 *
 * <p>Instances may be used by one thread at a time.
 */
public interface TextTokenizer extends AutoCloseable {

  /**
   * The tokens of a text, nothing put around them. Text in it that looks like a special token is
   * encoded as the tokenizer's file says.
   */
  int[] encode(String text);

  /**
   * The text of tokens as UTF-8 bytes, special tokens left out. A character may be cut at either
   * end.
   *
   * @throws IllegalArgumentException when an id is outside the vocabulary
   */
  byte[] decode(int[] ids);

  /** The text of tokens; what is no UTF-8 becomes U+FFFD. */
  default String text(int[] ids) {
    return new String(decode(ids), StandardCharsets.UTF_8);
  }

  /** The bytes of one token, also if they are a part of a character. */
  default byte[] spelling(int id) {
    return decode(new int[] {id});
  }

  /** Number of ids: every id is below it. */
  int vocabularySize();

  /** The tokens that stand for no text. */
  SpecialTokens special();

  /** Whether a token ends a text; a chat model has several. */
  default boolean endsText(int id) {
    return id == special().end();
  }

  /** What this tokenizer puts before every text that stands alone, such as {@code [CLS]}. */
  int[] prefix();

  /** What this tokenizer puts after every text that stands alone, such as {@code [SEP]}. */
  int[] suffix();

  /**
   * The tokens of a text with their places. By default each character is encoded alone, which is
   * exact for bytes.
   */
  default List<LocatedToken> locate(String text) {
    List<LocatedToken> tokens = new ArrayList<>();
    for (int start = 0; start < text.length(); ) {
      int end = text.offsetByCodePoints(start, 1);
      for (int id : encode(text.substring(start, end))) {
        tokens.add(new LocatedToken(id, start, end));
      }
      start = end;
    }
    return tokens;
  }

  /** How two texts become one sequence; by default with nothing around them. */
  default List<PairPart> pairTemplate() {
    return List.of(new PairPart(PairPart.FIRST, 0), new PairPart(PairPart.SECOND, 1));
  }

  /** {@code bytes}, or {@code sha256:} and the 64 hexadecimal digits of the file. */
  String digest();

  @Override
  void close();

  /**
   * Opens a model's tokenizer.
   *
   * @param config names it, as all sites of a job must
   * @param file the {@code tokenizer.json}; not looked at if the model's tokens are bytes
   * @throws UserErrorException when the file cannot be used, or is another than the model's
   */
  static TextTokenizer open(TextModelConfig config, Path file) {
    if (config.tokenizer().equals(TextModelConfig.BYTES)) {
      return new ByteTokenizer();
    }
    return HuggingFaceTextTokenizer.open(
        file, TokenizerFile.named(file, config.tokenizer()), List.of());
  }
}
