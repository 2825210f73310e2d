package io.tributary.client.data.texts;

import io.tributary.client.data.Markup;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.TextModelConfig;
import io.tributary.training.examples.LabelledTexts;
import io.tributary.training.examples.SingleTexts;
import io.tributary.training.examples.TextInput;
import io.tributary.training.examples.TextTokens;
import io.tributary.training.examples.TokenMarks;
import io.tributary.training.pretrained.BaseTokenizers;
import io.tributary.training.tokens.TextTokenizer;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** A site's texts as one tokenizer sees them: one row of tokens, and where each text lies in it. */
public final class TokenizedTexts {
  public final TokenRow tokens;
  private final TokenMarks marks;
  private final List<TextRange> texts;
  private TokenizedTexts prefixed; // guarded by this

  public TokenizedTexts(TokenRow tokens, TokenMarks marks) {
    this.tokens = tokens;
    this.marks = marks;
    this.texts = tokens.texts();
  }

  public static TokenizedTexts of(TextDataset dataset, TextTokenizer tokenizer) {
    TokenMarks marks = TokenMarks.of(tokenizer);
    return new TokenizedTexts(new TextEncoder(dataset.store, tokenizer, marks.end()), marks);
  }

  /**
   * The same texts, each with the tokenizer's begin token if the job has {@code data.begin-token}.
   * Their marks include its {@code model.head.prefix}.
   */
  public TokenizedTexts forJob(JobSpec job) {
    TextModelConfig model = job.model().textConfig();
    if (model.head().prefix() != null && BaseFiles.find(model.base()).isPresent()) {
      int[] opening = BaseTokenizers.with(model.base(), words -> TextInput.opening(words, model));
      return new TokenizedTexts(tokens, marks.withPrefix(opening));
    }
    if (job.data().beginToken() == null || marks.prefix().length == 0) {
      return this;
    }
    synchronized (this) {
      if (prefixed == null) {
        prefixed = new TokenizedTexts(new PrefixedTokens(tokens, marks.prefix()), marks);
      }
      return prefixed;
    }
  }

  /** All tokens, in order, with what parts the texts between them. */
  public TextTokens tokens() {
    return tokens;
  }

  /** Number of texts that are equal to an earlier one. */
  public int copies() {
    return new EqualTexts(tokens).count();
  }

  /** The tokenizer's tokens that stand for no text. */
  public TokenMarks marks() {
    return marks;
  }

  /** Number of texts. */
  public int count() {
    return texts.size();
  }

  /** Where a text lies, and its label. */
  TextRange text(int index) {
    return texts.get(index);
  }

  /** Number of texts of each label, as the job should call it. */
  public SortedMap<String, Integer> textsByLabel() {
    SortedMap<String, Integer> counts = new TreeMap<>();
    for (TextRange text : texts) {
      if (text.onlyLabel() != null) {
        counts.merge(text.onlyLabel(), 1, Integer::sum);
      }
    }
    return counts;
  }

  /**
   * Labels of texts that are neither one of these classes nor missing, with the number of texts of
   * each.
   */
  public SortedMap<String, Integer> labelsBeside(List<String> classes) {
    Vocabulary known = Vocabulary.ofValues(classes);
    Map<String, Long> spellings = new TreeMap<>();
    textsByLabel().forEach((label, count) -> spellings.put(label, (long) count));
    spellings.keySet().removeIf(label -> known.indexOf(label) >= 0 || Words.isMissing(label));
    SortedMap<String, Integer> others = new TreeMap<>();
    Vocabulary.merged(spellings).forEach((label, count) -> others.put(label, count.intValue()));
    return others;
  }

  /** Number of texts that have no label. */
  public long textsWithoutLabel() {
    return texts.stream().filter(TextRange::isUnlabelled).count();
  }

  /** The texts with their labels as classes; those of other labels are left out. */
  public LabelledTexts labelled(List<String> classes) {
    LabelledTexts labelled = new LabelledTexts(tokens);
    Vocabulary known = Vocabulary.ofValues(classes);
    for (TextRange text : texts) {
      int label = text.onlyLabel() == null ? -1 : known.indexOf(text.onlyLabel());
      if (label >= 0) {
        labelled.add(text.start(), text.end(), label);
      }
    }
    return labelled;
  }

  /** The texts one by one; those from {@link #count} on are empty. */
  public SingleTexts single(JobSpec job) {
    List<String> classes = job.data().classes();
    Vocabulary known = Vocabulary.ofValues(classes == null ? List.of() : classes);
    return new SingleTexts(
        job,
        tokens,
        marks,
        index -> {
          TextRange text = index < count() ? text(index) : new TextRange(null, 0, 0, Markup.NONE);
          return new SingleTexts.Text(
              text.start(),
              text.end(),
              text.onlyLabel() == null ? -1 : known.indexOf(text.onlyLabel()));
        });
  }
}
