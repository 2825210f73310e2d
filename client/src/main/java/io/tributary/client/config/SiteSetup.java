package io.tributary.client.config;

import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.WireLimits;

/**
 * How a {@link io.tributary.client.agent.ClientCore} behaves: plain values only.
 *
 * @param site this site's name, as its certificate says
 * @param policy what a coordinator may ask of it
 * @param training what it chooses of its own training
 * @param reconnect waits between attempts to connect
 * @param limits bounds of the wire
 * @param sessionBounds how long it waits for the coordinator
 * @param untilDone whether the coordinator's farewell ends it; otherwise it stays in service
 * @param jitterSeed of the waits before reconnecting; the site's name is mixed in
 * @param budget of its records; null for the default of its requirement
 */
public record SiteSetup(
    SiteName site,
    SitePolicy policy,
    SiteTraining training,
    ReconnectBounds reconnect,
    WireLimits limits,
    SessionBounds sessionBounds,
    boolean untilDone,
    long jitterSeed,
    SiteBudget budget) {
  /** Settles what the site requires. */
  public SiteSetup {
    policy = policy.beside(budget);
  }
}
