package io.tributary.training.tokens;

import io.tributary.common.config.UserErrorException;
import io.tributary.training.natives.NativeTokenizer;
import io.tributary.training.natives.NativeTokenizer.Token;
import io.tributary.training.natives.TokenizerLibrary;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * A Hugging Face {@code tokenizer.json}, run by the original native library through DJL. The file
 * is all that counts: nothing is fetched, and equal files give equal tokens on every machine.
 * Several threads may encode at once.
 */
public final class HuggingFaceTextTokenizer implements TextTokenizer {
  /** Most characters of one text: the native library keeps about 200 bytes for each token. */
  public static final int MAX_TEXT = 4 << 20;

  private static final Pattern HALF_CHARACTER = Pattern.compile("[\\x{D800}-\\x{DFFF}]");

  private final NativeTokenizer tokenizer;
  private final TokenizerFile file;
  private final int[] prefix;
  private final int[] suffix;
  private List<Integer> ends = List.of();
  private byte[][] spellings = {}; // guarded by this; read when they are first needed

  private HuggingFaceTextTokenizer(NativeTokenizer tokenizer, TokenizerFile file) {
    this.tokenizer = tokenizer;
    this.file = file;
    List<Token> around = tokenizer.framed("a", null);
    int[] ids = checked(around);
    int before = 0;
    while (before < ids.length && around.get(before).special()) {
      before++;
    }
    int after = ids.length;
    while (after > before && around.get(after - 1).special()) {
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
    } catch (RuntimeException e) {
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
    } catch (RuntimeException e) {
      throw TokenizerFile.failed(path, String.valueOf(e.getMessage()), e);
    }
  }

  @Override
  public boolean endsText(int id) {
    return id == special().end() || ends.contains(id);
  }

  static HuggingFaceTextTokenizer of(TokenizerFile file) {
    NativeTokenizer tokenizer = TokenizerLibrary.open(file.json());

    try {
      return new HuggingFaceTextTokenizer(tokenizer, file);
    } catch (RuntimeException e) {
      tokenizer.close();
      throw e;
    }
  }

  @Override
  public int[] encode(String text) {
    return checked(tokenizer.ids(bounded(text)));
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
    // JSON can escape half of a character. The library would miscount it, and all after it.
    return hasSurrogates(text) ? HALF_CHARACTER.matcher(text).replaceAll("\uFFFD") : text;
  }

  private static boolean hasSurrogates(String text) {
    for (int at = 0; at < text.length(); at++) {
      if (Character.isSurrogate(text.charAt(at))) {
        return true;
      }
    }
    return false;
  }

  private int[] checked(List<Token> tokens) {
    return checked(tokens.stream().mapToLong(Token::id).toArray());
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
    return tokenizer.decode(wide).getBytes(StandardCharsets.UTF_8);
  }

  /** A special token has its name. */
  @Override
  public synchronized byte[] spelling(int id) {
    if (spellings.length == 0) {
      spellings = TokenBytes.of(file);
    }
    return spellings[id].length > 0
        ? spellings[id].clone()
        : file.added().getOrDefault(id, "").getBytes(StandardCharsets.UTF_8);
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
    List<Token> tokens = tokenizer.tokens(bounded(text));
    int[] ids = checked(tokens);
    // The library counts code points.
    int[] indices = new int[text.length() + 1];
    for (int count = 0, at = 0; at < text.length(); indices[++count] = at) {
      at += Character.charCount(text.codePointAt(at));
    }
    return IntStream.range(0, ids.length)
        .mapToObj(i ->
            new LocatedToken(ids[i], indices[tokens.get(i).start()], indices[tokens.get(i).end()]))
        .toList();
  }

  @Override
  public List<PairPart> pairTemplate() {
    List<Token> pair = tokenizer.framed("a", "a");
    int[] ids = checked(pair);
    int textLength = encode("a").length;
    List<PairPart> parts = new ArrayList<>();
    int text = PairPart.FIRST;
    for (int at = 0; at < ids.length; ) {
      boolean special = pair.get(at).special();
      parts.add(new PairPart(special ? ids[at] : text, pair.get(at).type()));
      text = special ? text : PairPart.SECOND;
      at += special ? 1 : textLength;
    }
    return parts;
  }
}
