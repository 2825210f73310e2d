package io.tributary.common.analysis;

import io.tributary.common.analysis.result.Findings;
import io.tributary.common.model.AnalysisRules;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * A computation that needs nothing of the sites but sums.
 *
 * <pre>
 * first ─► state ─► Site.answer at every site ─► integers, added ─► next ─► state … ─► findings
 * </pre>
 *
 * <p>Every round has the same sites and the same rows. All methods are pure, and use {@link
 * StrictMath}: any round may be repeated after a kill, on another machine. Every site sees every
 * state. Constructors are cheap, and refuse a job by {@link IllegalArgumentException}.
 *
 * @param <S> the state
 */
public interface Analysis<S> {
  /**
   * A site's part. It lives from round to round and may keep caches, but a new one may begin at any
   * round.
   */
  interface Site<S> {
    /** Applies the disclosure rules and checks the values, before anything leaves. */
    List<Verdict> verdicts(int leastCell);

    /** Whether small counts at this site keep a figure out of the result. */
    default boolean withholds() {
      return false;
    }

    /**
     * Writes this site's sums; the rest of the round's words are zeros.
     *
     * @param place of this site among the sites; −1 in round 1
     * @throws SumsRefusedException if they must not leave
     */
    void answer(S state, int round, int place, SumWriter sums);
  }

  /** What comes of a round. */
  sealed interface Progress<S> {
    /** The same with its state made part of another. */
    default <T> Progress<T> map(Function<S, T> into) {
      if (this instanceof Next<S> next) {
        return new Next<>(into.apply(next.state()));
      }
      return this instanceof Done<S> done
          ? new Done<>(into.apply(done.state()))
          : new Failed<>(((Failed<S>) this).reason());
    }
  }

  /** Another round is needed. */
  record Next<S>(S state) implements Progress<S> {}

  /** The state has the findings. */
  record Done<S>(S state) implements Progress<S> {}

  /** There is no result, and the job fails with this reason. */
  record Failed<S>(String reason) implements Progress<S> {}

  /** One kind of sum that leaves a site, for {@code client explain}. */
  record Release(String when, String what, long numbers) {
    /** What {@link SiteRows#writeCounts} writes in round 1. */
    public static Release ofRowCounts(AnalysisRules rules) {
      return new Release(
          "round 1",
          "rows used and left out, and each column's missing values",
          2L + rules.columnNames().size());
    }
  }

  /** The job fails if it is not done after so many. */
  int mostRounds();

  /** Most words of any answer. */
  int mostWords();

  /** Words that are sent in a round, from 1. */
  default int words(int round) {
    return mostWords();
  }

  /** Most bytes of any encoded state. The file of every round has room for so many. */
  int mostStateBytes();

  /** How a state becomes bytes. */
  StateCodec<S> codec();

  /** All that a site sends. */
  List<Release> releases();

  /** Whether the job's least cell shapes the result. A site with a larger one then refuses. */
  default boolean shapedByLeastCell() {
    return true;
  }

  /** Whether sums may be of single rows, so that sites want masks. */
  default boolean needsMasks() {
    return false;
  }

  /** The state of round 1. */
  S first();

  /** Prepares a site's rows, which still have their missing values. */
  Site<S> at(SiteRows rows);

  /** The coordinator's step, from the sums of all these sites. */
  Progress<S> next(S state, int round, List<String> sites, SumReader sums);

  /**
   * The same step as releases up to 0.5.0 took it, which withheld less. It only serves to replay
   * their logs.
   */
  default Progress<S> nextUnscreened(S state, int round, List<String> sites, SumReader sums) {
    return next(state, round, sites, sums);
  }

  /** What a state that is {@link Done} says. */
  Findings findings(S state, List<String> sites);

  /** The model in a state that is {@link Done}, if the method makes one that predicts. */
  default Optional<FittedModel> model(S state, List<String> sites) {
    return Optional.empty();
  }
}
