package io.tributary.common.job;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.Checks;
import io.tributary.common.config.Kinds;
import io.tributary.common.time.Timeout;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The rules of a job that compares models at the sites, and trains none. */
@NullMarked
public final class ComparisonJob {
  public static final String KEY = "compare";
  public static final int MAX_MODELS = 8;

  /** A job with this key is followed by the comparison of its first model with its last. */
  public static final String AFTER = "compare-after";

  private static final String SUFFIX = "-comparison";
  private static final int MAX_NAME = 63;

  private ComparisonJob() {}

  /** Returns the name of the comparison that follows a job. */
  public static String nameAfter(JobSpec trained) {
    String name = trained.name();
    return name.substring(0, Math.min(name.length(), MAX_NAME - SUFFIX.length())) + SUFFIX;
  }

  /** Whether sites score all their records, also those that a model was trained on. */
  public static boolean scoresAll(JobSpec job) {
    return job.data().heldOutShare() == 1;
  }

  /** Returns a job for each compared model, which reads the data as that model does. */
  public static List<JobSpec> readings(JobSpec job) {
    return job.compare().stream().map(each -> each.reading(job.name(), job.dataset())).toList();
  }

  /** Returns the job by which data is read for any job: itself, or its first compared model's. */
  public static JobSpec firstReading(JobSpec job) {
    return job.compare() == null ? job : readings(job).getFirst().with(job.seed(), 0, job.round());
  }

  /**
   * Fills in the defaults of a file. One site's scores are better than none, and the result names
   * those that are missing. A site may have to receive and run several large models.
   */
  public static void fillIn(ObjectNode job, IntSupplier sites) {
    if (!job.hasNonNull(KEY) || JobKeys.hasAllDefaults(job)) {
      return;
    }
    if (!job.hasNonNull("sites") && !JobKeys.has(job, "round.cohort")) {
      JobKeys.fill(job, "round.cohort", sites.getAsInt());
    }
    JobKeys.fill(job, "round.quorum", 1);
    JobKeys.fill(job, "round.evaluation-quorum", 0.01);
    for (Timeout time : List.of(Timeout.EVALUATION_DEADLINE, Timeout.STALL)) {
      JobKeys.fill(job, "round." + time.key(), time.fineTuningMillis());
    }
  }

  /** Whether a comparison can follow such a job. It has no noise, and takes the shared model. */
  public static boolean mayFollow(
      Objective objective, int rounds, ModelSpec model, @Nullable PrivacyRules privacy) {
    return writesText(objective)
        && rounds > 0
        && model.base() != null
        && model.personal() == null
        && (privacy == null || privacy.protect() != PrivacyRules.Protect.RECORD);
  }

  /** Checks the models, and the keys beside them. */
  static void check(String name, List<ModelToCompare> models, @Nullable DataRules data) {
    Checks.range("the number of models under compare", models.size(), 1, MAX_MODELS);
    require(
        data == null
            || data.equals(DataRules.DEFAULT)
            || data.equals(Kinds.with(DataRules.DEFAULT, "held-out-share", 1.0)),
        "each compared model brings its own keys under data: set only data.held-out-share: 1 there, to score all records");
    Set<String> names = new HashSet<>();
    JobSpec first = null;
    for (ModelToCompare model : models) {
      Checks.required("an entry of compare", model);
      require(names.add(model.name()), "compare names " + model.name() + " twice: name it once");
      require(
          model.model().external() == null,
          model.name() + " is an external network, which only its own program can compute");
      JobSpec own = model.reading(name, null);
      model.trainedBy().stream()
          .filter(training -> training.seed() != null)
          .forEach(training -> model.job(name, null, training));
      first = first == null ? own : first;
      Optional<String> difference = difference(first, own);
      require(
          difference.isEmpty(),
          "%s and %s %s, so their scores cannot be compared: compare them in two jobs"
              .formatted(models.getFirst().name(), model.name(), difference.orElse("")));
    }
  }

  private static Optional<String> difference(JobSpec one, JobSpec other) {
    if (!input(one).equals(input(other))) {
      return Optional.of("read %s and %s".formatted(input(one), input(other)));
    } else if (one.objective() != other.objective()
        && !(writesText(one.objective()) && writesText(other.objective()))) {
      return Optional.of("learn %s and %s".formatted(one.objective(), other.objective()));
    }
    return Optional.of("predict the columns %s and %s".formatted(label(one), label(other)))
        .filter(_ -> one.data().features() != null && !Objects.equals(label(one), label(other)));
  }

  private static boolean writesText(Objective objective) {
    return objective == Objective.LANGUAGE_MODEL || objective == Objective.INFILLING;
  }

  private static String input(JobSpec job) {
    if (job.finetunesOnImages()) {
      return "images";
    }
    return job.data().features() == null
        ? "texts"
        : job.data().image() == null ? "a table" : "images of " + job.data().image();
  }

  private static @Nullable String label(JobSpec job) {
    return job.data().label() == null ? null : job.data().label().name();
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new IllegalArgumentException(otherwise);
    }
  }
}
