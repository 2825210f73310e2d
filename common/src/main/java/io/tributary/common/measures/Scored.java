package io.tributary.common.measures;

import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Scores;
import io.tributary.common.scores.RareClass;
import io.tributary.common.scores.RightAnswers;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One evaluation of one model, at a site or at all of them.
 *
 * @param loss null if it is withheld
 * @param noisy the scores of a private job
 * @param reason why there is no loss, if that is known
 */
@NullMarked
public record Scored(
    @Nullable Long examples,
    @Nullable Double loss,
    @Nullable Double trainingLoss,
    @Nullable Scores scores,
    @Nullable RightAnswers answers,
    Map<Measure, Measured> noisy,
    @Nullable String reason) {
  public static final Scored NOTHING = new Scored(null, null, null, null, null, Map.of(), null);

  public Scored withLoss(@Nullable Double other) {
    return new Scored(examples, other, trainingLoss, scores, answers, noisy, reason);
  }

  public Optional<Measured> get(Measure measure) {
    return Optional.ofNullable(measure.in(this));
  }

  /** Returns all values by their {@link Measure#key}s. */
  public Map<String, Double> metrics() {
    Map<String, Double> metrics = new LinkedHashMap<>();
    for (Measure measure : Measure.values()) {
      get(measure)
          .filter(found -> Double.isFinite(found.value()))
          .ifPresent(found -> metrics.put(measure.key(), found.value()));
    }
    return metrics;
  }

  /** Returns the score by which a model with these scores is judged. */
  public Measure main(JobSpec job) {
    boolean rare =
        scores == null
            || (scores.majority() != null && RareClass.beside(scores.majorityAccuracy()));
    if (get(Measure.CALL_ACCURACY).isPresent()) {
      return Measure.CALL_ACCURACY;
    }
    return Stream.concat(
            // Fewer right answers may be free text, of which a few match by luck.
            Measure.counted(job).stream()
                .filter(share -> get(share).filter(found -> found.value() >= 0.1).isPresent()),
            Stream.of(
                rare ? Measure.AUC : Measure.headline(job),
                Measure.headline(job),
                Measure.CAPPED_RMSE))
        .filter(measure -> get(measure).isPresent())
        .findFirst()
        .orElse(Measure.LOSS);
  }

  /** Returns a value with all its digits, or null. */
  public @Nullable Double value(Measure measure) {
    return get(measure).map(Measured::value).orElse(null);
  }
}
