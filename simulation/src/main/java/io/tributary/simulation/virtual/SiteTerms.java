package io.tributary.simulation.virtual;

import io.tributary.client.config.SitePolicy;
import io.tributary.common.history.PlanNote;
import io.tributary.common.job.Requirement;
import io.tributary.common.model.BaseModel;
import io.tributary.common.tls.SiteName;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a policy and a plan make of a simulation's sites.
 *
 * @param asked how the run's directory names the policy that was asked for; null if none was
 * @param policy what holds in the rounds; the plan has applied the rest
 * @param declining the sites that take no part
 */
@NullMarked
public record SiteTerms(
    @Nullable String asked, SitePolicy policy, Set<String> declining, List<PlanNote> notes) {
  public static final String NO_POLICY = "none";

  /**
   * No bound but the machine's and {@code TRIBUTARY_REQUIRE}: the job is that of whoever simulates.
   */
  public static final SiteTerms NONE =
      new SiteTerms(null, lenient().leastCell(1).build(), Set.of(), List.of());

  private static SitePolicy.Builder lenient() {
    return SitePolicy.builder()
        .maxModelBytes(8L << 30)
        .maxBaseBytes(BaseModel.MAX_BYTES + (8L << 30))
        .maxStepsPerTask(1_000_000_000_000L)
        .sharedNoise(true);
  }

  @Override
  public SitePolicy policy() {
    return simulated(policy);
  }

  /** A simulated site that states no requirement has {@code TRIBUTARY_REQUIRE}, or else none. */
  public static SitePolicy simulated(SitePolicy policy) {
    return policy.orRequiring(Requirement.ofEnvironment().orElse(Requirement.NOTHING));
  }

  /** Keeps the keys of a policy that change what a site sends. */
  public static SitePolicy inRounds(SitePolicy policy) {
    Requirement require = simulated(policy).require();
    return lenient()
        .require(require)
        .analyses(policy.analyses())
        .leastCell(policy.leastCell())
        .metrics(policy.metrics())
        .statistics(require == Requirement.NOTHING ? Boolean.TRUE : policy.statistics())
        .build();
  }

  /** Returns the sites that take part. */
  static SortedMap<SiteName, SimulatedData.Site> apply(
      SortedMap<SiteName, SimulatedData.Site> dealt, Set<String> declining, int leastCell) {
    SortedMap<SiteName, SimulatedData.Site> sites = new TreeMap<>(dealt);
    sites.keySet().removeIf(site -> declining.contains(site.value()));
    sites.replaceAll((name, site) ->
        leastCell == 1 ? site : SimulatedData.Site.of(site.size(), site.data(), leastCell));
    return sites;
  }
}
