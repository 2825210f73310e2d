package io.tributary.training.tokens;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;

/**
 * A Hugging Face {@code tokenizer.json} that has been read, bounded and checked.
 *
 * <p>The native tokenizer ends the whole process on many files that are not quite right (a missing
 * key, a table of the wrong length), so it only ever sees what {@link TokenizerRules} and {@link
 * VocabularyRules} let through, written anew from the tree that they checked. Truncation and
 * padding that the file asks for are taken out: texts are cut to a model's context by their
 * examples.
 *
 * @param json what the native tokenizer gets
 * @param vocabularySize highest id + 1
 * @param special ids of special tokens, found by their usual names
 * @param added texts of added tokens by id
 * @param digest {@code sha256:} and the digest of the file as it is
 */
public record TokenizerFile(
    String json,
    int vocabularySize,
    SpecialTokens special,
    Map<Integer, String> added,
    String digest) {
  /** Most bytes of a file; that of Gemma 3, with 262 thousand tokens, has 33 MB. */
  public static final int MAX_BYTES = 64 << 20;

  private static final int MAX_NESTING = 12;
  private static final int MAX_TEXT = 4096;

  private static final Set<String> KEYS =
      Set.of(
          "version",
          "truncation",
          "padding",
          "added_tokens",
          "normalizer",
          "pre_tokenizer",
          "post_processor",
          "decoder",
          "model");

  private static final ObjectMapper JSON =
      JsonMapper.builder(
              JsonFactory.builder()
                  .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                  // Most names are tokens: to intern them all would only fill a table.
                  .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                  .streamReadConstraints(
                      StreamReadConstraints.builder()
                          .maxDocumentLength(MAX_BYTES)
                          .maxNestingDepth(MAX_NESTING)
                          .maxStringLength(CharacterMap.MAX_LENGTH)
                          .maxNameLength(MAX_TEXT)
                          .maxNumberLength(24)
                          .build())
                  .build())
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .build();

  /** A command asks for its tokenizer several times, and checking a large one takes seconds. */
  private static volatile SoftReference<TokenizerFile> last = new SoftReference<>(null);

  /** Copies the texts. */
  public TokenizerFile {
    added = Map.copyOf(added);
  }

  /**
   * Reads and checks a file; no native library is loaded.
   *
   * @throws UserErrorException naming the file and the first thing that is wrong or not supported
   */
  static TokenizerFile read(Path file) {
    try {
      return of(file, BoundedFile.read(file, MAX_BYTES));
    } catch (IOException e) {
      throw failed(file, "cannot be read (" + e.getMessage() + ")", e);
    }
  }

  /**
   * Checks the content of a file; no native library is loaded.
   *
   * @param file named where something is wrong
   * @throws UserErrorException naming the file and the first thing that is wrong or not supported
   */
  public static TokenizerFile of(Path file, byte[] content) {
    TokenizerFile known = last.get();
    if (known != null && known.digest.equals(digest(content))) {
      return known;
    }
    try {
      TokenizerFile checked = of(content);
      last = new SoftReference<>(checked);
      return checked;
    } catch (JsonProcessingException e) {
      throw failed(file, "is not valid JSON (" + e.getOriginalMessage() + ")", e);
    } catch (IOException | IllegalArgumentException e) {
      throw failed(file, String.valueOf(e.getMessage()), e);
    }
  }

  /**
   * Checks the content of a file.
   *
   * @throws IllegalArgumentException naming what is wrong
   */
  static TokenizerFile of(byte[] bytes) throws IOException {
    JsonNode root = JSON.readTree(bytes);
    if (!(root instanceof ObjectNode tokenizer)) {
      throw new IllegalArgumentException("it is not a JSON object");
    }
    for (String key : (Iterable<String>) tokenizer::fieldNames) {
      if (!KEYS.contains(key)) {
        throw new IllegalArgumentException("it has the unknown key " + TokenizerRules.shown(key));
      }
    }
    VocabularyRules vocabulary = VocabularyRules.check(tokenizer);
    new TokenizerRules(vocabulary).check(tokenizer);
    tokenizer.putNull("truncation");
    tokenizer.putNull("padding");
    return new TokenizerFile(
        JSON.writeValueAsString(tokenizer),
        vocabulary.size(),
        vocabulary.special(),
        vocabulary.addedTexts(),
        digest(bytes));
  }

  /** Reads and checks a file, which must be the one that a model names by its digest. */
  public static TokenizerFile named(Path file, String digest) {
    return read(file).requireDigest(file, digest);
  }

  /**
   * Whether it puts a special token before every text. A coordinator has no native tokenizer to
   * ask.
   */
  public boolean addsBeginToken() {
    try {
      JsonNode processor =
          JSON.reader()
              .without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
              .at("/post_processor")
              .readTree(json);
      return processor.findValue("cls") != null
          || processor.findValues("single").stream()
              .anyMatch(template -> template.path(0).has("SpecialToken"));
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("it was written from a tree", e);
    }
  }

  /** Returns this tokenizer, if it is the one that a model was made for. */
  public TokenizerFile requireDigest(Path file, String wanted) {
    if (!digest.equals(wanted)) {
      throw new UserErrorException(
          UserErrorException.Kind.REFUSED,
          "%s has %s but the model was made for %s: use the tokenizer.json that came with the model"
              .formatted(file, digest, wanted));
    }
    return this;
  }

  static UserErrorException failed(Path file, String what, Throwable cause) {
    return new UserErrorException(
        UserErrorException.Kind.FAILED, file + ": the tokenizer cannot be used: " + what, cause);
  }

  /** {@code sha256:} and 64 lower-case hexadecimal digits of a file's content. */
  public static String digest(byte[] file) {
    return "sha256:" + Sha256.hex(file);
  }
}
