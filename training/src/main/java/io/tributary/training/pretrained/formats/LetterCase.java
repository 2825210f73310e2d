package io.tributary.training.pretrained.formats;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices a tokenizer that lower-cases texts for a cased vocabulary. That is BERT's default where
 * no file says otherwise. We follow transformers in it, because the model may have been trained so.
 */
@NullMarked
public final class LetterCase {
  private static final Logger LOG = LoggerFactory.getLogger(LetterCase.class);

  private static final Pattern LOWER_CASES =
      Pattern.compile("\"lowercase\"\\s*:\\s*true|\"type\"\\s*:\\s*\"Lowercase\"");
  private static final Pattern SPECIAL = Pattern.compile("\\[.+]|<.+>");

  /** An uncased vocabulary may have a few capitals, in symbols and in added tokens. */
  private static final double MIN_CASED_SHARE = 0.02;

  /** One command reads its job several times. */
  private static final Set<String> CHECKED = ConcurrentHashMap.newKeySet();

  private LetterCase() {}

  /** Warns once of the Hugging Face directory of a model that has been accepted. */
  public static void warn(String name, Path directory) {
    SourceFiles files = SourceFiles.withoutWeights(directory);
    if (CHECKED.add(files.fingerprint())) {
      warning(name, files).ifPresent(warning -> LOG.warn("{}", warning));
    }
  }

  static Optional<String> warning(String name, SourceFiles files) {
    boolean ownTokenizer = files.has(SourceFiles.TOKENIZER);
    boolean readsTexts = Modality.of(files.json(SourceFiles.CONFIG)) == Modality.TEXT;
    JsonNode model =
        readsTexts && (ownTokenizer || files.has("vocab.txt"))
            ? modelIfLowerCased(files)
            : MissingNode.getInstance();
    JsonNode vocabulary = model.path("vocab");
    List<String> tokens =
        vocabulary.isArray() // Unigram lists its tokens with their scores.
            ? vocabulary.valueStream().map(pair -> pair.path(0).asText()).toList()
            : vocabulary.propertyStream().map(Map.Entry::getKey).toList();
    // BPE spells a space and other bytes with capitals from outside ASCII.
    Pattern capital = Pattern.compile(model.has("merges") ? "[A-Z]" : "\\p{Lu}");
    long cased =
        tokens.stream()
            .filter(capital.asPredicate())
            .filter(SPECIAL.asMatchPredicate().negate())
            .count();
    if (cased <= MIN_CASED_SHARE * tokens.size()) {
      return Optional.empty();
    }
    return Optional.of(
        ("%s lower-cases every text, but its vocabulary is cased: %d of its %d tokens have capitals, and are never used."
                + " If the model was trained on cased text, copy %s (with cp -rL),"
                + " put {\"do_lower_case\": false} into the copy's tokenizer_config.json%s, and name the copy as the model")
            .formatted(
                OneLine.of(name),
                cased,
                tokens.size(),
                files.path(""),
                ownTokenizer ? ", switch off lower-casing in its tokenizer.json" : ""));
  }

  /** The model of a tokenizer that lower-cases. Another one is not parsed. */
  private static JsonNode modelIfLowerCased(SourceFiles files) {
    byte[] tokenizer = files.read(SourceFiles.TOKENIZER);
    if (!LOWER_CASES.matcher(new String(tokenizer, StandardCharsets.ISO_8859_1)).find()) {
      return MissingNode.getInstance();
    }
    try {
      return Json.MAPPER.readTree(tokenizer).path("model");
    } catch (IOException e) {
      throw Malformed.file(files.path(SourceFiles.TOKENIZER), "is not valid JSON", e);
    }
  }
}
