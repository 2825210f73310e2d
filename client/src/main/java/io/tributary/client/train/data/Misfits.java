package io.tributary.client.train.data;

import io.tributary.client.data.texts.TextDataset;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.JobSpec;
import io.tributary.common.usage.Require;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The texts of a site that do not fit a job, by their reasons. */
public final class Misfits {
  private static final int NAMED_LABELS = 20;

  private final Map<String, Integer> reasons = new LinkedHashMap<>();
  private final SortedMap<String, Integer> labels = new TreeMap<>();

  private final String unit;

  public Misfits(String unit) {
    this.unit = unit;
  }

  /** Those that show without a tokenizer. */
  public static Misfits of(JobSpec job, TextDataset texts) {
    Misfits found = new Misfits("texts");
    TargetReader reader = TargetReader.of(job);
    for (int i = 0; i < texts.textCount(); i++) {
      if (reader.read(texts.annotated(i)) instanceof Target.Unfit unfit) {
        found.add(unfit);
      }
    }
    return found;
  }

  public void add(Target.Unfit unfit) {
    reasons.merge(unfit.why(), 1, Integer::sum);
    unfit.labels().forEach(label -> labels.merge(label, 1, Integer::sum));
  }

  /** What the coordinator may hear; empty if all texts fit. */
  public Optional<String> refusal() {
    return reasons.entrySet().stream()
        .findFirst()
        .map(first -> first.getValue() + " " + unit + " " + first.getKey());
  }

  /** The same for the site's own eyes, with its labels. */
  public Optional<String> explanation() {
    return refusal()
        .map(why ->
            labels.isEmpty()
                ? why
                : why
                    + ". They have "
                    + OneLine.of(
                        labels.keySet().stream()
                            .limit(NAMED_LABELS)
                            .collect(Collectors.joining(", "))));
  }

  /** The labels at fault, with the number of texts of each. */
  public SortedMap<String, Integer> labels() {
    return Collections.unmodifiableSortedMap(labels);
  }

  /** Refuses the user's own data, which the message calls by this name, unless all of it fits. */
  public void requireNone(String name) {
    Require.that(reasons.isEmpty(), name + ": " + explanation().orElse(""));
  }
}
