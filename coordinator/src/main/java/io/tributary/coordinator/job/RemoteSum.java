package io.tributary.coordinator.job;

import io.tributary.common.algorithm.FoldCounts;
import io.tributary.common.algorithm.FoldInput;
import io.tributary.common.algorithm.ModelAggregator;
import java.io.IOException;
import java.util.List;

/**
 * For a simulation on a cluster: updates stay where they were trained and are added there. Sites
 * upload a ticket in place of each.
 */
@FunctionalInterface
public interface RemoteSum {
  /** Of a ticket. It is odd, so that no update of floats is as long. */
  int TICKET_BYTES = 45;

  /** What a round's updates become, and for how much each ticket counted. */
  record Sum(ModelAggregator.Aggregate aggregate, FoldCounts counts) {}

  /** Adds the updates of these tickets. After an {@link IOException} the next start asks again. */
  Sum of(ModelReference base, List<FoldInput> tickets) throws IOException;
}
