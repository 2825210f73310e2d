package io.tributary.client.analysis;

import io.tributary.client.config.SiteDatasets;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.train.LocalTrainer;
import io.tributary.common.job.JobSpec;
import io.tributary.common.wire.Digest;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The analyses whose rows a site holds in memory. While it does, a change of the table does not
 * touch them.
 */
public final class OpenAnalyses {
  /** Analyses that wait keep their rows while others run, within this share of the heap. */
  private static final double MAX_HEAP_SHARE = 0.1;

  private static final int MAX_OPEN = 256;

  /**
   * Keeps the fingerprint of a run's rows, and refuses other rows later: see {@link FrozenRows}.
   */
  public interface RowFreezer {
    void freeze(TaskOrder order, long fingerprint, SitePolicy policy) throws IOException;
  }

  private record Key(String run, Digest job) {}

  private final LocalTrainer trainer;
  private final SiteDatasets datasets;
  private final RowFreezer freezer;
  private final ReleaseGate gate;
  private final Map<Key, SiteAnalysis<?>> open = new ConcurrentHashMap<>();

  public OpenAnalyses(
      LocalTrainer trainer, SiteDatasets datasets, RowFreezer freezer, ReleaseGate gate) {
    this.gate = gate;
    this.trainer = trainer;
    this.datasets = datasets;
    this.freezer = freezer;
  }

  /** The analysis of a task, if its rows keep to the rules and are those of its first round. */
  public SiteAnalysis<?> of(TaskOrder order) throws IOException {
    Key key = new Key(order.id().runId(), order.jobDigest());
    SitePolicy policy = datasets.policyFor(order.terms().job());
    SiteAnalysis<?> analysis = open.remove(key);
    if (analysis == null) {
      long bytes = open.values().stream().mapToLong(SiteAnalysis::bytes).sum();
      if (open.size() >= MAX_OPEN
          || (open.size() > 1 && bytes > MAX_HEAP_SHARE * Runtime.getRuntime().maxMemory())) {
        open.clear();
      }
      JobSpec job = order.terms().job();
      analysis = SiteAnalysis.open(job, policy, SiteAnalysis.read(job, trainer));
      analysis.requireRules();
    }
    freezer.freeze(order, analysis.fingerprint(), policy);
    gate.admit(analysis.release());
    open.put(key, analysis);
    return analysis;
  }

  /** Lets go of a run's rows; on any thread. */
  public void ended(String run) {
    open.keySet().removeIf(key -> key.run().equals(run));
  }
}
