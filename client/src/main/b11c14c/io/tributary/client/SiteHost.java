package io.tributary.client;

import java.nio.file.Path;
import java.util.List;

/**
 * Several sites in one process, each with its own certificate, connection, home, outbox and data;
 * what {@code tributary client start --config a.yaml --config b.yaml} runs.
 *
 * @deprecated Kept for release b11c14c. Use {@link ClientHost}.
 */
@Deprecated
public final class SiteHost implements AutoCloseable {
  public static final int MAX_SITES = ClientHost.MAX_SITES;

  private final ClientHost current;

  private SiteHost(ClientHost current) {
    this.current = current;
  }

  public static SiteHost open(List<Path> files, boolean untilDone) {
    return new SiteHost(ClientHost.open(files, untilDone));
  }

  public List<AgentEnding> run() {
    return current.run();
  }

  public void closeAtShutdown() {
    current.closeAtShutdown();
  }

  @Override
  public void close() {
    current.close();
  }
}
