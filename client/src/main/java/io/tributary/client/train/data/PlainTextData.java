package io.tributary.client.train.data;

import io.tributary.client.data.Markup;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.data.texts.EqualTexts;
import io.tributary.client.data.texts.LabelColumns;
import io.tributary.client.data.texts.Markups;
import io.tributary.client.data.texts.TextLengths;
import io.tributary.client.data.texts.TextRange;
import io.tributary.client.data.texts.TokenRow;
import io.tributary.client.data.texts.TokenizedTexts;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.DataRules;
import io.tributary.common.job.FixedSplit;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.Architecture;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.stated.PyTorchDescription;
import io.tributary.common.stated.TextWindows;
import io.tributary.common.usage.Require;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.HeldOutSplit;
import io.tributary.training.examples.InfillingExamples;
import io.tributary.training.examples.LabelledExamples;
import io.tributary.training.examples.LabelledTexts;
import io.tributary.training.examples.MaskedExamples;
import io.tributary.training.examples.NextTokenExamples;
import io.tributary.training.examples.RecordExamples;
import io.tributary.training.examples.RecordPersons;
import io.tributary.training.examples.SingleTexts;
import io.tributary.training.examples.SplitExamples;
import io.tributary.training.examples.TextTokens;
import io.tributary.training.examples.WindowExamples;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.IntToLongFunction;
import java.util.function.ObjLongConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Texts for a language model, or with one class each. */
final class PlainTextData extends TextData {
  private static final Logger LOG = LoggerFactory.getLogger(PlainTextData.class);
  private static final int NAMED_LABELS = 20;
  private static final int BYTES_A_TOKEN = 4;

  PlainTextData(JobSpec job, SiteTexts site) {
    super(job, site);
  }

  private TokenizedTexts tokenized() {
    return Require.stated(
            site.readBy(model).orElse(null),
            "the model needs the tokenizer.json that it was trained with, %s: put that file into its directory"
                .formatted(model.tokenizer()))
        .forJob(job);
  }

  @Override
  void requireSetUp() {
    TokenizedTexts texts;
    try {
      texts = site.readBy(model).orElse(null);
    } catch (UserErrorException e) {
      throw new TaskRefusedException(e.getMessage(), e);
    }
    if (texts == null) {
      throw new TaskRefusedException(
          ("model.tokenizer is %s but %s: the site must name that tokenizer.json as tokenizer in"
                  + " its own file")
              .formatted(
                  model.tokenizer(),
                  site.tokenizer().equals(TextModelConfig.BYTES)
                      ? "this site has no tokenizer of its own"
                      : "this site's is " + site.tokenizer()),
          Outlook.UNSUITED.cause(null));
    }
    int ids = texts.marks().vocabularySize();
    if (ids > model.vocabularySize()
        && Architecture.of(model).isEmpty()
        && !PyTorchDescription.isNativeDecoder(model.base())) {
      throw new TaskRefusedException(
          "model.vocabulary-size is %s but the job's tokenizer has %s ids: raise it"
              .formatted(model.vocabularySize(), ids));
    }
  }

  @Override
  boolean isRunningText() {
    return model.head().languageModel();
  }

  @Override
  public @Nullable String label(int record) {
    String label = super.label(record);
    return label != null || isRunningText()
        ? label
        : Markups.classOf(null, site.texts().annotated(record).markup());
  }

  @Override
  public long roughExamples() {
    return isRunningText()
        ? site.texts().store().size() / BYTES_A_TOKEN / TextWindows.length(model)
        : count();
  }

  @Override
  RecordExamples byRecord() {
    return tokenized().single(job);
  }

  @Override
  SplitExamples drawSplit() {
    TokenizedTexts texts = tokenized();
    TextTokens tokens = texts.tokens();
    if (isRunningText() && tokens.size() < 2) {
      throw new TaskRefusedException("this site's text is too short to predict anything in it");
    }
    DataRules rules = job.data();
    int length = TextWindows.planned(model);
    double heldOut = rules.heldOutShare();
    long seed = FixedSplit.seed(job);
    return switch (job.objective()) {
      case LANGUAGE_MODEL -> unseen(new NextTokenExamples(tokens, length, heldOut, seed));
      case MASKED_LANGUAGE_MODEL ->
          unseen(
              new MaskedExamples(
                  tokens, texts.marks(), length, rules.maskedShare(), heldOut, seed));
      case INFILLING ->
          unseen(
              new InfillingExamples(
                  tokens, texts.marks(), length, rules.maskedShare(), heldOut, seed));
      case CLASSIFICATION -> labelled(texts);
      case CUSTOM,
          REGRESSION,
          STATISTICS,
          ANALYSIS,
          COMPARISON,
          TOKEN_CLASSIFICATION,
          MULTI_LABEL ->
          throw new IllegalStateException("no objective of plain texts: " + job.objective());
    };
  }

  /**
   * Has the validation set measure new text. Where persons repeat, all texts of some are held out
   * in place of stretches. Otherwise a text is not scored if a copy of it is trained on, and if
   * that leaves none, whole texts are held out with their copies.
   */
  private SplitExamples unseen(WindowExamples windows) {
    TokenRow tokens = (TokenRow) tokenized().tokens();
    List<TextRange> texts = tokens.texts();
    IntToLongFunction starts =
        text -> text < texts.size() ? texts.get(text).start() : tokens.size();
    RecordPersons persons = recordPersons();
    if (!persons.repeat()) {
      EqualTexts equal = new EqualTexts(tokens);
      int[] copied = equal.acrossSplit(windows::heldOutWithin);
      boolean allEqual = equal.count() == texts.size() - 1; // then no split can help
      if (copied.length == 0 || allEqual || windows.leaveUnscored(copied, starts)) {
        return windows;
      }
    }
    IntFunction<IntStream> content =
        i -> LongStream.range(texts.get(i).start(), texts.get(i).end()).mapToInt(tokens::token);
    windows.holdOut(
        new HeldOutSplit(count(), content, persons, job.data().heldOutShare(), FixedSplit.seed(job))
            .heldOut(),
        starts);
    return windows;
  }

  /** If a site has all its text in one file, each window counts as a record. */
  @Override
  void forEachTrainingText(ObjLongConsumer<TokenBatch> action) {
    TokenizedTexts all = tokenized();
    SingleTexts texts = all.single(job);
    SplitExamples split = (SplitExamples) examples();
    IntToLongFunction persons = personOfText();
    TokenBatch one = TokenBatch.of(model, 1);
    int window = TextWindows.length(model);
    for (int text = 0; text < all.count(); text++) {
      SingleTexts.Text place = texts.text(text);
      for (long start = place.start(); start + 1 < place.end(); start += window) {
        long end = Math.min(place.end(), start + window + 1);
        if (split.heldOutWithin(start, end) == 0) {
          one.setWindow(0, all.tokens().window(start, end));
          action.accept(one, all.count() == 1 ? start : persons.applyAsLong(text));
        }
      }
    }
  }

  private SplitExamples labelled(TokenizedTexts texts) {
    List<String> classes = job.data().classes();
    Map<String, Integer> others = texts.labelsBeside(classes);
    if (!others.isEmpty()) {
      LOG.warn(
          "labels of the data that are no class of job {}, with their texts: {}{}",
          job.name(),
          OneLine.of(others.entrySet().stream().limit(NAMED_LABELS).toList().toString()),
          others.size() > NAMED_LABELS ? " and others" : "");
      throw new TaskRefusedException(
          ("%s labels of this site's data are not among the job's data.classes %s: correct those, or the site must"
                  + " map them by data.labels in its file, or take their texts away (its log names"
                  + " them)")
              .formatted(others.size(), classes));
    }
    if (texts.textsWithoutLabel() > 0) {
      throw new TaskRefusedException(
          ("%s texts of this site have no label: for classification each must have one of %s, from"
                  + " the folder that it lies in or the column that data.label names")
              .formatted(texts.textsWithoutLabel(), classes));
    }
    if (texts.textsByLabel().values().stream().mapToInt(count -> count).sum() < texts.count()) {
      throw new TaskRefusedException(
          "this site's data has " + Markup.NO_CLASSES + LabelColumns.ONE_CLASS);
    }
    LabelledTexts labelled = texts.labelled(classes);
    List<TextRange> all = ((TokenRow) texts.tokens()).texts();
    // Texts of one class only are welcome: skewed labels are what federations have.
    return new LabelledExamples(
        labelled,
        texts.marks(),
        model.contextLength(),
        TextWindows.arePooled(model),
        recordPersons()
            .select(IntStream.range(0, count()).filter(i -> all.get(i).start() < all.get(i).end())),
        job.data().heldOutShare(),
        FixedSplit.seed(job));
  }

  @Override
  int truncated() {
    TokenizedTexts texts = tokenized();
    int around = texts.marks().prefix().length + texts.marks().suffix().length;
    return isRunningText() || TextWindows.arePooled(model)
        ? 0
        : TextLengths.longerThan(texts, contextLength() - around);
  }

  @Override
  public Map<String, Integer> unknownLabels() {
    Vocabulary known = Vocabulary.ofValues(job.data().classes());
    return countLabels(label -> !known.contains(label));
  }

  @Override
  public Fit fit() {
    TokenizedTexts texts = orRefuse(this::tokenized);
    if (isRunningText()) {
      return Fit.NO_FINDINGS;
    }
    List<String> classes = job.data().classes();
    Vocabulary known = Vocabulary.ofValues(classes);
    Set<Integer> here =
        texts.textsByLabel().keySet().stream().map(known::indexOf).collect(Collectors.toSet());
    Map<String, Integer> unknown = texts.labelsBeside(classes);
    return new Fit(
        truncated(),
        classes.stream().filter(name -> !here.contains(known.indexOf(name))).toList(),
        unknown);
  }
}
