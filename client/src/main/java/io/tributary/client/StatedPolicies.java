package io.tributary.client;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.common.config.Kinds;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Keeps the meaning of policy keys that a site's file states, although they equal the default. */
@NullMarked
final class StatedPolicies {
  private StatedPolicies() {}

  static SiteConfig of(SiteConfig site, JsonNode file) {
    SitePolicy policy = PolicyChecks.asStated(site.policy(), file.path("policy"));
    Map<String, SiteConfig.Dataset> datasets = new TreeMap<>(site.datasets());
    datasets.replaceAll((name, dataset) ->
        dataset.policy() == null
            ? dataset
            : Kinds.with(
                dataset,
                "policy",
                PolicyChecks.asStated(
                    dataset.policy(), file.path("datasets").path(name).path("policy"))));
    return Kinds.with(Kinds.with(site, "policy", policy), "datasets", datasets);
  }
}
