package io.tributary.client.config;

import io.tributary.client.data.DataSource;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Requirement;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Which budget pays for what. Persons may be in several data sets, so the site's covers all that
 * have none of their own.
 *
 * @param site null if none is stated
 */
@NullMarked
public record Budgets(@Nullable SiteBudget site, SiteDatasets datasets) {

  public static Budgets single(@Nullable SiteBudget budget) {
    Requirement require = budget == null ? Requirement.NOTHING : Requirement.DIFFERENTIAL_PRIVACY;
    return new Budgets(budget, SiteDatasets.single(SitePolicy.DEFAULT.orRequiring(require)));
  }

  private Optional<SiteBudget> own(String dataset) {
    return Optional.ofNullable(datasets.byName().get(dataset)).map(SiteDatasets.Entry::ownBudget);
  }

  public @Nullable SiteBudget covering(String dataset) {
    // Under secure aggregation too: else private jobs without end would average their noise away.
    boolean protects = datasets.policyOf(dataset).require() != Requirement.NOTHING;
    return own(dataset).orElse(site == null && protects ? SiteBudget.DEFAULT : site);
  }

  /** Whether a data set trains and evaluates only in private jobs. */
  public boolean demandsNoise(String dataset) {
    return datasets.policyOf(dataset).require() == Requirement.DIFFERENTIAL_PRIVACY;
  }

  public boolean demandsNoise(JobSpec job) {
    return demandsNoise(SiteDatasets.nameIn(job));
  }

  public @Nullable SiteBudget covering(JobSpec job) {
    return covering(SiteDatasets.nameIn(job));
  }

  public boolean boundsAnything() {
    return site != null
        || datasets.byName().keySet().stream().anyMatch(name -> covering(name) != null);
  }

  /** Where a data set lies, or empty if only the site's trainers know. */
  public String sourceOf(String dataset) {
    return Optional.ofNullable(datasets.byName().get(dataset))
        .map(SiteDatasets.Entry::source)
        .map(DataSource::path)
        .orElse("");
  }

  /**
   * Whether a run counts against the budget of a data set. One whose data set is unknown counts
   * against all, and one whose files that data set has now counts against it. So neither a new name
   * nor a move frees anything.
   */
  public boolean counts(String spentOn, @Nullable String source, String dataset) {
    return source == null
        || !datasets.byName().containsKey(spentOn)
        || spentOn.equals(dataset)
        || (!source.isEmpty() && source.equals(sourceOf(dataset)))
        || (own(spentOn).isEmpty() && own(dataset).isEmpty());
  }
}
