package io.tributary.common.measures;

import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivateScore;
import io.tributary.common.job.Scores;
import org.jspecify.annotations.NullMarked;

/** What people are told that a job's scores count. JSON and CSV keep the general names. */
@NullMarked
public final class ScoreWords {
  private ScoreWords() {}

  public static boolean countsTokens(JobSpec job) {
    return PrivateScore.isLanguage(job) && job.model().external() == null;
  }

  /** As {@link Scores#sentence}, which cannot tell whether an accuracy is that of tokens. */
  public static String sentence(JobSpec job, Scores scores) {
    return (countsTokens(job) ? "token " : "") + scores.sentence();
  }

  /** The same with a line for the verdict, and below it those of the figures. */
  public static String lines(JobSpec job, Scores scores) {
    return (countsTokens(job) ? "token " : "") + scores.sentence("\n  ", "\n  ");
  }

  /** What a site's validation loss is a mean over. Under DP-SGD that is whole records. */
  public static String unit(JobSpec job) {
    return countsTokens(job) && !job.protectsRecords() ? "tokens" : "examples";
  }
}
