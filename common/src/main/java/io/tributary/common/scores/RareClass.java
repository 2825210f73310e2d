package io.tributary.common.scores;

/**
 * Where one class has most examples, a good model may seldom answer another, and its accuracy is
 * that of always answering the majority. Such a model is judged by its AUC.
 */
public final class RareClass {
  /** Fewer cases, or fewer others, tell neither the variance of an AUC nor a calibration slope. */
  public static final int MIN_CASES = 10;

  private static final double MAX_MAJORITY = 0.75;

  private RareClass() {}

  /** Whether the other classes occur and are rare, if the most frequent one has this share. */
  public static boolean beside(double majority) {
    return majority > MAX_MAJORITY && majority < 1;
  }

  /** Whether the model ranks the examples better than a coin, in words. */
  public static String verdict(double auc, Interval interval) {
    return (auc <= 0.5 ? "no " : interval.lower() > 0.5 ? "" : "not significantly ")
        + "better than chance";
  }
}
