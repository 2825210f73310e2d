package io.tributary.client.explain;

import io.tributary.client.config.MetricNames;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.terms.PrivateTerms;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.job.DraftedSettings;
import io.tributary.common.job.JobClasses;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.ModelToCompare;
import io.tributary.common.job.Objective;
import io.tributary.common.job.SiteValues;
import io.tributary.common.page.Sheet;
import io.tributary.common.program.ClosingTotal;
import io.tributary.common.program.Disclosure;
import io.tributary.common.program.JobNoise;
import io.tributary.common.program.Release;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.Trait;
import io.tributary.common.stated.TunedDefaults;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** What a steward reads of a job, on the page and in {@code client explain}. */
public final class ReviewOpening {
  private static final List<Disclosure> OF_ANY_JOB =
      List.of(
          Disclosure.NAMES,
          Disclosure.PROGRESS,
          Disclosure.REMARKS,
          Disclosure.LIMITS,
          Disclosure.REQUIREMENT);

  private static final String AFTER_A_WITHDRAWAL =
      "If a person withdraws and such a job runs again, the difference of the two can show that person's records. So the second job waits for an approval, unless this site requires nothing. Other persons who come or go do not reliably hide that person: only noise does.";

  private ReviewOpening() {}

  /** Who asks for what, by heading. The texts come from outside, so each is kept to one line. */
  public static Map<String, String> request(JobSpec job, @Nullable String submittedBy) {
    Map<String, String> facts = new LinkedHashMap<>();
    facts.put(
        "Who asks",
        submittedBy == null
            ? "Not known: no coordinator has said who submitted this job."
            : submittedBy + ", according to the coordinator");
    facts.put("Purpose", Objects.toString(job.purpose(), "The job gives no purpose."));
    facts.put(
        "Reference",
        Objects.toString(job.reference(), "The job gives no reference, such as an ethics vote."));
    facts.put(
        "Data set",
        Objects.toString(
            job.dataset(),
            job.method().isAnalysis() || job.hasNoModel() || job.model().external() == null
                ? "This site's default data set."
                : "The data that this site gives its own trainer."));
    facts.put(
        "Sites asked",
        job.namedSites().isEmpty()
            ? "Any site of the federation."
            : String.join(", ", job.namedSites()));
    facts.replaceAll((heading, text) -> OneLine.of(text, Integer.MAX_VALUE));
    return facts;
  }

  /** What leaves the site if it takes the job, in sentences. */
  public static List<String> leaves(JobSpec job, UpdateExplanation leaving) {
    List<String> sentences = new ArrayList<>();
    List<String> columns = PolicyChecks.columnsOf(job).toList();
    if (!columns.isEmpty()) {
      sentences.add(
          "The job reads these columns: "
              + OneLine.of(String.join(", ", columns), Integer.MAX_VALUE)
              + ".");
    }
    RoundProgram program = RoundProgram.of(job);
    for (Release release : program.releases()) {
      sentences.addAll(
          switch (release.payload()) {
            case UPDATE, NOISY_UPDATE, NOISY_GRADIENTS -> ofUpdates(job, release, leaving);
            case HEAD_SUMS, NOISY_HEAD_SUMS -> HeadSumsReview.sentences(job, release);
            case ANALYSIS_SUMS -> ofAnalysis(job);
            case CLASS_COUNTS ->
                List.of(
                    Disclosure.CLASS_COUNTS.text(),
                    "The model learns none that fewer than %d persons of all sites have."
                        .formatted(job.privacy().leastCell()));
          });
    }
    if (program.evaluation() == RoundProgram.Evaluation.STATISTICS) {
      sentences.add(Disclosure.STATISTICS.text());
      sentences.add(
          "The coordinator sees this site's own numbers, without noise. The records themselves stay here.");
    } else if (program.evaluation() == RoundProgram.Evaluation.COMPARISON) {
      sentences.addAll(ofComparison(job));
    } else if (program.evaluation() == RoundProgram.Evaluation.VALIDATION) {
      if (program.releases().isEmpty()) {
        sentences.add("The job only evaluates a model, so no model update leaves.");
      }
      if (job.data().heldOutShare() == 1) {
        sentences.add("All of this site's records are its validation set.");
      }
      sentences.addAll(program.has(Trait.POOLED_CELLS) ? List.of() : ofEvaluations(job, leaving));
      if (job.protectsRecords()) {
        sentences.add(
            "This site adds noise, which limits what the job reveals of any one record (differential privacy, epsilon %s, delta %s). The number of records is not protected."
                .formatted(
                    Sheet.number(job.privacy().epsilon()),
                    PrivateTerms.shown(job.privacy().delta())));
        new JobNoise(job).trust().ifPresent(sentences::add);
        DraftedSettings.caveat(DraftedSettings.of(job)).ifPresent(sentences::add);
      }
      sentences.add(
          job.model().external() == null
              ? "The rows, texts and images themselves stay here."
              : "A trainer installed at this site computes these numbers. Tributary sends no records, but cannot tell what that trainer puts into the numbers, or what else it does.");
    }
    Disclosure.ofData(job).forEach(each -> sentences.add(each.text()));
    if (!job.protectsRecords()) {
      sentences.add(AFTER_A_WITHDRAWAL);
    }
    return sentences;
  }

  /** What the site may tell while the coordinator plans this job. */
  public static List<String> whilePlanned(JobSpec job) {
    return Disclosure.outsideRounds(job.protectsRecords()).stream()
        .filter(each -> !OF_ANY_JOB.contains(each) && concerns(job, each))
        .map(Disclosure::text)
        .toList();
  }

  /** What a site tells whatever the job is. Its page says that once, and no review repeats it. */
  public static List<String> ofAnyJob() {
    return OF_ANY_JOB.stream().map(Disclosure::text).toList();
  }

  private static boolean concerns(JobSpec job, Disclosure disclosure) {
    return switch (disclosure) {
      case COMMON_VALUES -> SiteValues.mayEnter(job);
      case ROUGH_SIZE -> TunedDefaults.followsData(job);
      // The answer may have turned this job's balanced rounds into others.
      case PROSE ->
          job.method() != Method.BALANCED_ROUNDS
              && TunedDefaults.followsData(job)
              && job.objective() == Objective.LANGUAGE_MODEL;
      case LABELS ->
          !job.method().isAnalysis() && !job.hasNoModel() && !new JobClasses(job).names().isEmpty();
      case SEED ->
          !job.method().isAnalysis() && !job.hasNoModel() && job.model().external() != null;
      default -> true;
    };
  }

  private static String described(ModelToCompare model) {
    if (model.fittedBytes() != null) {
      return model.name() + " (trees or a regression; its preset only stands for its columns)";
    }
    return model.model().base() == null || model.weights().isEmpty()
        ? model.name()
        : model.name() + " (fine-tuned from " + OneLine.of(model.model().base().name()) + ")";
  }

  private static List<String> ofComparison(JobSpec job) {
    return List.of(
        "The job trains nothing. It scores these models here: %s."
            .formatted(
                job.compare().stream()
                    .map(ReviewOpening::described)
                    .collect(Collectors.joining(", "))),
        ComparisonJob.scoresAll(job)
            ? "It scores all of this site's records."
            : "It scores all of this site's records, or only the validation set if a model was trained on them.",
        Disclosure.COMPARISON.text(),
        "The records and the models' answers stay here.");
  }

  private static List<String> ofAnalysis(JobSpec job) {
    String seen =
        !job.masksUpdates()
            ? "The coordinator sees this site's own sums: there is no secure aggregation."
            : job.analysis().showsSites()
                ? "The job uses secure aggregation, but also asks for figures of each site, which that does not hide."
                : "With secure aggregation, a coordinator that follows the protocol sees only the totals of %s sites."
                    .formatted(job.round().quorum());
    return List.of(
        Disclosure.ANALYSIS_SUMS.text(),
        "Those of the analysis %s leave in %s. The rows themselves stay here."
            .formatted(job.analysis().method(), rounds(job)),
        seen,
        HeadSumsReview.NO_NOISE,
        "Every site of the job gets the result.");
  }

  private static List<String> ofUpdates(JobSpec job, Release release, UpdateExplanation leaving) {
    List<String> sentences = new ArrayList<>();
    sentences.add(Disclosure.of(release.payload()).text());
    sentences.add(
        String.format(
            Locale.ROOT,
            "In %s, a model update of %,d bytes leaves.",
            rounds(job),
            leaving.updateBytes()));
    sentences.add(
        job.masksUpdates()
            ? "With secure aggregation, a coordinator that follows the protocol sees only the sum of at least %s sites' updates."
                .formatted(job.round().quorum())
            : "The coordinator sees this site's own update: there is no secure aggregation.");
    if (!job.protectsRecords()) {
      sentences.add("There is no differential privacy at this site.");
    }
    sentences.add(
        "With each update, the coordinator sees this site's aggregation weight, which follows from its number of examples"
            + (leaving.metrics().isEmpty()
                ? "."
                : ", and its " + String.join(", ", leaving.metrics()) + "."));
    return sentences;
  }

  private static List<String> ofEvaluations(JobSpec job, UpdateExplanation leaving) {
    return leaving.withheld().contains(MetricNames.LOSS)
        ? List.of("No result of an evaluation leaves, because this site's policy withholds it.")
        : (leaving.withheld().isEmpty() && ClosingTotal.of(job).isPresent()
                ? List.of(Disclosure.VALIDATION, Disclosure.MAIN_SCORE)
                : Disclosure.ofValidation(job.protectsRecords(), leaving.withheld().isEmpty()))
            .stream().map(Disclosure::text).toList();
  }

  private static String rounds(JobSpec job) {
    return job.rounds() == 1
        ? "one round"
        : String.format(Locale.ROOT, "each of up to %,d rounds", job.rounds());
  }

  /**
   * All of it for a terminal.
   *
   * @param spent what the job has cost so far, if anything
   */
  public static String text(
      JobSpec job,
      @Nullable String submittedBy,
      UpdateExplanation leaving,
      @Nullable Double spent) {
    StringBuilder out = new StringBuilder();
    ReviewSummary.of(job, leaving, spent).forEach(sentence -> out.append(sentence).append('\n'));
    out.append('\n');
    request(job, submittedBy)
        .forEach((heading, text) -> out.append("%-13s%s\n".formatted(heading + ":", text)));
    out.append(
        leaving.refusal() == null
            ? "\nIf this site takes the job:\n"
            : "\nNothing leaves, because " + OneLine.of(leaving.refusal()) + ". Otherwise:\n");
    out.append(indented(leaves(job, leaving)));
    if (leaving.warning() != null) {
      out.append("  WARNING: ").append(OneLine.ofEach(leaving.warning())).append('\n');
    }
    return out + "\nWhile the job is planned:\n" + indented(whilePlanned(job));
  }

  private static String indented(List<String> sentences) {
    return String.join("\n", sentences).indent(2);
  }
}
