package io.tributary.client.config;

import io.tributary.client.data.DataSource;
import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.SiteName;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The data sets that a site offers, each with the policy that holds for it.
 *
 * @param byName the default data set has the name {@link DatasetNames#DEFAULT}
 */
@NullMarked
public record SiteDatasets(SitePolicy sitePolicy, Map<String, Entry> byName) {

  /**
   * One data set.
   *
   * @param source null if only the site's own trainers read it
   * @param ownBudget null if the site's budget covers it
   */
  public record Entry(
      SitePolicy policy, @Nullable DataSource source, @Nullable SiteBudget ownBudget) {}

  public SiteDatasets {
    byName = Collections.unmodifiableMap(new TreeMap<>(byName));
  }

  /** Those of a site whose trainer brings its one data set. */
  public static SiteDatasets single(SitePolicy policy) {
    return new SiteDatasets(policy, Map.of(DatasetNames.DEFAULT, new Entry(policy, null, null)));
  }

  public boolean hasNamed() {
    return !byName.keySet().equals(Set.of(DatasetNames.DEFAULT));
  }

  /** Those whose names and columns the coordinator may know. */
  public Map<String, Entry> listed() {
    Map<String, Entry> listed = new TreeMap<>(byName);
    listed.values().removeIf(entry -> !Boolean.TRUE.equals(entry.policy().listNames()));
    return listed;
  }

  public static String nameIn(JobSpec job) {
    return Objects.requireNonNullElse(job.dataset(), DatasetNames.DEFAULT);
  }

  private Optional<Entry> entryFor(JobSpec job) {
    return Optional.ofNullable(byName.get(nameIn(job)));
  }

  public SitePolicy policyFor(JobSpec job) {
    return policyOf(nameIn(job));
  }

  public SitePolicy policyOf(String name) {
    return Optional.ofNullable(byName.get(name)).map(Entry::policy).orElse(sitePolicy);
  }

  public Optional<DataSource> sourceFor(JobSpec job) {
    return entryFor(job).map(Entry::source);
  }

  public Stream<SitePolicy> policies() {
    return byName.values().stream().map(Entry::policy);
  }

  public boolean hasSteward() {
    return policies().anyMatch(policy -> policy.approval() == SitePolicy.Approval.STEWARD);
  }

  public static boolean asks(JobSpec job, SiteName site) {
    return job.namedSites().isEmpty() || job.namedSites().contains(site.value());
  }

  /** Why a job is not for this site, if so. */
  public Optional<String> objection(JobSpec job, SiteName site) {
    return asks(job, site) ? lackFor(job) : Optional.of("the job's sites do not name this site");
  }

  /** Says that the job's data set is not here, if so, in words that the coordinator may hear. */
  public Optional<String> lackFor(JobSpec job) {
    if (entryFor(job).isPresent()) {
      return Optional.empty();
    }
    String names =
        listed().keySet().stream()
            .filter(name -> !name.equals(DatasetNames.DEFAULT))
            .collect(Collectors.joining(", "));
    return Optional.of(
        DatasetNames.lackOf(nameIn(job))
            + (names.isEmpty() ? ": ask the site which it has" : ": it lists " + names));
  }
}
