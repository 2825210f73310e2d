package io.tributary.client.train.data;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataProblem.Topic;
import io.tributary.client.data.Markup;
import io.tributary.client.data.Records;
import io.tributary.client.data.cells.LabelCells;
import io.tributary.client.data.files.DataProblems;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.data.texts.TextDatasets;
import io.tributary.client.data.texts.TextStore;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.FixedSplit;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.runtime.Derived;
import io.tributary.common.usage.Require;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.RecordExamples;
import io.tributary.training.examples.RecordPersons;
import io.tributary.training.pretrained.BaseTokenizers;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** What plain texts, annotated texts and conversations have in common. */
abstract class TextData extends SequenceData {
  private static final Derived<ExampleSource> SPLITS = new Derived<>();

  /** The beginning of a longer text stands for it. */
  private static final int MAX_HASHED_BYTES = 16 << 20;

  final SiteTexts site;

  TextData(JobSpec job, SiteTexts site) {
    super(job, site);
    this.site = site;
  }

  /** Splits the texts, which takes a pass over them. */
  abstract ExampleSource drawSplit();

  @Override
  final ExampleSource examples() {
    return SPLITS.get(data, readingOf(job), this::drawSplit);
  }

  /** Equal for jobs that make the same examples of the same texts. */
  static List<Object> readingOf(JobSpec job) {
    return List.of(
        job.model(),
        job.data(),
        job.objective(),
        FixedSplit.seed(job),
        job.model().base() == null || BaseFiles.find(job.model().base()).isPresent());
  }

  @Override
  public String digest() {
    return site.texts().store().digest();
  }

  @Override
  public String unit() {
    return "texts";
  }

  @Override
  public int count() {
    return site.texts().textCount();
  }

  @Override
  public @Nullable String label(int record) {
    return site.texts().label(record);
  }

  @Override
  List<String> labels(int record, LabelCells cells) {
    Markup markup = site.texts().annotated(record).markup();
    return markup.kind() == Markup.Kind.LABELS ? markup.labels() : super.labels(record, cells);
  }

  @Override
  public SiteData select(int[] records) {
    return SiteTexts.of(TextDatasets.select(site.texts(), records));
  }

  @Override
  public LongStream identities() {
    TextStore texts = site.texts().store();
    return IntStream.range(0, count())
        .mapToLong(text -> CounterRandom.streamOf(texts.beginning(text, MAX_HASHED_BYTES).strip()));
  }

  @Override
  public int contextLength() {
    return model.contextLength();
  }

  /** Returns a number for each text that only the texts of the same person share. */
  final IntToLongFunction personOfText() {
    long[] persons = site.texts().store().persons();
    return text -> persons == null || persons[text] == 0 ? text : persons[text];
  }

  @Override
  final RecordPersons recordPersons() {
    long[] persons = site.texts().store().persons();
    return persons == null
        ? RecordPersons.NONE
        : RecordPersons.of(LongStream.of(persons).limit(count()));
  }

  @Override
  Records privateRecords() {
    return site.records();
  }

  @Override
  void requireSetUp() {
    try {
      RecordExamples unusedUnlessRefused = byRecord();
    } catch (UserErrorException e) {
      throw new TaskRefusedException(e.getMessage(), e);
    }
  }

  /** Says how the model's context cuts the texts of a test set. */
  List<String> cuts() {
    return truncated() == 0
        ? List.of()
        : List.of(
            "%d texts are cut to the model's context of %d tokens"
                .formatted(truncated(), contextLength()));
  }

  abstract int truncated();

  @Override
  List<int[]> testRecords(String name, Consumer<String> warnings) {
    cuts().forEach(warnings);
    int[] usable = IntStream.range(0, count()).filter(byRecord()::isUsable).toArray();
    Require.that(
        usable.length > 0, name + " has no text with anything to predict: name other data");
    int read = Math.max(count(), site.records().count());
    if (usable.length < read) {
      warnings.accept(
          "%d of %d texts have nothing to predict, and are not scored"
              .formatted(read - usable.length, read));
    }
    return ScoringSet.byPerson(IntStream.of(usable), recordPersons().select(IntStream.of(usable)));
  }

  @Override
  public List<DataProblem> warnings() {
    return DataProblems.ofCopies(site.by(TextModelConfig.BYTES).orElseThrow().copies());
  }

  @Override
  public List<DataProblem> findings() {
    Fit fit = fit();
    List<DataProblem> found = new ArrayList<>();
    vocabularyWarning().map(DataProblems::warning).ifPresent(found::add);
    if (!fit.absentClasses().isEmpty()) {
      found.add(
          DataProblems.warning(
                  "classes of the job that no text here has: "
                      + DataProblems.some(fit.absentClasses()))
              .about(Topic.ABSENT_CLASSES));
    }
    if (fit.unknownLabels().isEmpty()) {
      found.addAll(oneSidedClasses());
    }
    List<String> others = new ArrayList<>();
    if (fit.truncated() > 0) {
      others.add(
          "%s of %s texts are longer than the %s tokens that the model reads: their ends are cut off"
              .formatted(fit.truncated(), count(), contextLength()));
    }
    return withWarnings(found, others);
  }

  @Override
  public Optional<String> vocabularyWarning() {
    if (model.base() == null || BaseFiles.find(model.base()).isEmpty()) {

      return Optional.empty();
    }
    return BaseTokenizers.with(
        model.base(),
        tokenizer -> {
          VocabularyFit fit = new VocabularyFit(tokenizer);
          TextSample.of(site.texts(), VocabularyFit.MAX_TEXTS).forEach(fit::add);
          return fit.warning();
        });
  }

  @Override
  List<String> privacyWarnings() {
    return vocabularyWarning().stream().toList();
  }
}
