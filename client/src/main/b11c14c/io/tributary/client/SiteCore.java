package io.tributary.client;

import io.tributary.client.train.LocalTrainer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A whole site without threads and sockets: it keeps a connection to the coordinator for ever and
 * does the tasks that come over it.
 *
 * @deprecated Kept for release b11c14c. Use {@link ClientCore}.
 */
@Deprecated
public final class SiteCore {
  private final ClientCore current;

  private SiteCore(ClientCore current) {
    this.current = current;
  }

  public static SiteCore open(SiteSetup setup, LocalTrainer trainer, Path home, SitePorts ports) {
    return new SiteCore(
        ClientCore.open(
            setup,
            trainer,
            home,
            new ClientPorts(
                ports.agentThread(),
                ports.timer()::schedule,
                ports.connector()::dial,
                new AdaptedBench(ports.bench()),
                ports.clock(),
                ports.verifier(),
                ports.crash(),
                Optional.empty())));
  }

  public void start() {
    current.start();
  }

  public void stop() {
    current.stop();
  }

  public CompletableFuture<AgentEnding> ending() {
    return current.ending();
  }

  public CompletableFuture<Void> left() {
    return current.left();
  }

  public boolean isDead() {
    return current.isDead();
  }
}
