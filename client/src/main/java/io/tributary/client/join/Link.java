package io.tributary.client.join;

import static java.util.Objects.requireNonNull;

import io.netty.handler.ssl.SslContext;
import io.tributary.client.SiteConfig;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.time.Durations;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.TlsContexts;
import io.tributary.common.tls.TlsProvider;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.Route;
import io.tributary.common.wire.WireClient;
import io.tributary.common.wire.WireConnectException;
import io.tributary.common.wire.v1.CertificateAnswer;
import io.tributary.common.wire.v1.Envelope;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * What one question to a coordinator has shown.
 *
 * @param tls null when the coordinator was not reached, or did not prove itself
 * @param answer null when there is a failure
 * @param ahead how far this machine's clock is ahead of the coordinator's; null without an answer
 */
public record Link(
    @Nullable Tls tls,
    @Nullable CertificateAnswer answer,
    @Nullable Duration ahead,
    @Nullable WireConnectException failure) {
  /** Clocks that differ by more are worth a warning. */
  private static final Duration TOLERANCE = Duration.ofMinutes(1);

  /** A handshake; the chain is the coordinator's, with the root last. */
  public record Tls(String protocol, String cipher, String group, List<X509Certificate> chain) {
    public static Tls of(SSLSession session) {
      try {
        return new Tls(
            session.getProtocol(),
            session.getCipherSuite(),
            TlsContexts.group(session),
            Stream.of(session.getPeerCertificates()).map(X509Certificate.class::cast).toList());
      } catch (SSLPeerUnverifiedException e) {
        throw new IllegalStateException("the gate has verified the peer", e);
      }
    }

    public X509Certificate root() {
      return chain.get(chain.size() - 1);
    }
  }

  /** Asks whether a site's certificate would be admitted. */
  public static Link of(Route route, SiteConfig.Tls files) {
    return ask(
        route,
        TlsContexts.forSite(
            files.load(Clock.systemUTC()), TlsProvider.preferred(), files.requirePostQuantum()),
        ClientMessages.certificate(false));
  }

  public static Link ask(Route route, SslContext context, Envelope request) {

    AtomicReference<Tls> tls = new AtomicReference<>();
    try (WireClient wire = new WireClient(Clock.systemUTC())) {
      return wire.ask(route, context, request, session -> tls.set(Tls.of(session)))
          .handle((answer, failure) ->
              new Link(
                  tls.get(),
                  answer,
                  answer == null
                      ? null
                      : Duration.between(
                          Instant.ofEpochMilli(answer.getNowMillis()), Instant.now()),
                  (WireConnectException) failure))
          .join();
    }
  }

  public boolean isRevoked() {
    return failure != null && failure.isRevoked();
  }

  /** Returns this link if it has an answer. */
  private Link answered() {
    if (failure != null) {
      throw failure.refusal().isPresent()
          ? UserErrorException.refused(failure.getMessage(), failure)
          : UserErrorException.failed(failure.getMessage(), failure);
    }
    return this;
  }

  /** The handshake of a link that has an answer; else its failure is thrown. */
  public Tls handshake() {
    return requireNonNull(answered().tls);
  }

  /** The certificates in the answer. */
  List<X509Certificate> issued() {
    return Certificates.chain(requireNonNull(answered().answer).getChainList());
  }

  /** Why there is no answer. */
  public String problem() {
    return String.valueOf(requireNonNull(failure).getMessage());
  }

  public String clock() {
    Duration ahead = requireNonNull(answered().ahead);
    return ahead.abs().compareTo(TOLERANCE) < 0
        ? "agrees with the coordinator's"
        : "WARNING: %s %s the coordinator's: set both by NTP"
            .formatted(Durations.of(ahead.abs()), ahead.isNegative() ? "behind" : "ahead of");
  }
}
