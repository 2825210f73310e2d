package io.tributary.training.tokens;

import ai.djl.huggingface.tokenizers.Encoding;
import ai.djl.huggingface.tokenizers.HuggingFaceTokenizer;
import io.tributary.common.config.UserErrorException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A Hugging Face {@code tokenizer.json}, run by the original native library through DJL. The file
 * is all that counts: nothing is fetched, and equal files give equal tokens on every machine.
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
    int[] ids = checked(around);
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
    prepareLibrary();
    byte[] json = file.json().getBytes(StandardCharsets.UTF_8);
    HuggingFaceTokenizer tokenizer =
        HuggingFaceTokenizer.newInstance(new ByteArrayInputStream(json), OPTIONS);
    libraryLoaded();
    try {
      return new HuggingFaceTextTokenizer(tokenizer, file);
    } catch (RuntimeException e) {
      tokenizer.close();
      throw e;
    }
  }

  @Override
  public int[] encode(String text) {
    if (text.length() > MAX_TEXT) {
      throw new IllegalArgumentException(
          "a text has "
              + text.length()
              + " characters but at most "
              + MAX_TEXT
              + " are tokenized at once: cut it into lines");
    }
    return checked(tokenizer.encode(text, false, false));
  }

  /** Ids index a model's rows, so one beyond the vocabulary must not leave this class. */
  private int[] checked(Encoding encoding) {
    long[] wide = encoding.getIds();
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

  private static final String CACHE_DIRECTORY = "ENGINE_CACHE_DIR";

  /** What DJL asks before it fetches anything, and before it reports its use. */
  private static final List<String> SWITCHES = List.of("ai.djl.offline", "OPT_OUT_TRACKING");

  private static Path scratch;
  private static boolean prepared;

  /**
   * Sets DJL up before its first class loads: no network, no usage tracking, and a private place
   * for the native library that it unpacks from its jar.
   *
   * <p>DJL would keep the library in {@code ~/.djl.ai} for ever, one copy for each version. Unless
   * {@code ENGINE_CACHE_DIR} (DJL's own setting, as environment variable or system property) names
   * a directory to keep it in, it goes to a fresh directory that only this user can enter, and is
   * deleted as soon as it is loaded; where a loaded file cannot be deleted (Windows), when the
   * process ends.
   */
  private static synchronized void prepareLibrary() {
    if (prepared) {
      return;
    }
    for (String name : SWITCHES) {
      System.setProperty(name, "true");
    }
    if (System.getenv(CACHE_DIRECTORY) == null && System.getProperty(CACHE_DIRECTORY) == null) {
      try {
        scratch = Files.createTempDirectory("tributary-tokenizers");
        System.setProperty(CACHE_DIRECTORY, scratch.toString());
      } catch (IOException e) {
        throw new UserErrorException(
            UserErrorException.Kind.FAILED,
            "the tokenizer's native library cannot be unpacked ("
                + e.getMessage()
                + "): free some space, or name a directory by "
                + CACHE_DIRECTORY,
            e);
      }
    }
    prepared = true;
  }

  /** To be called once the native library is loaded: its file is needed no more. */
  private static synchronized void libraryLoaded() {
    if (scratch == null) {
      return;
    }
    List<Path> left;
    try (Stream<Path> files = Files.walk(scratch)) {
      left = files.toList();
    } catch (IOException e) {
      left = List.of(scratch);
    }
    for (int i = left.size() - 1; i >= 0; i--) { // a directory comes after what is in it
      try {
        Files.deleteIfExists(left.get(i));
      } catch (IOException e) {
        left.get(i).toFile().deleteOnExit(); // in use: this system locks loaded files
      }
    }
    scratch = null;
  }
}
