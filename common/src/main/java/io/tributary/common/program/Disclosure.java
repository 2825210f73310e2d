package io.tributary.common.program;

import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.SiteValues;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Everything that can leave a site about its data. The steward's review and the model card print
 * these sentences, and {@code DisclosureTest} holds the manual to them. A model's history stores
 * the names, so a sentence never grows: what a later release sends gets a name of its own.
 */
@NullMarked
public enum Disclosure {
  UPDATE(
      "Training sends a model update, which says how the site's data has changed the model, with the number of examples and the training metrics. Without differential privacy, updates and the model can reveal the records that they were trained on."),
  NOISY_UPDATE("Training by DP-SGD sends a model update with noise, and the number of records."),
  HEAD_SUMS(
      "Fitting a model's last layer sends exact sums: the number of records of each class, sums of the records' vectors (their mean, spread, gradient and curvature), and losses."),
  NOISY_HEAD_SUMS(
      "Fitting a last layer under differential privacy sends sums with noise: the counts of the classes, the mean and spread of the records' vectors, gradients and errors."),
  POOLED_COUNTS(
      "With privacy.least-cell, the persons of each class and value, and the validation scores, leave only in masked sums. A site tells the size of its validation set, and for a numeric label its first loss."),
  /** Only the histories of earlier releases have it, like {@link #PROSE}. */
  OWN_SCORES(
      "With privacy.least-cell, a site without a steward also tells its own scores, if it would take the same job without secure aggregation. Whether a site refuses similar rows leaves only in a masked sum."),
  ANALYSIS_SUMS("An analysis sends exact counts and sums, and boosted trees send histograms."),
  STATISTICS(
      "A statistics job sends each column's exact counts, histogram and sums, without noise or secure aggregation."),
  VALIDATION("Each evaluation sends the size of the validation set, and the loss on it."),
  SCORES(
      "Where a model has scores, an evaluation also sends exact counts or sums of labels and predictions, and how many answers the model gets right, even small counts. A classifier that trains without secure aggregation also sends which classes the site has."),
  NOISY_VALIDATION(
      "Each private evaluation sends the size of the validation set, the loss with noise, and whether a record is a person. The last one also sends the job's privacy cost at the site."),
  NOISY_SCORE("The last private evaluation sends one score with noise."),
  CHECK(
      "Asked about a job, a site says whether it would take part, why not, and which of the job's columns it lacks."),
  CHECK_COUNTS(
      "For a job without differential privacy, it also names the columns that seem to have another unit. If it gives statistics, it adds its counts of usable records, and of unknown and filled cells. Without secure aggregation, it then also names the columns in which it merges the rare values of at least 10 persons, and tells whether it leaves out a small class."),
  COMMON_VALUES(
      "Before a new model of a table without differential privacy, a site that gives statistics names the categories and classes that the job lacks, if at least 10 and policy.least-cell of its persons have them. They go into the job and its model."),
  ROUGH_SIZE(
      "Before fine-tuning, a site that gives statistics and has over 8,192 examples tells their number, rounded up to a power of two."),
  /** Today's sites no longer send it, but a model's history is also derived for stored jobs. */
  PROSE(
      "Before a language model's job, a site that gives statistics tells whether its texts are prose."),
  RECORD_COUNT("Asked about a private job, a site tells its exact number of records."),
  LABELS(
      "The names of a site's labels that a job lacks leave if its steward sends them. With policy.send-labels, those of enough records leave by themselves, but never for a private job or under a privacy budget."),
  NAMES("With policy.list-names, a site lists the names of its data sets and columns."),
  PROGRESS(
      "While it works, a site reports its progress in records or steps. It also sends its release, its state directory's random id, and under secure aggregation its public key and its part in opening each sum."),
  REMARKS("A site reports its steward's decisions with their reasons."),
  LIMITS(
      "So that a job can be planned while a site is away, it tells its limits of rounds and bytes, the digests that it has pinned or approved, and whether it gives exact sums of a table."),
  SEED("A site reports whether it has overridden the seed of its own trainer."),
  CONVERSATION_FIT(
      "For a language model without differential privacy, a site reports whether most of its answers have a think block, and whether it has tools. An evaluation counts the right calls apart from the other answers. If it gives statistics, it adds the percentages of its conversations that are too long or left out, and the length that its memory allows."),
  ROWS_LEFT_OUT(
      "For a table without differential privacy, a site that gives statistics names the columns for which it leaves out the rows of at least 10 persons."),
  NOISY_RANKING(
      "For a table with a rare class, the last private evaluation also sends, with noise, how well the model ranks that class."),
  NOISY_GRADIENTS(
      "A joint step sends the sum of a secret sample's clipped gradients with noise, and the number of records. It does not send the size of the sample."),
  CLASS_COUNTS(
      "With privacy.least-cell, the persons of each class, label or tag leave in a masked sum before any training."),
  REQUIREMENT(
      "A site tells what it requires, whether it still reads its data, and whether a job is a near repeat."),
  MAIN_SCORE(
      "A site that requires secure aggregation tells only its loss and one main score, over at least 10 records. With privacy.least-cell, its other scores leave in one masked sum."),
  ROLL_CALL(
      "For a table with privacy.least-cell, a site without a steward also tells its own scores, if it would take the same job without secure aggregation. Whether it requires anything, and whether it withholds scores, leaves in a masked sum."),
  COMPARISON(
      "A comparison sends, for each model, the sums behind its scores and their intervals, such as how many records it and the first model both get right. Each is over at least policy.least-cell records, without noise or secure aggregation. A site that requires secure aggregation gives a classifier only its main score. It also sends how many of them a model may have been trained on.");

  private final String text;

  Disclosure(String text) {
    this.text = text;
  }

  public String text() {
    return text;
  }

  public static Disclosure of(Payload payload) {
    return switch (payload) {
      case UPDATE -> UPDATE;
      case NOISY_UPDATE -> NOISY_UPDATE;
      case HEAD_SUMS -> HEAD_SUMS;
      case NOISY_HEAD_SUMS -> NOISY_HEAD_SUMS;
      case ANALYSIS_SUMS -> ANALYSIS_SUMS;
      case NOISY_GRADIENTS -> NOISY_GRADIENTS;
      case CLASS_COUNTS -> CLASS_COUNTS;
    };
  }

  /** Returns what a validation sends, under a policy that withholds the scores or not. */
  public static List<Disclosure> ofValidation(boolean noisy, boolean withScores) {
    Disclosure loss = noisy ? NOISY_VALIDATION : VALIDATION;
    return withScores ? List.of(loss, noisy ? NOISY_SCORE : SCORES) : List.of(loss);
  }

  /** Whether {@link #CONVERSATION_FIT} may leave for a job. */
  public static boolean describesConversations(JobSpec job) {
    return job.model().base() != null
        && !job.protectsRecords()
        && (job.objective() == Objective.LANGUAGE_MODEL || job.objective() == Objective.INFILLING);
  }

  /** Returns what may leave because of the kind of a job's data. */
  public static List<Disclosure> ofData(JobSpec job) {
    if (describesConversations(job)) {
      return List.of(CONVERSATION_FIT);
    } else if (!job.method().isAnalysis() && job.data().features() == null) {
      return List.of();
    }
    return List.of(job.protectsRecords() ? NOISY_RANKING : ROWS_LEFT_OUT);
  }

  /** Returns what may leave outside of a job's rounds. */
  public static List<Disclosure> outsideRounds(boolean noisy) {
    return Stream.concat(ofAnyRelease(noisy).stream(), Stream.of(REQUIREMENT))
        .filter(each -> each != PROSE)
        .toList();
  }

  private static List<Disclosure> ofAnyRelease(boolean noisy) {
    return noisy
        ? List.of(CHECK, RECORD_COUNT, LABELS, NAMES, PROGRESS, REMARKS, SEED, LIMITS)
        : List.of(
            CHECK,
            CHECK_COUNTS,
            COMMON_VALUES,
            ROUGH_SIZE,
            PROSE,
            LABELS,
            NAMES,
            PROGRESS,
            REMARKS,
            SEED,
            LIMITS);
  }

  /**
   * Returns all that a job which trains a model may send, whatever the sites' policies. Scripts
   * read this list, so new names go at its end.
   */
  public static List<Disclosure> ofTraining(JobSpec job) {
    boolean noisy = job.protectsRecords();
    List<Disclosure> uploads =
        RoundProgram.of(job).releases().stream().map(release -> of(release.payload())).toList();
    return Stream.of(
            uploads,
            Trait.POOLED_CELLS.holdsFor(job)
                ? List.of(POOLED_COUNTS)
                : job.method().isAnalysis()
                    ? List.<Disclosure>of()
                    : ofValidation(noisy, ClosingTotal.of(job).isEmpty()),
            ofAnyRelease(noisy),
            Trait.POOLED_CELLS.holdsFor(job) ? List.of(ROLL_CALL) : List.<Disclosure>of(),
            ofData(job),
            job.masksUpdates() && job.privacy().leastCell() != null
                ? List.of(MAIN_SCORE)
                : List.<Disclosure>of())
        .flatMap(List::stream)
        .filter(each -> each != COMMON_VALUES || SiteValues.mayEnter(job))
        .toList();
  }
}
