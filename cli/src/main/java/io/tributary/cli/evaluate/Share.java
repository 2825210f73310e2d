package io.tributary.cli.evaluate;

import io.tributary.client.answers.Answered;
import io.tributary.common.job.Scores;
import io.tributary.common.scores.Interval;
import io.tributary.training.scoring.RightShares;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** The share of some answers that have a property. The components are keys of the JSON. */
record Share(double value, int answers, Interval interval) {
  static Share of(RightShares counts) {
    return new Share(counts.share(), counts.answers(), counts.interval());
  }

  /** Null if there are no answers. */
  static @Nullable Share of(List<Answered> answers, Predicate<Answered> holds) {
    return answers.isEmpty() ? null : of(count(answers, Answered::record, holds));
  }

  static <T> RightShares count(List<T> answers, ToIntFunction<T> record, Predicate<T> holds) {
    RightShares counts = new RightShares();
    answers.forEach(each -> counts.add(record.applyAsInt(each), holds.test(each)));
    return counts;
  }

  String text() {
    return Scores.shown(value, interval);
  }
}
