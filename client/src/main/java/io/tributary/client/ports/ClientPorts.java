package io.tributary.client.ports;

import com.google.protobuf.ByteString;
import io.tributary.common.masks.SiteCertificates;
import io.tributary.common.masks.SiteVerifier;
import io.tributary.common.receipts.StatementVerifier;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.wire.WireConnection;
import io.tributary.common.wire.WireListener;
import io.tributary.common.wire.v1.SignedStatement;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Everything that a {@link io.tributary.client.agent.ClientCore} asks of the world around it, so
 * that the world may be threads and sockets ({@link io.tributary.client.ClientAgent}) or a
 * simulator's fake time and network.
 *
 * @param agentThread runs actions one at a time, in the order in which they are handed over, never
 *     within {@code execute}; a rejected action is dropped
 * @param timer wakes the core up, on the agent's thread
 * @param connector opens connections to the coordinator
 * @param taskExecutor runs trainings and evaluations
 * @param clock time of waits and intervals
 * @param verifier verifies receipts and log entries
 * @param crash hears of every crash moment of a site; see {@link
 *     io.tributary.client.agent.ClientCore} for one that throws
 * @param masks without them a site with a home refuses masked jobs, and a simulated one leaves the
 *     masks out
 */
public record ClientPorts(
    Executor agentThread,
    Timer timer,
    Connector connector,
    TaskExecutor taskExecutor,
    Clock clock,
    StatementVerifier verifier,
    CrashPoint crash,
    Optional<Masks> masks) {
  /**
   * What masked jobs need.
   *
   * @param directory of the runs' keys; made when it is needed
   * @param signer signs a text with the key of the site's certificate
   * @param verifier of what other sites have signed
   * @param secrets of keys, seeds and nonces: only the fault simulator seeds it
   */
  public record Masks(
      Path directory,
      Function<ByteString, SignedStatement> signer,
      SiteVerifier verifier,
      RandomGenerator secrets) {
    /** Those of a site whose certificate may be renewed. */
    public static Masks of(Path directory, Supplier<TlsMaterial> site) {
      return new Masks(
          directory,
          text -> SiteCertificates.sign(site.get(), text),
          new SiteCertificates(site.get().root()),
          new SecureRandom());
    }
  }

  /** Wakes the core up. */
  @FunctionalInterface
  public interface Timer {
    /**
     * Runs an action on the agent's thread after a time, once.
     *
     * @return cancels it; harmless when it has run
     */
    Runnable schedule(long delayMillis, Runnable action);
  }

  /** Opens connections to the coordinator. */
  @FunctionalInterface
  public interface Connector {
    /**
     * Opens one connection, as {@link io.tributary.common.wire.WireClient#connect} does.
     *
     * @param listener hears of it on any thread that is not the agent's, or from within another
     *     turn of the agent's thread
     * @return completes after {@link WireListener#opened}; fails, if explained, with a {@link
     *     io.tributary.common.wire.WireConnectException}. The core may cancel it.
     */
    CompletableFuture<WireConnection> dial(WireListener listener);
  }
}
