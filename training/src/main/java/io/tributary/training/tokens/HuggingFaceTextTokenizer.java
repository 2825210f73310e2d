package io.tributary.training.tokens;

import ai.djl.huggingface.tokenizers.Encoding;
import ai.djl.huggingface.tokenizers.HuggingFaceTokenizer;
import ai.djl.huggingface.tokenizers.jni.CharSpan;
import ai.djl.huggingface.tokenizers.jni.TokenizersLibrary;
import io.tributary.common.config.UserErrorException;
import io.tributary.training.natives.TokenizerLibrary;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * A Hugging Face {@code tokenizer.json}, run by the original native library through DJL. The file
 * is all that counts: nothing is fetched, and equal files give equal tokens on every machine.
 * Several threads may encode at once.
 */
public final class HuggingFaceTextTokenizer implements TextTokenizer {
  /** Most characters of one text: the native library keeps about 200 bytes for each token. */
  public static final int MAX_TEXT = 4 << 20;

  /** The file cuts and pads nothing; examples do. */
  private static final Map<String, String> OPTIONS =
      Map.of("truncation", "DO_NOT_TRUNCATE", "padding", "DO_NOT_PAD");

  private final HuggingFaceTokenizer tokenizer;
  private final TokenizerFile file;
  private final int[] prefix;
  private final int[] suffix;
  private List<Integer> ends = List.of();

  private HuggingFaceTextTokenizer(HuggingFaceTokenizer tokenizer, TokenizerFile file) {
    this.tokenizer = tokenizer;
    this.file = file;
    Encoding around = tokenizer.encode("a", true, false);
    long[] special = around.getSpecialTokenMask();
    int[] ids = checked(around.getIds());
    int before = 0;
    while (before < ids.length && special[before] == 1) {
      before++;
    }
    int after = ids.length;
    while (after > before && special[after - 1] == 1) {
      after--;
    }
    this.prefix = Arrays.copyOf(ids, before);
    this.suffix = Arrays.copyOfRange(ids, after, ids.length);
  }

  /**
   * Opens a file.
   *
   * @throws UserErrorException naming the file and what is wrong or not supported
   */
  public static HuggingFaceTextTokenizer open(Path path) {
    TokenizerFile file = TokenizerFile.read(path);
    try {
      return of(file);
    } catch (IOException | RuntimeException e) {
      throw TokenizerFile.failed(path, String.valueOf(e.getMessage()), e);
    }
  }

  /**
   * Opens a file that was checked by {@link TokenizerFile#of}.
   *
   * @param path named where something is wrong
   * @param ends further tokens that end a text
   */
  public static HuggingFaceTextTokenizer open(Path path, TokenizerFile file, List<Integer> ends) {
    try {
      HuggingFaceTextTokenizer opened = of(file);
      opened.ends = List.copyOf(ends);
      return opened;
    } catch (IOException | RuntimeException e) {
      throw TokenizerFile.failed(path, String.valueOf(e.getMessage()), e);
    }
  }

  @Override
  public boolean endsText(int id) {
    return id == special().end() || ends.contains(id);
  }

  static HuggingFaceTextTokenizer of(TokenizerFile file) throws IOException {
    TokenizerLibrary.load();
    byte[] json = file.json().getBytes(StandardCharsets.UTF_8);
    HuggingFaceTokenizer tokenizer =
        HuggingFaceTokenizer.newInstance(new ByteArrayInputStream(json), OPTIONS);

    try {
      return new HuggingFaceTextTokenizer(tokenizer, file);
    } catch (RuntimeException e) {
      tokenizer.close();
      throw e;
    }
  }

  @Override
  public int[] encode(String text) {
    // An Encoding would also copy each token's text and place.
    long encoding = TokenizersLibrary.LIB.encode(tokenizer.getHandle(), bounded(text), false);
    try {
      return checked(TokenizersLibrary.LIB.getTokenIds(encoding));
    } finally {
      TokenizersLibrary.LIB.deleteEncoding(encoding);
    }
  }

  private static String bounded(String text) {
    if (text.length() > MAX_TEXT) {
      throw new IllegalArgumentException(
          "a text has "
              + text.length()
              + " characters but at most "
              + MAX_TEXT
              + " are tokenized at once: cut it into lines");
    }
    return text;
  }

  /** Ids index a model's rows, so one beyond the vocabulary must not leave this class. */
  private int[] checked(long[] wide) {
    int[] ids = new int[wide.length];
    for (int i = 0; i < ids.length; i++) {
      if (wide[i] < 0 || wide[i] >= file.vocabularySize()) {
        throw new IllegalStateException(
            "the tokenizer gave token "
                + wide[i]
                + " but its vocabulary has "
                + file.vocabularySize());
      }
      ids[i] = (int) wide[i];
    }
    return ids;
  }

  @Override
  public byte[] decode(int[] ids) {
    long[] wide = new long[ids.length];
    for (int i = 0; i < ids.length; i++) {
      if (ids[i] < 0 || ids[i] >= file.vocabularySize()) {
        throw new IllegalArgumentException(
            "token " + ids[i] + " is not one: ids are 0 to " + (file.vocabularySize() - 1));
      }
      wide[i] = ids[i];
    }
    return tokenizer.decode(wide, true).getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public int vocabularySize() {
    return file.vocabularySize();
  }

  @Override
  public SpecialTokens special() {
    return file.special();
  }

  @Override
  public int[] prefix() {
    return prefix.clone();
  }

  @Override
  public int[] suffix() {
    return suffix.clone();
  }

  @Override
  public String digest() {
    return file.digest();
  }

  @Override
  public void close() {
    tokenizer.close();
  }

  @Override
  public List<LocatedToken> locate(String text) {
    Encoding encoding = tokenizer.encode(bounded(text), false, false);
    int[] ids = checked(encoding.getIds());
    CharSpan[] spans = encoding.getCharTokenSpans();
    // The library counts code points.
    int[] indices =
        IntStream.rangeClosed(0, text.length())
            .filter(
                at ->
                    at == 0
                        || at == text.length()
                        || !Character.isSurrogatePair(text.charAt(at - 1), text.charAt(at)))
            .toArray();
    return IntStream.range(0, ids.length)
        .mapToObj(
            i -> new LocatedToken(ids[i], indices[spans[i].getStart()], indices[spans[i].getEnd()]))
        .toList();
  }

  @Override
  public List<PairPart> pairTemplate() {
    Encoding pair = tokenizer.encode("a", "a", true, false);
    int[] ids = checked(pair.getIds());
    int textLength = encode("a").length;
    List<PairPart> parts = new ArrayList<>();
    int text = PairPart.FIRST;
    for (int at = 0; at < ids.length; ) {
      boolean special = pair.getSpecialTokenMask()[at] == 1;
      parts.add(new PairPart(special ? ids[at] : text, (int) pair.getTypeIds()[at]));
      text = special ? text : PairPart.SECOND;
      at += special ? 1 : textLength;
    }
    return parts;
  }
}
