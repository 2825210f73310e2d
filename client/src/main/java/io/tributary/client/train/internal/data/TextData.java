package io.tributary.client.train.internal.data;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.Markup;
import io.tributary.client.data.Records;
import io.tributary.client.data.SiteData;
import io.tributary.client.data.TextCopies;
import io.tributary.client.data.TextDatasets;
import io.tributary.client.data.TokenizedTexts;
import io.tributary.client.data.cells.LabelCells;
import io.tributary.client.data.internal.files.DataProblems;
import io.tributary.client.refusals.Outlook;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.Architecture;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.usage.Require;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** What plain texts, annotated texts and conversations have in common. */
abstract class TextData extends SequenceData {
  TextData(JobSpec job, SiteData data) {
    super(job, data);
  }

  @Override
  public String unit() {
    return "texts";
  }

  @Override
  public int count() {
    return data.texts().textCount();
  }

  @Override
  public @Nullable String label(int record) {
    return data.texts().label(record);
  }

  @Override
  List<String> labels(int record, LabelCells cells) {
    Markup markup = data.texts().annotated(record).markup();
    return markup.kind() == Markup.Kind.LABELS ? markup.labels() : super.labels(record, cells);
  }

  @Override
  public SiteData select(int[] records) {
    return SiteData.of(TextDatasets.select(data.texts(), records));
  }

  @Override
  public LongStream identities() {
    return IntStream.range(0, count())
        .mapToLong(text -> CounterRandom.streamOf(data.texts().annotated(text).text().strip()));
  }

  @Override
  public int contextLength() {
    return model.contextLength();
  }

  @Override
  Records privateRecords() {
    return data.textRecords();
  }

  @Override
  void requireSetUp() {
    TokenizedTexts texts;
    try {
      texts = data.readBy(model).orElse(null);
    } catch (UserErrorException e) {
      throw new TaskRefusedException(e.getMessage(), e);
    }
    if (texts == null) {
      throw new TaskRefusedException(
          ("model.tokenizer is %s but %s: the site must name that tokenizer.json as tokenizer in"
                  + " its own file")
              .formatted(
                  model.tokenizer(),
                  data.tokenizer().equals(TextModelConfig.BYTES)
                      ? "this site has no tokenizer of its own"
                      : "this site's is " + data.tokenizer()),
          Outlook.UNSUITED.cause(null));
    }
    int ids = texts.marks().vocabularySize();
    if (ids > model.vocabularySize() && Architecture.of(model).isEmpty()) {
      throw new TaskRefusedException(
          "model.vocabulary-size is %s but the job's tokenizer has %s ids: raise it"
              .formatted(model.vocabularySize(), ids));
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
    List<int[]> records =
        ScoringSet.singly(IntStream.range(0, count()).filter(byRecord()::isUsable));
    Require.that(
        !records.isEmpty(), name + " has no text with anything to predict: name other data");
    int read = Math.max(count(), data.textRecords().count());
    if (records.size() < read) {
      warnings.accept(
          "%d of %d texts have nothing to predict, and are not scored"
              .formatted(read - records.size(), read));
    }
    return records;
  }

  @Override
  public List<DataProblem> warnings() {
    return DataProblems.ofCopies(
        new TextCopies(data.by(TextModelConfig.BYTES).orElseThrow()).count());
  }

  @Override
  public List<DataProblem> findings() {
    Fit fit = fit();
    List<String> found = new ArrayList<>();
    if (!fit.absentClasses().isEmpty()) {
      found.add(
          "classes of the job that no text here has: " + DataProblems.some(fit.absentClasses()));
    }
    if (fit.unknownLabels().isEmpty()) {
      found.addAll(oneSidedClasses());
    }
    if (fit.truncated() > 0) {
      found.add(
          "%s of %s texts are longer than the %s tokens that the model reads: their ends are cut off"
              .formatted(fit.truncated(), count(), contextLength()));
    }
    if (fit.copiesAcrossSplit() > 0) {
      found.add(
          fit.copiesAcrossSplit()
              + " texts judge while copies of them are trained on: scores look better than they are");
    }
    return withWarnings(List.of(), found);
  }
}
