package io.tributary.client.explain;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.client.SiteConfig;
import io.tributary.client.agent.BudgetOverlap;
import io.tributary.client.config.TrainingChoices;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataProblem.Severity;
import io.tributary.client.data.FileLayout;
import io.tributary.client.data.files.DataProblems;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.data.site.UnstatedPersons;
import io.tributary.client.data.texts.DataReader;
import io.tributary.client.data.texts.DataReading;
import io.tributary.client.data.texts.TextLengths;
import io.tributary.client.data.texts.TokenizedTexts;
import io.tributary.client.task.DataChecks;
import io.tributary.client.task.DataFindings;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.data.ConversationReport;
import io.tributary.client.train.data.Conversations;
import io.tributary.client.train.data.DataForJob;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.wire.SiteCheck;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * What a site's data is and what a job would make of it, for the site's own eyes and before
 * anything starts: the content of {@code tributary client data}. Nothing is sent, no certificate is
 * read, no numerical engine loaded.
 *
 * @param path where the data was read
 * @param format in what shape it is
 * @param encoding of its files
 * @param files that were read
 * @param rows or files of text in them, empty and bad ones too
 * @param emptyTexts of them without text
 * @param texts that can be used
 * @param bytes of them as UTF-8
 * @param copies texts that are equal to an earlier one
 * @param tokenizer by which tokens are counted: the job's if this site has it, else the site's
 * @param tokens of all texts
 * @param lengths of the texts, in tokens
 * @param labels that occur
 * @param unlabelled texts without a label
 * @param forJob what the job makes of it, or null without a job
 * @param problems all findings, the worst first
 * @param problemsLeftOut how many more there were
 * @param layouts how the files were read
 * @param conversations null unless the texts are conversations
 */
public record DataReport(
    String path,
    String format,
    String encoding,
    int files,
    int rows,
    int emptyTexts,
    int texts,
    long bytes,
    int copies,
    String tokenizer,
    Long tokens,
    TextLengths lengths,
    List<Label> labels,
    long unlabelled,
    DataForJob forJob,
    List<DataProblem> problems,
    long problemsLeftOut,
    List<FileLayout> layouts,
    @JsonInclude(JsonInclude.Include.NON_NULL) ConversationReport conversations) {

  private static final int SHOWN_LABELS = 50;

  /**
   * A label of this site.
   *
   * @param own as the site calls it
   * @param name as the job should call it
   * @param texts that have it
   */
  public record Label(String own, String name, int texts) {}

  /**
   * Reads a site's data and looks at it.
   *
   * @param job null for none
   * @throws UserErrorException if there is nothing to report on: no such path, a bound reached, an
   *     unusable tokenizer
   */
  public static DataReport of(SiteConfig config, JobSpec job) {
    SiteConfig site = config.forDataset(job == null ? null : job.dataset());
    if (site.data() == null) {
      throw new UserErrorException(
          UserErrorException.Kind.USAGE,
          "the site's file names no data: there is nothing to report on; what its trainers read"
              + " for themselves, only they know");
    }
    DataLimits limits = DataLimits.standard();
    DataReading reading = DataReader.read(site.data(), limits);
    List<DataProblem> problems = new ArrayList<>(reading.problems());
    if (reading.dataset() == null) {
      return withoutTexts(reading);
    }
    SiteTexts data = SiteTexts.of(reading.dataset(), site.tokenizerPath());
    UnstatedPersons.in(site.data(), data).ifPresent(problems::add);
    ConversationReport chats = Conversations.of(data).map(all -> all.report(job)).orElse(null);
    TokenizedTexts texts = counted(data, chats == null ? job : null);
    int copies = data.by(TextModelConfig.BYTES).orElseThrow().copies();
    boolean governed = job != null && (job.protectsRecords() || site.budgets().demandsNoise(job));
    if (governed) {
      problems.addAll(privateFindings(site, job, data));
      problems.addAll(ofOtherBudgets(config, job));
    }
    DataForJob forJob = job == null || governed ? null : forJob(site, job, data);
    DataProblems.ofEmpty(null, reading.emptyTexts()).ifPresent(problems::add);
    problems.addAll(DataProblems.ofCopies(copies));
    if (chats != null) {
      chats.warnings().stream().map(DataProblems::warning).forEach(problems::add);
    }
    if (forJob != null) {
      problems.addAll(DataFindings.ofPlan(forJob));
      problems.addAll(DataFindings.of(job, data));
    }
    problems.sort(Comparator.comparing(DataProblem::severity).reversed());
    return new DataReport(
        reading.source().path(),
        reading.source().format().toString(),
        encoding(reading),
        reading.files(),
        reading.rows(),
        reading.emptyTexts(),
        reading.dataset().textCount(),
        reading.dataset().store().size(),
        copies,
        chats != null && chats.contextLength() == null
            ? TextModelConfig.BYTES
            : tokenizerOf(data, job),
        chats == null ? texts.tokens().size() : chats.tokens(),
        chats == null ? TextLengths.of(texts) : chats.lengths(),
        labels(reading),
        texts.textsWithoutLabel(),
        forJob,
        List.copyOf(problems),
        reading.problemsLeftOut(),
        reading.layouts(),
        chats);
  }

  private static DataReport withoutTexts(DataReading reading) {
    return new DataReport(
        reading.source().path(),
        reading.source().format().toString(),
        encoding(reading),
        reading.files(),
        reading.rows(),
        reading.emptyTexts(),
        0,
        0,
        0,
        null,
        null,
        null,
        labels(reading),
        0,
        null,
        reading.problems(),
        reading.problemsLeftOut(),
        reading.layouts(),
        null);
  }

  /** That of the first file which has one. */
  private static String encoding(DataReading reading) {
    return reading.layouts().stream()
        .map(FileLayout::encoding)
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(reading.source().encoding());
  }

  private static List<Label> labels(DataReading reading) {
    return reading.ownLabels().entrySet().stream()
        .map(label ->
            new Label(label.getKey(), reading.source().labelFor(label.getKey()), label.getValue()))
        .toList();
  }

  private static String tokenizerOf(SiteTexts data, JobSpec job) {
    return job != null
            && job.modelConfig() instanceof TextModelConfig
            && (job.model().base() != null
                ? BaseFiles.find(job.model().base()).isPresent()
                : data.by(job.model().textConfig().tokenizer()).isPresent())
        ? job.model().textConfig().tokenizer()
        : data.tokenizer();
  }

  private static TokenizedTexts counted(SiteTexts data, JobSpec job) {
    return (job != null && job.model().base() != null
            ? data.readBy(job.model().textConfig())
            : data.by(tokenizerOf(data, job)))
        .orElseThrow();
  }

  private static DataForJob forJob(SiteConfig site, JobSpec job, SiteTexts data) {
    Optional<String> objection = PolicyChecks.objectionToModel(site.policy(), job);
    JobSpec chosen = job;
    if (objection.isEmpty()) {
      try {
        chosen = TrainingChoices.chosen(site.training(), job);
      } catch (TaskRefusedException e) {
        objection = Optional.of(e.getMessage());
      }
    }
    DataForJob seen = DataForJob.of(chosen, data);
    if (objection.isEmpty() && seen.stepsPerRound() != null) {
      objection = PolicyChecks.objectionToSteps(site.policy(), seen.stepsPerRound());
    }
    return objection.map(seen::refusedFor).orElse(seen);
  }

  /** The worst that was found, or null if nothing was. */
  public Severity worst() {
    return problems.stream().map(DataProblem::severity).max(Comparator.naturalOrder()).orElse(null);
  }

  /** The report for people; several lines, the last one ended. */
  public String text() {
    StringBuilder out = new StringBuilder();
    describe(out);
    if (conversations != null) {
      conversations.lines().forEach(each -> line(out, "%s", each));
    }
    if (forJob != null) {
      describe(out, forJob);
    }
    listProblems(out);
    return out.toString();
  }

  private void describe(StringBuilder out) {
    line(out, "Data in %s, read as %s in %s", path, format, encoding);
    listLayouts(out, layouts);
    line(out, "");
    line(out, "  %,d files, %,d texts in %,d bytes", files, texts, bytes);
    line(out, "  %,d rows or files without text, %,d copies", emptyTexts, copies);
    if (lengths != null) {
      line(out, "  %,d tokens, by the tokenizer %s", tokens, tokenizer);
      line(
          out,
          "  tokens in a text: shortest %,d, median %,d, 90th percentile %,d, 99th %,d,"
              + " longest %,d",
          lengths.shortest(),
          lengths.median(),
          lengths.nineOfTen(),
          lengths.ninetyNineOfHundred(),
          lengths.longest());
    }
    if (!labels.isEmpty()) {
      line(out, "");
      line(out, "Labels");
      for (Label label : labels.stream().limit(SHOWN_LABELS).toList()) {
        line(
            out,
            "  %,9d  %s%s",
            label.texts(),
            label.own(),
            label.own().equals(label.name()) ? "" : " -> " + label.name());
      }
      if (labels.size() > SHOWN_LABELS) {
        line(out, "  and %,d more", labels.size() - SHOWN_LABELS);
      }
      line(out, "  %,9d  without a label", unlabelled);
    }
  }

  private static void describe(StringBuilder out, DataForJob job) {
    line(out, "");
    line(out, "For job %s (%s)", job.job(), job.objective());
    if (job.trainingExamples() != null) {
      line(
          out,
          "  %,d training examples, by which this site's update is weighted",
          job.trainingExamples());
      line(out, "  %,d optimizer steps a round", job.stepsPerRound());
      line(out, "  %,d predictions are scored in the validation set", job.predictions());
    }
  }

  private void listProblems(StringBuilder out) {
    line(out, "");
    if (problems.isEmpty()) {
      line(out, "No problems were found.");
      return;
    }
    line(out, "Problems");
    for (DataProblem problem : problems) {
      line(out, "  %s: %s", problem.severity(), problem);
    }
    if (problemsLeftOut > 0) {
      line(out, "  and %,d more", problemsLeftOut);
    }
  }

  /** One line for all files that were read alike. */
  static void listLayouts(StringBuilder out, List<FileLayout> layouts) {
    layouts.stream()
        .collect(
            Collectors.groupingBy(FileLayout::description, LinkedHashMap::new, Collectors.toList()))
        .forEach((how, alike) ->
            line(
                out,
                "  %s%s: %s",
                Path.of(alike.get(0).file()).getFileName(),
                alike.size() == 1 ? "" : " and " + (alike.size() - 1) + " more",
                how));
  }

  @SuppressWarnings("AnnotateFormatMethod")
  static void line(StringBuilder out, String format, Object... values) {
    // Labels, names of files and what is wrong with them are the data's words.
    out.append(OneLine.of(String.format(Locale.ROOT, format, values), Integer.MAX_VALUE));
    out.append('\n');
  }

  /** What a site's owner should know of its records for a job that its account governs. */
  static List<DataProblem> privateFindings(SiteConfig site, JobSpec job, SiteData data) {
    ModelTrainer trainer = new ModelTrainer(null, data);
    SiteCheck check =
        DataChecks.checkPrivate(job, site.policy(), site.training(), trainer, site.readAccount());
    if (check.refusal() != null) {
      return List.of(new DataProblem(DataProblem.Severity.REFUSED, null, null, check.refusal()));
    }
    return DataFindings.ofRecords(trainer.records(job), site.data().person());
  }

  /** Lists the data sets under other privacy budgets for which a private job is refused. */
  static List<DataProblem> ofOtherBudgets(SiteConfig site, JobSpec job) {
    return BudgetOverlap.inFiles(site, job).stream()
        .map(why -> new DataProblem(DataProblem.Severity.REFUSED, null, null, why))
        .toList();
  }
}
