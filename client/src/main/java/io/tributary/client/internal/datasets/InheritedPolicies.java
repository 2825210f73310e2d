package io.tributary.client.internal.datasets;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.SiteConfig;
import io.tributary.client.SitePolicy;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.ReadAs;
import java.util.Map;
import java.util.TreeMap;

/**
 * Gives a data set's policy every key that the site's policy states and it does not. Only stated
 * keys are merged, because some defaults depend on other keys.
 */
public record InheritedPolicies() implements ReadAs.Reading {
  @Override
  public Object meant(Object read, JsonNode stated) {
    SiteConfig site = (SiteConfig) read;
    Map<String, SiteConfig.Dataset> datasets = new TreeMap<>(site.datasets());
    datasets.replaceAll(
        (name, dataset) -> {
          if (dataset.policy() == null) {
            return dataset;
          }
          Map<String, Object> keys = statedKeys(site.policy(), stated);
          keys.putAll(statedKeys(dataset.policy(), stated.path("datasets").path(name)));
          return Kinds.with(dataset, "policy", Kinds.create(SitePolicy.class, keys));
        });
    return Kinds.with(site, "datasets", datasets);
  }

  private static Map<String, Object> statedKeys(SitePolicy policy, JsonNode owner) {
    Map<String, Object> keys = Kinds.parameters(policy);
    keys.keySet()
        .removeIf(
            key ->
                !owner.path("policy").hasNonNull(key)
                    || "".equals(owner.path("policy").path(key).textValue()));
    return keys;
  }
}
