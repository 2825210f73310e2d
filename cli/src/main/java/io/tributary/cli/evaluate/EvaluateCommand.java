package io.tributary.cli.evaluate;

import io.tributary.cli.Output;
import io.tributary.cli.Verb;
import io.tributary.cli.model.ModelHome;
import io.tributary.cli.model.ModelPath;
import io.tributary.cli.options.Int8Option;
import io.tributary.cli.options.TableOptions;
import io.tributary.cli.options.ThinkOption;
import io.tributary.cli.progress.Counted;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.answers.Answered;
import io.tributary.client.answers.AskedQuestions;
import io.tributary.client.answers.Question;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.images.ImageCorpus;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableReading;
import io.tributary.client.data.texts.StoredConversations;
import io.tributary.client.predict.AskedModel;
import io.tributary.client.predict.RowPredictor;
import io.tributary.client.scoring.FittedScores;
import io.tributary.client.scoring.Subgroups;
import io.tributary.client.scoring.TestScores;
import io.tributary.client.sources.JobCorpus;
import io.tributary.client.train.data.Datasets;
import io.tributary.client.train.data.RowData;
import io.tributary.client.train.data.ScoringSet;
import io.tributary.common.analysis.FittedModel;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.config.ThreadsVariable;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.common.usage.Require;
import io.tributary.training.TrainingEngine;
import io.tributary.training.scoring.ScoringProgress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tributary evaluate}: a model's scores on a test set, beside those of its base. */
@Command(
    name = "evaluate",
    description = {
      "Evaluate a model on your own data, beside a baseline.",
      "It prints the task's usual scores with 95%% confidence intervals, a classifier's confusion matrix, calibration and thresholds, and the scores of a chat model's generated answers. All of the data is scored, so name data that the model was not trained on. See docs/how-to/evaluating.md."
    },
    footer = {
      "",
      "Examples:",
      "  tributary evaluate --model run --data test.csv",
      "  tributary evaluate --model run --data test.csv --subgroups sex",
      "  tributary evaluate --model run --data mails.csv --text body --label kind",
      "  tributary evaluate --model run --data chats.jsonl --errors wrong.jsonl"
    })
@SuppressWarnings("NullAway.Init") // picocli sets the options
final class EvaluateCommand extends Verb {
  @Option(
      names = "--model",
      converter = ModelPath.class,
      paramLabel = "DIR",
      required = true,
      description =
          ModelPath.HELP
              + " Or a Hugging Face model with a trained head, by its name or directory.")
  private Path model;

  @Option(
      names = "--data",
      required = true,
      description =
          "A table, images, texts or conversations, with the right answers: a file or a directory.")
  private Path data;

  @Option(
      names = "--text",
      split = ",",
      paramLabel = "COLUMN",
      description =
          "Texts: the columns to read; two for a pair. Default: those of --config, or text.")
  private @Nullable List<String> text;

  @Option(
      names = "--label",
      paramLabel = "COLUMN",
      description =
          "Texts, or a table of images: the column of their labels. Default: that of --config or of the job, or label.")
  private @Nullable String label;

  @Option(
      names = "--initial-weights",
      converter = ModelPath.class,
      paramLabel = "DIR",
      description =
          "The model that the job's model.initial-weights names. It is used as the baseline. In a coordinator's state directory it is found without this.")
  private @Nullable Path initialWeights;

  @Option(
      names = "--subgroups",
      paramLabel = "COLUMN",
      description =
          "Also score each value of this column by itself, such as each sex or site. The model need not read the column.")
  private @Nullable String subgroupColumn;

  @Option(
      names = "--answers",
      paramLabel = "N",
      description =
          "Conversations: generate and score so many answers, drawn at random. With 0, answer accuracy and three examples remain. Default: all, up to about "
              + AskedQuestions.TOKENS
              + " tokens.")
  private @Nullable Integer answers;

  @Option(
      names = "--errors",
      paramLabel = "FILE",
      description =
          "Conversations: write each wrong answer to this file of JSON Lines, with its request, the expected answer and the kind of error.")
  private @Nullable Path errors;

  @Mixin private ThinkOption thinking;
  @Mixin private Int8Option int8;
  @Mixin private TableOptions tables;
  @Mixin private Output output;

  private Optional<String> misfit = Optional.empty();
  private Optional<GeneratedScores> generated = Optional.empty();
  private List<Answered> answered = List.of();
  private final Counted shown = new Counted();
  private final ScoringProgress progress = shown::at;
  private final List<String> warnings = new ArrayList<>();
  private final List<SampleAnswers.Sample> samples = new ArrayList<>();

  @Override
  public Integer call() throws IOException {
    Require.that(
        answers == null || answers >= 0, "--answers is " + answers + " but must be 0 or more");
    Require.that(
        errors == null || answers == null || answers > 0,
        "--errors needs generated answers: leave out --answers 0");
    WrongAnswers wrong = errors == null ? null : new WrongAnswers(errors);
    AskedModel asked = int8.appliedTo(thinking.appliedTo(AskedModel.at(model)));
    ModelHome.warnIfUnfinished(model, asked.description(), err());
    tables.defaultToDatasetOf(model);
    ModelConfig config = asked.description().config();
    Require.that(
        config instanceof TextModelConfig || (text == null && label == null),
        "--text and --label are for texts, but the model reads a table or images: leave them out. A site's file, named by --config, can rename columns");
    TestScores scores =
        config instanceof TextModelConfig
            ? onTexts(asked)
            : config instanceof TableConfig table ? onRows(asked, table) : ofAnalysis(asked);
    LiveLine.finish();
    Map<String, Object> json = scores.fields();
    if (!samples.isEmpty()) {
      json.put("answers", samples);
    }
    generated.ifPresent(scored -> json.put("generated", scored.json()));
    if (answers != null && answers > 0 && generated.isEmpty()) {
      warn("--answers has no effect, because the data has no conversations");
    }
    if (wrong != null && generated.isEmpty()) {
      warn("--errors has no effect, because the data has no conversations");
    } else if (wrong != null) {
      err()
          .printf(
              "Wrote %d wrong answers to %s. It holds your records.%n",
              wrong.write(answered), errors);
    }
    json.put("warnings", warnings);
    int exitCode =
        output.print(
            json,
            out -> {
              out.print(scores.text());
              generated.ifPresent(scored -> out.print("\n" + scored.text()));
              samples.forEach(sample -> out.print("\n" + sample.text()));
            });
    misfit.ifPresent(why -> err().println("tributary: " + why));
    return misfit.isPresent() ? UserErrorException.Kind.FAILED.exitCode() : exitCode;
  }

  private void warn(String warning) {
    warnings.add(warning);
    err().println("warning: " + warning);
  }

  private TestScores ofAnalysis(AskedModel asked) {
    FittedModel fitted =
        Require.stated(
            asked.fitted().orElse(null),
            model
                + " holds an external network, which only its own program can compute: let its sites evaluate it, by a job with rounds: 0, or write it for that program by `tributary model export`");
    Require.that(
        initialWeights == null, "an analysis has no initial weights: leave out --initial-weights");
    AnalysisRules rules =
        AnalysisState.in(new ModelDirectory(model)).orElseThrow().header().plan().rules();
    Table table = tables.readToScore(data);
    misfit = RowPredictor.misfit(asked, table);
    LiveLine.show(shown);
    return FittedScores.of(fitted, rules.outcome(), table, subgroupColumn, this::warn, progress);
  }

  private TestScores onRows(AskedModel asked, TableConfig table) throws IOException {
    ModelOrigin origin = new ModelOrigin(asked, initialWeights);
    if (table.features().stream().anyMatch(feature -> feature.scale() != null)) {
      warn(
          "columns with scale: site are scaled by this data's own mean and deviation, as at a new site");
    }
    Table rows = tables.readToScore(data);
    misfit = RowPredictor.misfit(asked, rows);
    SiteTable read = new SiteTable(rows, null);
    ScoringSet records = RowData.testSet(read, table, "--data " + data, this::warn);
    Subgroups subgroups = null;
    if (subgroupColumn != null) {
      int[] usable = new TableReading(rows, read.rows(), table).usable();
      subgroups = Subgroups.ofRows(subgroupColumn, records.records(), rows, usable);
    }
    return score(asked, origin, records, subgroups);
  }

  private TestScores onTexts(AskedModel asked) throws IOException {
    boolean images = VisionRules.of(asked.description().config()).isPresent();
    Require.that(
        images || !tables.stated().excludesTexts(),
        "--decimal-comma and --resize are not for texts: leave them out");
    Require.that(
        !images || text == null, "--text is for texts, but the model reads images: leave it out");
    ModelOrigin origin = new ModelOrigin(asked, initialWeights);
    JobSpec job = origin.textJob();
    Path tokenizer = model.resolve(ModelDirectory.TOKENIZER_FILE);
    LiveLine.show("reading " + data.getFileName());
    DataSource source =
        images ? tables.stated().images(data, label) : tables.texts(data, text, label);
    Path ownTokenizer = job.model().base() == null && Files.exists(tokenizer) ? tokenizer : null;
    JobCorpus.InSubgroups grouped =
        subgroupColumn == null || images
            ? null
            : JobCorpus.read(job, source, subgroupColumn, ownTokenizer, this::warn);
    SiteData read =
        grouped != null ? grouped.data() : JobCorpus.read(job, source, ownTokenizer, this::warn);
    ScoringSet texts = Datasets.of(job, read).testSet(data.toString(), this::warn);
    Subgroups subgroups = null;
    if (subgroupColumn != null) {
      Require.that(
          !(texts instanceof ScoringSet.OfSequences sequences && sequences.running()),
          "%s has too few texts for --subgroups: leave it out".formatted(data));
      subgroups =
          Subgroups.of(
              subgroupColumn,
              grouped != null
                  ? ((ScoringSet.OfSequences) texts).textsOfExamples()
                  : texts.records(),
              grouped != null
                  ? grouped.subgroups()::get
                  : Subgroups.cells(
                      new ImageCorpus(source, job.data()).parts(null).values(),
                      subgroupColumn,
                      read.images().orElseThrow()::file));
    }
    TestScores scores = score(asked, origin, texts, subgroups);
    StoredConversations conversations =
        read instanceof SiteTexts own ? own.texts().conversations().orElse(null) : null;
    if (conversations != null) {
      List<List<Question>> questions =
          Question.ofRecords(
              conversations,
              texts.records(),
              row -> grouped == null ? "" : grouped.subgroups().get(row));
      generate(asked, origin.isItsOwnBase() ? null : origin.firstWeights(), questions);
    }
    return scores;
  }

  private void generate(
      AskedModel asked, float @Nullable [] first, List<List<Question>> questions) {
    AskedModel base = first == null ? null : asked.with(first).thinking(false);
    samples.addAll(
        SampleAnswers.of(asked, base, questions.stream().map(List::getLast).toList(), progress));
    if (questions.isEmpty() || (answers != null && answers == 0)) {
      return;
    }
    AskedQuestions drawn = AskedQuestions.draw(asked, questions, answers);
    if (answers == null && drawn.questions().size() < drawn.total()) {
      warn(
          "a random %d of %d answers are generated: for all, give --answers %2$d"
              .formatted(drawn.questions().size(), drawn.total()));
    }
    answered = drawn.ask(asked, progress);
    long unfinished = answered.stream().filter(Answered::isUnfinished).count();
    if (unfinished > 0) {
      warn(
          "%d of %d generated answers did not end within %d tokens, or their prompt did not fit. They are scored as they stand"
              .formatted(unfinished, answered.size(), drawn.maxTokens()));
    }
    AskedQuestions calls = drawn.withTools();
    List<Answered> ofBase =
        (base == null || calls.questions().isEmpty())
            ? List.of()
            : calls.ask(base, progress.of("base"));
    generated = Optional.of(new GeneratedScores(answered, ofBase, drawn.total()));
  }

  private TestScores score(
      AskedModel asked, ModelOrigin origin, ScoringSet records, @Nullable Subgroups subgroups)
      throws IOException {
    float[] first = origin.firstWeights();
    if (first == null) {
      warn(
          "the base is not scored, because the job's model.initial-weights are not here: name them by --initial-weights DIR");
    } else if (origin.isItsOwnBase()) {
      warn(
          "no base is scored, because an export or a model from the hub does not say what it was before training");
      first = null;
    } else if (origin.baseOnlyGuesses() && !output.json()) {
      first = null; // a constant answer is the better baseline, but scripts read the key base
    }
    LiveLine.show(shown);
    try (TrainingEngine engine = new TrainingEngine(ThreadsVariable.orAllCores(), 1)) {
      TestScores scores =
          new TestScores(
              records.score(engine, asked.weights().get(), progress.of("model")),
              asked.threshold(),
              first == null
                  ? null
                  : new TestScores.Base(
                      origin.base(),
                      records
                          .score(engine, first, progress.of("base"))
                          .at(origin.firstThreshold())),
              records.unit(),
              asked.classes(),
              progress);
      if (subgroups != null) {
        scores.addSubgroups(subgroups, progress);
      }
      return scores;
    }
  }
}
