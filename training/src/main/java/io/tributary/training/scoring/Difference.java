package io.tributary.training.scoring;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/**
 * One model's score minus another's, on the same records.
 *
 * @param p of a two-sided paired permutation test; for the AUC, of DeLong's
 * @param negligible whether it is too small to matter, however certain it is
 */
public record Difference(Metric metric, Estimate estimate, double p, boolean negligible) {
  public static final double SIGNIFICANCE = 0.05;

  /** How the first model does beside the second. */
  public enum Verdict {
    BETTER,
    WORSE,
    NEGLIGIBLY_DIFFERENT,
    WITHIN_CHANCE;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
  }

  /**
   * The test must agree with the interval, which is too narrow where the models differ on few
   * records.
   */
  public Verdict verdict() {
    var interval = estimate.interval();
    if (p >= SIGNIFICANCE || (interval != null && interval.lower() <= 0 && interval.upper() >= 0)) {
      return Verdict.WITHIN_CHANCE;
    }
    if (negligible) {
      return Verdict.NEGLIGIBLY_DIFFERENT;
    }
    return (estimate.value() < 0) == metric.lowerIsBetter() ? Verdict.BETTER : Verdict.WORSE;
  }

  /** The verdict and the size, with these names for the two models. */
  public String sentence(String first, String second) {
    return sentence(first, second, Verdict.WITHIN_CHANCE.toString());
  }

  /** The same with other words for a difference that may be chance. */
  public String sentence(String first, String second, String byChance) {
    String verdict =
        switch (verdict()) {
          case WITHIN_CHANCE -> "the difference from " + second + " is " + byChance;
          case NEGLIGIBLY_DIFFERENT -> "the difference from " + second + " is negligible";
          case BETTER, WORSE -> first + " is " + verdict() + " than " + second;
        };
    return "By %s, %s: %s.".formatted(metric, verdict, estimate.signed());
  }

  public String pText() {
    return p < 0.001 ? "<0.001" : String.format(Locale.ROOT, "%.3f", p);
  }

  /** The JSON of several, by their scores' names. */
  public static Map<String, Object> fields(Collection<Difference> differences) {
    Map<String, Object> all = new LinkedHashMap<>();
    differences.forEach(each -> all.put(each.metric.key(), each.json()));
    return all;
  }

  public Map<String, Object> json() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("value", estimate.value());
    if (estimate.interval() != null) {
      json.put("interval", estimate.interval());
    }
    json.put("p", p);
    json.put("verdict", verdict().toString());
    return json;
  }
}
