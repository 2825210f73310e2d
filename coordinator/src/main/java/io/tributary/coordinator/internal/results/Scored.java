package io.tributary.coordinator.internal.results;

import io.tributary.common.job.Scores;
import io.tributary.common.scores.RightAnswers;
import io.tributary.coordinator.job.RoundRecord;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One evaluation of one model, at a site or at all of them.
 *
 * @param loss null if it is withheld
 * @param reason why there is no loss, if that is known
 */
public record Scored(
    @Nullable Long examples,
    @Nullable Double loss,
    @Nullable Double trainingLoss,
    @Nullable Scores scores,
    @Nullable RightAnswers answers,
    RoundRecord.@Nullable Privacy noisy,
    @Nullable String reason) {
  public static final Scored NOTHING = new Scored(null, null, null, null, null, null, null);

  public Optional<Measured> get(Measure measure) {
    return Optional.ofNullable(measure.in(this));
  }

  /** Returns a value with all its digits, or null. */
  public @Nullable Double value(Measure measure) {
    return get(measure).map(Measured::value).orElse(null);
  }
}
