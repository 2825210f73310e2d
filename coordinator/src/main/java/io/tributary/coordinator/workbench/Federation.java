package io.tributary.coordinator.workbench;

import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ShownState;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * What the workbench asks of its coordinator. Any method may block, or throw a {@code
 * UserErrorException}.
 */
public interface Federation {
  /**
   * A job as it stands.
   *
   * @param state as {@code job list} prints it
   * @param round how many are committed
   * @param models its model directory, if it has one
   */
  record Job(JobSpec spec, ShownState state, int round, @Nullable String models) {}

  /** The job of a name. */
  Job job(String name);

  /** The names of the jobs so far. */
  Set<String> jobNames();

  /** How many sites are connected. */
  int connectedSites();

  /**
   * The columns that sites have agreed to list, by site and data set. The default data set has the
   * empty name.
   */
  SortedMap<String, SortedMap<String, List<String>>> columns();

  /** Where sites connect. */
  int port();
}
