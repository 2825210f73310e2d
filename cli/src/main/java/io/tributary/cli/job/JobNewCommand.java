package io.tributary.cli.job;

import io.tributary.cli.Verb;
import io.tributary.cli.options.CoordinatorQuestion;
import io.tributary.cli.options.NewOutput;
import io.tributary.cli.options.TableOptions;
import io.tributary.cli.progress.LiveLine;
import io.tributary.cli.progress.Screen;
import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.conversations.ConversationFiles;
import io.tributary.client.data.files.DataProblems;
import io.tributary.client.data.files.FileFormats;
import io.tributary.client.data.images.ImageCorpus;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.texts.TextCorpus;
import io.tributary.client.draft.AnalysisDraft;
import io.tributary.client.draft.ChatDraft;
import io.tributary.client.draft.FineTuningDraft;
import io.tributary.client.draft.ImageDraft;
import io.tributary.client.draft.JobDraft;
import io.tributary.client.draft.LanguageModelDraft;
import io.tributary.client.draft.RareValues;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.Word;
import io.tributary.common.job.DataRules;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.Requirement;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.stated.DraftText;
import io.tributary.common.stated.UnresolvedJob;
import io.tributary.common.usage.Require;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.form.Draft;
import io.tributary.coordinator.results.RunResult;
import io.tributary.coordinator.views.JobReader;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tributary job new}: drafts a job from data. */
@Command(
    name = "new",
    description =
        "Draft a job from one table, from labelled texts or images, from plain text or conversations, or from statistics. Read it before you submit it.",
    footer = {
      "",
      "Examples:",
      "  tributary job new --from reviews.csv --out job.yaml",
      "  tributary job new --from scans/ --out job.yaml",
      "  tributary job new --from patients.csv --label disease --out job.yaml",
      "  tributary job new --from patients.csv --label disease --analysis logistic"
    })
final class JobNewCommand extends Verb {
  private static final int SHOWN_REMARKS = 20;

  private static final String STUDY_HINT =
      """
      # Optional. The sites' stewards read purpose and reference first.
      # purpose: What this study is for
      # reference: ethics vote 114
      # study: letters           # people can be limited to the jobs of a study
      # dataset: notes           # default: each site's `data`
      # sites: [north, south]    # default: all
      """;

  @Option(
      names = "--from",
      description =
          "A CSV, Excel, Parquet, JSON Lines or CoNLL file, a directory of them, or texts or images in folders by label.")
  private Path from;

  @Option(
      names = "--from-statistics",
      paramLabel = "JOB",
      description =
          "A completed job with objective: statistics, in place of --from. --config is"
              + " then the coordinator's file.")
  private String statistics;

  @Option(
      names = "--label",
      description = "The column to predict. A table needs it. Default for texts: label.")
  private String label;

  @Option(
      names = "--text",
      paramLabel = "COLUMN",
      description =
          "The column of the texts to classify. May be repeated. Default: text, if there"
              + " is at most a label and an id beside it.")
  private List<String> textColumns;

  @Option(
      names = "--model",
      paramLabel = "NAME",
      description =
          "For texts and images: the pretrained model to fine-tune, by its name on the Hugging Face hub"
              + " or its directory, which may be an earlier result. Default: "
              + FineTuningDraft.DEFAULT_MODEL
              + " (the draft names a better one for long or non-English texts), for images "
              + ImageDraft.DEFAULT_MODEL
              + ", or for plain text and conversations "
              + ChatDraft.DEFAULT_MODEL
              + " (with tools, "
              + ChatDraft.TOOL_MODEL
              + ").")
  private String model;

  @Option(
      names = "--objective",
      paramLabel = "NAME",
      description =
          "classification or regression; for texts and images also token-classification, multi-label or language-model. Default: by the labels.")
  private Objective objective;

  @Option(
      names = "--pairs",
      description =
          "Read the two columns of --text as a pair. Default: if they are named like sentence1 and sentence2.")
  private boolean pairs;

  @Option(
      names = "--name",
      description = "The job's name. Default: made from --label, or for texts from --from.")
  private String name;

  @Option(
      names = "--sites",
      description =
          "The number of sites. Default: the job takes all; with --from-statistics, the sites that answered; with --analysis, inferred from the files or a site column, or else 2.")
  private Integer sites;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description =
          "Set a key of the job, such as rounds=10; VALUE is YAML. May be repeated. Scripts should use this, and not edit the draft's text.")
  private Map<String, String> set = new LinkedHashMap<>();

  @Option(names = "--out", description = "The file to make; never overwritten. Default: print it.")
  private Path out;

  @Mixin private AnalysisOptions analysis;
  @Mixin private TableOptions tables;
  @Mixin private CoordinatorQuestion.Remote remote;

  @Override
  public Integer call() throws IOException {
    Require.that(
        (from == null) != (statistics == null), "give either --from FILE or --from-statistics JOB");
    boolean asksForTexts =
        textColumns != null || model != null || pairs || (objective != null && !isOfTable());
    analysis.check();
    if (analysis.method != null) {
      Require.that(
          from != null && !asksForTexts && objective == null,
          "--analysis drafts from a table: give --from FILE, without the options for texts");
      Table table = tables.read(from);
      return write(
          new AnalysisDraft(table, person(), rareInTable(), analysis.asked(), this::warn)
              .job(
                  label,
                  name,
                  (head, column) ->
                      new DraftSites(table, analysis.method, column, sites).complete(head)),
          "its columns and values come from your table.");
    }
    Require.that(
        !continuesTable(),
        "--model is the model of a table, which keeps its job: to continue it, see docs/how-to/next-month.md");
    FineTuningDraft.Wanted wanted = new FineTuningDraft.Wanted(objective, pairs, label);
    if (from != null && textColumns == null) {
      Optional<ImageCorpus> images = images();
      if (images.isPresent()) {
        LiveLine.show("checking the images in " + from.getFileName());
        return write(
            ImageDraft.of(images.get(), from, wanted, model, name, sites, rareLabels()),
            "it tells something about your images' labels.");
      }
    }
    if (from != null && !tables.stated().excludesTexts()) {
      DataSource source = tables.texts(from, textColumns, label);
      TextCorpus corpus = new TextCorpus(source);
      if (corpus.holdsConversations()) {
        String draft = ChatDraft.of(corpus, from, model, name, sites);
        corpus.warnings().forEach(this::warn);
        if (out != null) {
          ConversationFiles.roles(source).ifPresent(out()::println);
        }
        return write(draft, "it fine-tunes a chat model on your conversations.");
      }
      if (LanguageModelDraft.isWanted(corpus, wanted)) {
        String draft =
            LanguageModelDraft.of(corpus, from, model, name, sites, TextLanguage::otherThanEnglish);
        corpus.warnings().forEach(this::warn);
        return write(draft, "it may tell the name and the language of your texts.");
      }
      if (asksForTexts || source.text() != null || corpus.isPlainlyTexts()) {
        return write(
            FineTuningDraft.of(
                corpus,
                from,
                wanted,
                model,
                name,
                sites,
                TextLanguage::otherThanEnglish,
                rareLabels()),
            "its classes or its scaling come from your texts.");
      }
    }
    Require.that(
        !asksForTexts,
        "--text and --model are for texts: they do not go with --from-statistics, --decimal-comma or --resize");
    // A file that cannot be read may be why no label was found.
    Table table = from == null ? null : tables.read(from);
    Require.that(
        label != null,
        "--label is missing: name the column to predict, or for texts their column by --text. To learn written answers, name --prompt-column and --completion-column");
    String job;
    if (table != null) {
      job = JobDraft.of(table, person(), rareInTable(), label, objective, name, sites, this::warn);
    } else {
      JobReader jobs =
          remote.isAsked(tables.config)
              ? remote.client()
              : AdminClient.orHome(Path.of(CoordinatorConfig.read(tables.config).home()));
      JobSpec asked = jobs.spec(statistics);
      tables.dataset = tables.dataset == null ? asked.dataset() : tables.dataset;
      RunResult.Answered found =
          RunResult.of(asked, jobs.job(statistics))
              .statistics()
              .orElseThrow(() ->
                  UserErrorException.usage(
                      "job "
                          + statistics
                          + " has no statistics: name a completed one with objective: statistics"));
      job =
          JobDraft.of(
              asked.data().columns(),
              found.figures(),
              label,
              name,
              sites == null ? found.sites() : sites);
    }
    int exitCode =
        write(
            job,
            "its numbers and values come from "
                + (from == null ? "the sites' tables." : "your table.")
                + System.lineSeparator()
                + JobDraft.FOR_EFFECTS);
    if (out != null && table != null && !table.holdsPictures()) {
      NextSteps.offerTrees(Screen.wrapping(out()), commandLine().getParseResult(), out);
    }
    return exitCode;
  }

  /** Whether --objective says only what the label of a table is. */
  private boolean isOfTable() {
    return (objective == Objective.CLASSIFICATION || objective == Objective.REGRESSION)
        && from != null
        && label != null
        && FileFormats.at(from) != DataFormat.IMAGES
        && (tables.stated().excludesTexts()
            || new TextCorpus(tables.texts(from, null, label)).hasNoTextColumn());
  }

  private String person() {
    return tables.stated().table(from, true).person();
  }

  private boolean continuesTable() {
    if (model == null || !new File(model).isDirectory()) {
      return false;
    }
    ModelDirectory found = ModelDirectory.at(Path.of(model));
    return Files.exists(found.path().resolve(ModelDirectory.DESCRIPTION_FILE))
        && found.description().table() != null;
  }

  /** A wide table is one of measurements, unless the command asks for a pretrained model. */
  private Optional<ImageCorpus> images() {
    if (tables.stated().excludesTexts() && FileFormats.at(from) != DataFormat.IMAGES) {
      return Optional.empty();
    }
    ImageCorpus corpus = new ImageCorpus(tables.stated().images(from, label), DataRules.DEFAULT);
    if (corpus.isPlainlyImages()) {
      return Optional.of(corpus);
    }
    if (corpus.hasTable() && model == null) {
      warn(
          new DataProblem(
              DataProblem.Severity.WARNING,
              from.toString(),
              null,
              "it also names image files: to train on the images, name their column by --image"));
    }
    return Optional.of(corpus).filter(any -> model != null && corpus.hasTable());
  }

  private RareValues rareInTable() {
    return rare(Requirement.DIFFERENTIAL_PRIVACY);
  }

  /**
   * Sites refuse texts and images of a class that the job lacks. So without a site's file, this
   * data counts as a simulation's, which must be able to run its own draft.
   */
  private RareValues rareLabels() {
    return rare(Requirement.NOTHING);
  }

  private RareValues rare(Requirement unstated) {
    return new RareValues(
        tables.stated().requirement().orElse(unstated), text -> warn(DataProblems.warning(text)));
  }

  private void warn(DataProblem warning) {
    LiveLine.finish();
    err().println("warning: " + OneLine.of(warning.toString(), Integer.MAX_VALUE));
  }

  /** The page's check needs no download, but takes only a name on the hub. */
  private static void requireValid(String job) {
    boolean fineTunes =
        UnresolvedJob.of(job.getBytes(StandardCharsets.UTF_8), Draft.SOURCE).isPresent();
    try {
      Draft.check(fineTunes ? DraftText.with(job, Map.of("model.from", "the-model")) : job);
    } catch (UserErrorException e) {
      throw UserErrorException.usage("--set does not fit the job: " + e.withoutFile().what(), e);
    }
  }

  private int write(String job, String reveals) throws IOException {
    LiveLine.finish();
    String study =
        tables.dataset == null
            ? STUDY_HINT
            : STUDY_HINT.replaceFirst(
                "# dataset: .*", Matcher.quoteReplacement("dataset: " + Word.yaml(tables.dataset)));
    String whole = DraftText.with(job + study, set);
    if (!set.isEmpty()) {
      requireValid(whole);
    }
    NewOutput.text(out, out(), text -> text.write(whole));
    if (out != null) {
      List<String> remarks = JobDraft.remarks(job);
      PrintWriter screen = Screen.wrapping(out());
      remarks.stream().limit(SHOWN_REMARKS).forEach(screen::println);
      if (remarks.size() > SHOWN_REMARKS) {
        screen.println("Further remarks in the draft: " + (remarks.size() - SHOWN_REMARKS) + ".");
      }
      screen.println("Wrote " + out + ". Read it before you give it to anybody: " + reveals);
    }
    return 0;
  }
}
