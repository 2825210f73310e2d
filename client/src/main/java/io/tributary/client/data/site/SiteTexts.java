package io.tributary.client.data.site;

import io.tributary.client.data.Markup;
import io.tributary.client.data.Records;
import io.tributary.client.data.texts.TextDataset;
import io.tributary.client.data.texts.TextStore;
import io.tributary.client.data.texts.TokenizedTexts;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.runtime.Derived;
import io.tributary.training.examples.TokenMarks;
import io.tributary.training.tokens.HuggingFaceTextTokenizer;
import io.tributary.training.tokens.TextTokenizer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * A site's texts or conversations: as bytes, and as the tokens of the one tokenizer that lies on
 * its own disk, if it has one.
 */
public final class SiteTexts extends SiteData {
  private static final Derived<TokenizedTexts> BY_BASE = new Derived<>();

  private final TextDataset dataset;
  private final TokenizedTexts bytes;
  private final String tokenizer;
  private final TokenizedTexts tokenized; // null without a tokenizer
  private Records records; // guarded by this

  private SiteTexts(TextDataset dataset, String tokenizer, TokenizedTexts tokenized) {
    this.dataset = dataset;
    this.bytes = new TokenizedTexts(dataset.store, TokenMarks.BYTES);
    this.tokenizer = tokenizer;
    this.tokenized = tokenized;
  }

  /**
   * Texts as bytes, and as the tokens of a {@code tokenizer.json} unless it is null.
   *
   * @throws io.tributary.common.config.UserErrorException if the tokenizer cannot be used, or the
   *     temporary directory is full
   */
  public static SiteTexts of(TextDataset texts, Path tokenizer) {
    if (tokenizer == null) {
      return of(texts);
    }
    try (TextTokenizer opened = HuggingFaceTextTokenizer.open(tokenizer)) {
      return of(texts, opened);
    }
  }

  /** Texts as bytes alone. */
  public static SiteTexts of(TextDataset texts) {
    return new SiteTexts(texts, TextModelConfig.BYTES, null);
  }

  /** Texts as bytes and as a tokenizer's tokens; the tokenizer is not used after that. */
  static SiteTexts of(TextDataset texts, TextTokenizer tokenizer) {
    TokenizedTexts tokenized = TokenizedTexts.of(texts, tokenizer);
    return new SiteTexts(texts, tokenizer.digest(), tokenized);
  }

  /** One text as bytes alone; never copied and never to be changed. */
  public static SiteTexts ofText(byte[] utf8) {
    TextStore text = new TextStore(utf8, 0, false);
    text.add(utf8.length, null, Markup.NONE);
    return of(new TextDataset(null, text));
  }

  /** The same with each paragraph as a text, and so as a record. */
  public static SiteTexts ofParagraphs(byte[] utf8) {
    TextStore texts = new TextStore(utf8, 0, false);
    for (int end = 1; end <= utf8.length; end++) {
      if (end == utf8.length
          || (end > 1 && utf8[end - 2] == '\n' && utf8[end - 1] == '\n' && utf8[end] != '\n')) {
        texts.add(end, null, Markup.NONE);
      }
    }
    return of(new TextDataset(null, texts));
  }

  /** Its texts as they were read. */
  public TextDataset texts() {
    return dataset;
  }

  @Override
  LongStream personOfEach() {
    return dataset.persons() == null
        ? LongStream.empty()
        : LongStream.of(dataset.persons()).limit(dataset.textCount());
  }

  /** The records of texts; those without a character come last. */
  public synchronized Records records() {
    if (records == null) {
      records = dataset.records();
    }
    return records;
  }

  /** The texts by the tokenizer of a job, if this site has it. */
  public Optional<TokenizedTexts> by(String wanted) {
    if (wanted.equals(TextModelConfig.BYTES)) {
      return Optional.of(bytes);
    }
    return wanted.equals(tokenizer) ? Optional.ofNullable(tokenized) : Optional.empty();
  }

  /**
   * The texts as a model reads them. Its base model brings the tokenizer, and they are kept for the
   * next task. Before that has come, bytes stand in for tokens: enough to check labels and sizes,
   * while no engine could start.
   */
  public Optional<TokenizedTexts> readBy(TextModelConfig model) {
    if (model.base() == null) {
      return by(model.tokenizer());
    }
    if (BaseFiles.find(model.base()).isEmpty()) {
      return Optional.of(bytes);
    }
    TokenizedTexts texts =
        BY_BASE.get(
            dataset,
            model.base().digest(),
            () -> dataset.store.withTokenizerOf(model, words -> TokenizedTexts.of(dataset, words)));
    texts.tokens.save();
    return Optional.of(texts);
  }

  @Override
  public String tokenizer() {
    return tokenizer;
  }
}
