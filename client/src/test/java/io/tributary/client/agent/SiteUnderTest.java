package io.tributary.client.agent;

import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.client.config.SessionBounds;
import io.tributary.client.train.LocalTrainer;
import io.tributary.common.receipts.CertifiedVerifier;
import io.tributary.common.store.CrashPoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/** A real agent with a given trainer, connected to a {@link FakeCoordinator}. */
public final class SiteUnderTest implements AutoCloseable {
  private final FakeCoordinator coordinator;
  private final SiteConfig config;
  private final ClientAgent agent;

  public SiteUnderTest(Path directory, LocalTrainer trainer) {
    this(directory, trainer, options -> options, config -> config);
  }

  public SiteUnderTest(
      Path directory,
      LocalTrainer trainer,
      UnaryOperator<AgentOptions> change,
      UnaryOperator<SiteConfig> reconfigure) {
    TestFederation federation = new TestFederation(directory.resolve("certificates"));
    this.coordinator = new FakeCoordinator(federation);
    this.config = reconfigure.apply(federation.site("north", coordinator.port()));
    this.agent = ClientAgent.open(config, change.apply(options(trainer)));
    agent.start();
  }

  public static AgentOptions options(LocalTrainer trainer) {
    return options(trainer, 5_000, SessionBounds.DEFAULT);
  }

  public static AgentOptions options(
      LocalTrainer trainer, long cancelMillis, SessionBounds bounds) {
    return new AgentOptions(
        false,
        ignored -> trainer,
        TestJobs.LIMITS,
        Clock.systemUTC(),
        0,
        cancelMillis,
        bounds,
        AgentOptions.standard().software(),
        CertifiedVerifier::new,
        CrashPoint.NONE);
  }

  public FakeCoordinator coordinator() {
    return coordinator;
  }

  public SiteConfig config() {
    return config;
  }

  public ClientAgent agent() {
    return agent;
  }

  public AgentEnding awaitEnding() throws Exception {
    return agent.ending().get(120, TimeUnit.SECONDS);
  }

  public List<Path> outboxFiles() throws IOException {
    return filesIn("outbox");
  }

  List<Path> modelFiles() throws IOException {
    return filesIn("models");
  }

  public Path receiptOf(int round) {
    return config.homePath().resolve("receipts/" + TestJobs.RUN + "/" + round + ".receipt");
  }

  private List<Path> filesIn(String name) throws IOException {
    try (var files = Files.list(config.homePath().resolve(name))) {
      return files.toList();
    }
  }

  @Override
  public void close() {
    agent.close();
    coordinator.close();
  }
}
