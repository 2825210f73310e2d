package io.tributary.simulation.virtual;

import io.tributary.client.home.LocalState;
import io.tributary.common.history.Histories;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.DurableFiles;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.results.Round;
import io.tributary.coordinator.store.HomeLedger;
import io.tributary.coordinator.views.JobViews;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** The models that simulated sites have for themselves, by personal tensors or by Ditto. */
@NullMarked
public final class OwnModels {
  /** In a simulation's directory, it has a model directory for each site. */
  public static final String DIRECTORY = "finished";

  private final SimulationOptions options;

  /** The sites whose updates were aggregated, by round. */
  final SortedMap<Integer, Set<String>> aggregated = new TreeMap<>();

  public OwnModels(SimulationOptions options) {
    this.options = options;
    for (RoundRecord record :
        HomeLedger.read(
            options.out().resolve("coordinator"),
            ledger -> JobViews.records(ledger, ledger.jobs().get(0)))) {
      Round round = new Round(options.job(), record);
      if (round.isCommitted()) {
        aggregated.put(
            round.number(),
            round.sitesThatAre("folded").stream()
                .map(RoundRecord.Site::site)
                .collect(Collectors.toSet()));
      }
    }
  }

  /** Returns a site's weights after a round; empty if it has only the shared ones. */
  Optional<float[]> of(String site, int round, float[] shared) throws IOException {
    return new LocalState(
            options.out().resolve("sites").resolve(site),
            each -> aggregated.getOrDefault(each, Set.of()).contains(site),
            false)
        .ownModel(round, options.job(), shared);
  }

  /** Writes the model of each site that has trained, as a real site keeps it. */
  public void keep(ModelDirectory shared) throws IOException {
    ModelDescription common = shared.description();
    float[] weights = shared.weights(common);
    for (String site : aggregated.values().stream().flatMap(Set::stream).distinct().toList()) {
      float[] own = of(site, common.round(), weights).orElse(weights);
      ModelDirectory directory = new ModelDirectory(options.out().resolve(DIRECTORY).resolve(site));
      DurableFiles.createOwnerOnlyDirectories(directory.path());
      Path unsealed = directory.unsealedFile("own");
      ModelDirectory.write(unsealed, own);
      String digest = directory.seal(unsealed, own.length);
      shared.copyTokenizerTo(directory);
      if (ModelHistory.isKeptFor(options.job())) {
        new HistoryFile(digest, Histories.of(shared)).writeInto(directory.path());
      }
      directory.describe(
          ModelDescription.of(options.job().name(), common.round(), digest, common.config())
              .naming(options.job().data().classes()));
    }
  }
}
