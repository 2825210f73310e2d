package io.tributary.cli.privacy;

import static java.util.Objects.requireNonNull;

import io.tributary.cli.Output;
import io.tributary.cli.Verb;
import io.tributary.cli.evaluate.ModelOrigin;
import io.tributary.cli.model.ModelPath;
import io.tributary.cli.options.TableOptions;
import io.tributary.cli.progress.Counted;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.SiteConfig;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.predict.AskedModel;
import io.tributary.client.recall.Recall;
import io.tributary.client.recall.RecallReport;
import io.tributary.client.recall.RecallTexts;
import io.tributary.client.scoring.FinishedJob;
import io.tributary.client.scoring.SiteComparison;
import io.tributary.client.scoring.SiteEngine;
import io.tributary.client.sources.DataOptions;
import io.tributary.client.sources.JobCorpus;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.ThreadsVariable;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.usage.Require;
import io.tributary.training.TrainingEngine;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.tokens.TextTokenizer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code privacy recall}: whether a model repeats its training texts. */
@Command(
    name = "recall",
    description = {
      "Test whether a language model repeats its training texts word for word.",
      "The baselines are unseen texts and the base model. Nothing is sent, but the output quotes your data. See docs/how-to/privacy.md."
    },
    footer = {
      "",
      "Examples:",
      "  tributary privacy recall letters --config site.yaml",
      "  tributary privacy recall --model run --data train.jsonl --unseen test.jsonl"
    })
@NullMarked
@SuppressWarnings("NullAway.Init") // picocli sets the options
final class RecallCommand extends Verb {
  @Parameters(
      arity = "0..1",
      paramLabel = "JOB",
      description =
          "The name of a job that this site has finished, or its run id. It needs the site's file as --config.")
  private @Nullable String name;

  @Option(names = "--job", description = "The job's YAML file, if the site has not kept the job.")
  private @Nullable Path jobFile;

  @Option(
      names = "--model",
      converter = ModelPath.class,
      paramLabel = "DIR",
      description = "In place of JOB. " + ModelPath.HELP)
  private @Nullable Path model;

  @Option(
      names = "--data",
      description =
          "Texts or conversations that the model was trained on. Default: the site's training set.")
  private @Nullable Path data;

  @Option(
      names = "--unseen",
      description = "Texts of the same kind that it never saw. Default: the site's validation set.")
  private @Nullable Path unseen;

  @Option(
      names = "--text",
      split = ",",
      paramLabel = "COLUMN",
      description =
          "The columns to read in --data and --unseen. Default: those of --config, or text.")
  private @Nullable List<String> text;

  @Option(
      names = "--texts",
      description =
          "Test at most this many training texts, and as many unseen. Default: ${DEFAULT-VALUE}.")
  private int maxTexts = 1_000;

  @Option(
      names = "--tokens",
      description = "How many tokens in a row count as a repetition. Default: ${DEFAULT-VALUE}.")
  private int tokens = 12;

  @Option(
      names = "--initial-weights",
      converter = ModelPath.class,
      paramLabel = "DIR",
      description =
          "The model that the job's model.initial-weights names. It is used as the baseline.")
  private @Nullable Path initialWeights;

  @Mixin private TableOptions tables;
  @Mixin private Output output;

  @Override
  public Integer call() throws IOException {
    Require.that(
        (name == null) != (model == null), "give either a JOB with --config FILE, or --model DIR");
    Require.that(
        data == null || unseen != null,
        "--unseen is missing: name texts like those of --data that the model never saw");
    Require.that(
        !tables.stated().excludesTexts(),
        "--decimal-comma and --resize are not for texts: leave them out");
    Require.range("--texts", maxTexts, 1, 1_000_000);
    Require.range("--tokens", tokens, Recall.MIN_TOKENS, 1_000);
    FinishedJob finished = name != null || data == null ? finished() : null;
    Require.that(finished != null || jobFile == null, "--job goes with a site's JOB: leave it out");
    AskedModel asked =
        AskedModel.at(model != null ? model : requireNonNull(finished).model().path());
    Require.that(
        asked.description().config() instanceof TextModelConfig config
            && Set.of(Objective.LANGUAGE_MODEL, Objective.INFILLING).contains(Objective.of(config)),
        "this model writes no text, so it repeats none: `tributary privacy attack` tests what its updates reveal");
    ModelOrigin origin = new ModelOrigin(asked, initialWeights);
    JobSpec job = finished == null ? origin.textJob() : finished.job();
    Require.that(
        job.modelConfig().equals(asked.description().config()),
        "--model is not a model of this site's job "
            + job.name()
            + ": name its texts by --data and --unseen");
    float[] base =
        Require.stated(
            finished != null && job.model().initialWeights() != null && initialWeights == null
                ? null
                : origin.firstWeights(),
            "the job started from model.initial-weights, which are its base: name them by --initial-weights DIR");
    LiveLine.show("reading the texts");
    Recall recall = new Recall(texts(job, asked, finished), maxTexts, tokens);
    Counted shown = new Counted();
    LiveLine.show(shown);
    try (TextTokenizer words = asked.openTokenizer()) {
      Function<TrainingEngine, RecallReport> test =
          engine -> recall.run(engine, asked.weights().get(), base, words::text, shown::at);
      RecallReport report =
          finished == null ? onThisMachine(test) : SiteEngine.with(site(), job.modelConfig(), test);
      LiveLine.finish();
      return output.print(report, report::print);
    }
  }

  private static RecallReport onThisMachine(Function<TrainingEngine, RecallReport> test) {
    try (TrainingEngine engine = new TrainingEngine(ThreadsVariable.orAllCores(), 1)) {
      return test.apply(engine);
    }
  }

  private SiteConfig site() {
    return SiteConfig.read(
        Require.stated(
            tables.stated().config(),
            "name the site's file by --config, or give --model with --data and --unseen"));
  }

  private FinishedJob finished() throws IOException {
    SiteConfig site = site();
    return FinishedJob.find(
        site,
        name != null ? name : new ModelDirectory(requireNonNull(model)).description().run(),
        jobFile == null ? null : JobFiles.read(jobFile));
  }

  private RecallTexts texts(JobSpec job, AskedModel asked, @Nullable FinishedJob finished)
      throws IOException {
    Path beside = asked.path().resolve(ModelDirectory.TOKENIZER_FILE);
    Path tokenizer = job.model().base() == null && Files.exists(beside) ? beside : null;
    DataOptions reading = reading(job);
    Function<Path, SiteData> read =
        path -> JobCorpus.read(job, reading.texts(path, text, null), tokenizer, this::warn);
    SiteData others = unseen == null ? null : read.apply(unseen);
    if (data != null) {
      return RecallTexts.of(job, read.apply(data), requireNonNull(others), this::warn);
    }
    SiteConfig site = site();
    return RecallTexts.atSite(
        job,
        SiteComparison.read(site, requireNonNull(finished), this::warn),
        () -> SiteComparison.secret(site),
        others,
        this::warn);
  }

  /** Files are read with the columns of the job's data set, which may not be the site's first. */
  private DataOptions reading(JobSpec job) {
    DataOptions stated = tables.stated();
    if (stated.config() == null || job.dataset() == null) {
      return stated;
    }
    Map<String, Object> keys = new HashMap<>();
    site().offeredDatasets().sourceFor(job).map(Kinds::parameters).ifPresent(keys::putAll);
    keys.keySet().removeAll(text == null ? Set.of("path") : Set.of("path", "text"));
    keys.putAll(stated.layout());
    return new DataOptions(null, keys, null, null);
  }

  private void warn(String warning) {
    err().println("warning: " + warning);
  }
}
