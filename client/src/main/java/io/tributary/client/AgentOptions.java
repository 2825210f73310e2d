package io.tributary.client;

import io.tributary.client.agent.SiteTrainers;
import io.tributary.client.config.SessionBounds;
import io.tributary.client.train.LocalTrainer;
import io.tributary.common.config.Checks;
import io.tributary.common.config.Kinds;
import io.tributary.common.receipts.CertifiedVerifier;
import io.tributary.common.receipts.StatementVerifier;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.system.HostLibraries;
import io.tributary.common.wire.WireLimits;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.util.Objects;

/**
 * How a {@link ClientAgent} runs, apart from its site's configuration: what the command line
 * states, and what tests and simulations put in the place of the real thing.
 *
 * @param untilDone whether the coordinator's farewell ends the agent; otherwise it stays in service
 * @param trainers opens what trains
 * @param limits bounds of the wire
 * @param clock time of certificates, waits and intervals
 * @param jitterSeed of the waits before reconnecting; the site's name is mixed in
 * @param cancelBoundMillis how long cancelled training may go on
 * @param sessionBounds how long the agent waits for the coordinator
 * @param software how the agent names itself to the coordinator
 * @param verifiers opens what checks the coordinator's signatures
 * @param crash hears of every crash moment
 */
public record AgentOptions(
    boolean untilDone,
    TrainerFactory trainers,
    WireLimits limits,
    Clock clock,
    long jitterSeed,
    long cancelBoundMillis,
    SessionBounds sessionBounds,
    String software,
    VerifierFactory verifiers,
    CrashPoint crash) {

  /** Opens what trains at a site. */
  @FunctionalInterface
  public interface TrainerFactory {
    /**
     * Reads the site's data and checks it; loads no numerical engine.
     *
     * @throws io.tributary.common.config.UserErrorException if the data cannot be used
     */
    LocalTrainer open(SiteConfig config);
  }

  /** Opens what checks signed statements against a federation's root. */
  @FunctionalInterface
  public interface VerifierFactory {
    StatementVerifier of(X509Certificate root);
  }

  private static final String SOFTWARE =
      "tributary-client/"
          + Objects.requireNonNullElse(
              AgentOptions.class.getPackage().getImplementationVersion(), "development");
  private static final long CANCEL_BOUND_MILLIS = 30_000;

  /** Checks the bound. */
  public AgentOptions {
    Checks.range("cancelBoundMillis", cancelBoundMillis, 1, Long.MAX_VALUE);
  }

  /** In service for ever, training what the site's file names. */
  public static AgentOptions standard() {
    return with(SiteTrainers::open);
  }

  /** In service for ever, with the given trainers. */
  public static AgentOptions with(TrainerFactory trainers) {
    HostLibraries.requireForSite();
    return new AgentOptions(
        false,
        trainers,
        WireLimits.DEFAULT,
        Clock.systemUTC(),
        0,
        CANCEL_BOUND_MILLIS,
        SessionBounds.DEFAULT,
        SOFTWARE,
        CertifiedVerifier::new,
        CrashPoint.NONE);
  }

  /** The same, ending with the job or not. */
  public AgentOptions untilDone(boolean ends) {
    return Kinds.with(this, "until-done", ends);
  }

  /** Returns a builder, whose callers need no change when this record gets another component. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Sets the components of {@link AgentOptions} by name. It starts from {@link
   * AgentOptions#standard}.
   */
  public static final class Builder {
    private final AgentOptions defaults = standard();
    private boolean untilDone = defaults.untilDone();
    private TrainerFactory trainers = defaults.trainers();
    private Clock clock = defaults.clock();
    private long jitterSeed = defaults.jitterSeed();
    private long cancelBoundMillis = defaults.cancelBoundMillis();
    private SessionBounds sessionBounds = defaults.sessionBounds();
    private String software = defaults.software();
    private VerifierFactory verifiers = defaults.verifiers();

    private Builder() {}

    public Builder untilDone(boolean untilDone) {
      this.untilDone = untilDone;
      return this;
    }

    public Builder trainers(TrainerFactory trainers) {
      this.trainers = trainers;
      return this;
    }

    public Builder clock(Clock clock) {
      this.clock = clock;
      return this;
    }

    public Builder jitterSeed(long jitterSeed) {
      this.jitterSeed = jitterSeed;
      return this;
    }

    public Builder cancelBoundMillis(long cancelBoundMillis) {
      this.cancelBoundMillis = cancelBoundMillis;
      return this;
    }

    public Builder sessionBounds(SessionBounds sessionBounds) {
      this.sessionBounds = sessionBounds;
      return this;
    }

    public Builder software(String software) {
      this.software = software;
      return this;
    }

    public Builder verifiers(VerifierFactory verifiers) {
      this.verifiers = verifiers;
      return this;
    }

    /** Makes the record, with the checks of its constructor. */
    public AgentOptions build() {
      return new AgentOptions(
          untilDone,
          trainers,
          defaults.limits(),
          clock,
          jitterSeed,
          cancelBoundMillis,
          sessionBounds,
          software,
          verifiers,
          defaults.crash());
    }
  }
}
