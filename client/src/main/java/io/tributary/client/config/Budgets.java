package io.tributary.client.config;

import io.tributary.client.data.DataSource;
import io.tributary.common.job.JobSpec;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Which budget pays for what. Persons may be in several data sets, so the site's covers all that
 * have none of their own.
 *
 * @param site null for no bound
 */
@NullMarked
public record Budgets(@Nullable SiteBudget site, SiteDatasets datasets) {

  public static Budgets single(@Nullable SiteBudget budget) {
    return new Budgets(budget, SiteDatasets.single(SitePolicy.DEFAULT));
  }

  private Optional<SiteBudget> own(String dataset) {
    return Optional.ofNullable(datasets.byName().get(dataset)).map(SiteDatasets.Entry::ownBudget);
  }

  public @Nullable SiteBudget covering(String dataset) {
    return own(dataset).orElse(site);
  }

  public @Nullable SiteBudget covering(JobSpec job) {
    return covering(SiteDatasets.nameIn(job));
  }

  public boolean boundsAnything() {
    return site != null
        || datasets.byName().keySet().stream().anyMatch(name -> own(name).isPresent());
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
