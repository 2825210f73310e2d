package io.tributary.client;

import io.tributary.common.tls.SiteName;
import java.util.concurrent.CompletableFuture;

/**
 * One site at work: a {@code SiteCore} with threads, sockets and a locked home.
 *
 * @deprecated Kept for release b11c14c. Use {@link ClientAgent}.
 */
@Deprecated
public final class SiteAgent implements AutoCloseable {
  private final ClientAgent current;

  private SiteAgent(ClientAgent current) {
    this.current = current;
  }

  public static SiteAgent open(SiteConfig config, AgentOptions options) {
    return new SiteAgent(ClientAgent.open(config, options));
  }

  public SiteName site() {
    return current.site();
  }

  public void start() {
    current.start();
  }

  public AgentEnding run() {
    return current.run();
  }

  public CompletableFuture<AgentEnding> ending() {
    return current.ending();
  }

  public void closeAtShutdown() {
    current.closeAtShutdown();
  }

  @Override
  public void close() {
    current.close();
  }
}
