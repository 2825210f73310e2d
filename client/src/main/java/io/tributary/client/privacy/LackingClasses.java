package io.tributary.client.privacy;

import io.tributary.client.data.DataProblem;
import io.tributary.client.terms.PrivateTerms;
import io.tributary.client.terms.RecentKeys;
import io.tributary.common.config.OneLine;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The private runs whose classes lack labels of this site. A refusal would tell of its records, so
 * such a run goes on, and only the site's own log and page know. Safe on any thread.
 */
@NullMarked
public final class LackingClasses {
  private static final Logger LOG = LoggerFactory.getLogger(LackingClasses.class);

  private final Map<String, String> byRun = RecentKeys.map();

  private final Set<String> examined = RecentKeys.set();

  synchronized boolean hasExamined(String run) {
    return examined.contains(run);
  }

  synchronized void examine(String run, PrivateTerms terms) {
    examined.add(run);
    List<DataProblem> findings;
    try {
      findings = terms.data().findings().get();
    } catch (RuntimeException e) { // the answer to the job must not depend on the labels
      LOG.warn("run={} its classes cannot be compared with the labels: {}", run, OneLine.of(e));
      return;
    }
    findings.stream()
        .filter(finding -> finding.topic() == DataProblem.Topic.UNKNOWN_LABELS)
        .map(finding -> OneLine.of(finding.message(), Integer.MAX_VALUE))
        .findFirst()
        .ifPresentOrElse(
            warning -> {
              if (!warning.equals(byRun.put(run, warning))) {
                LOG.warn("run={} {}", run, warning);
              }
            },
            () -> forget(run));
  }

  synchronized void forget(String run) {
    byRun.remove(run);
  }

  /** Returns a sentence for each run that has not ended. */
  public synchronized List<String> warnings() {
    return byRun.entrySet().stream()
        .map(run -> "In " + run.getKey() + ", " + run.getValue() + ".")
        .toList();
  }
}
