package io.tributary.client.draft;

import io.tributary.client.data.texts.TextDataset;
import io.tributary.common.job.Objective;
import java.util.Collection;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses the model of a draft for labelled texts, by the comparison in
 * docs/reference/fine-tuning-quality.md.
 */
@NullMarked
final class DraftedEncoder {
  private static final String MULTILINGUAL =
      "sentence-transformers/paraphrase-multilingual-MiniLM-L12-v2";
  private static final String DEEPER = "intfloat/e5-small-v2";

  /** Some 350 words. */
  private static final int DOCUMENT_BYTES = 2_000;

  private DraftedEncoder() {}

  /** Returns the line of the model, and one with the reason. */
  static String lines(
      Collection<TextDataset> parts,
      Optional<String> language,
      Objective objective,
      boolean pairs) {
    String usual = FineTuningDraft.DEFAULT_MODEL;
    if (language.isPresent()) {
      return line(MULTILINGUAL)
          + JobDraft.ASSUMED
          + "many texts are in %s, so the model is multilingual. For English, add --model %s\n"
              .formatted(language.get(), usual);
    } else if (pairs || objective == Objective.TOKEN_CLASSIFICATION) {
      return line(usual);
    } else if (areDocuments(parts)) {
      return line(DEEPER + ", tuning: {kind: head-only}")
          + JobDraft.ASSUMED
          + "the texts are long documents, which this model classifies best for its cost. Remove `tuning` to train adapters too, which takes many times as long\n";
    }
    return line(usual)
        + "# For sentiment, try "
        + DEEPER
        + " with `model.tuning.kind` set to head-only.\n";
  }

  private static String line(String keys) {
    return "model: {from: " + keys + "}\n";
  }

  private static boolean areDocuments(Collection<TextDataset> parts) {
    return parts.stream().mapToLong(part -> part.store().size()).sum()
        >= DOCUMENT_BYTES * parts.stream().mapToLong(TextDataset::textCount).sum();
  }
}
