package io.tributary.simulation.virtual;

import io.tributary.client.SitePolicy;
import io.tributary.client.data.internal.files.DataErrors;
import io.tributary.client.internal.task.DataFindings;
import io.tributary.client.train.internal.data.CoarseRows;
import io.tributary.common.exchange.Exchanges;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Simulated sites have no policy. This says which real ones would decline a table's exact sums. */
@NullMarked
public final class SmallSitesPreview {
  private SmallSitesPreview() {}

  public static Optional<String> warning(SimulationOptions options) {
    if (options.job().data().features() == null || !Exchanges.areIn(options.job())) {
      return Optional.empty();
    }
    int leastCell = SitePolicy.DEFAULT.leastCell();
    List<String> declining = new ArrayList<>();
    options
        .deal()
        .forEach(
            (name, site) ->
                DataFindings.coarseRows(options.job(), site.data().get(), leastCell)
                    .flatMap(CoarseRows::refusal)
                    .ifPresent(any -> declining.add(name.value())));
    return declining.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "under a real site's default policy, these sites would decline exact sums, because they have fewer than %d training rows of a class (policy.least-cell): %s. The job would go on without them, or train its model if it needs them"
                .formatted(leastCell, DataErrors.shown(declining)));
  }
}
