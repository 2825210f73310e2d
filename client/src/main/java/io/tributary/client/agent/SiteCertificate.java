package io.tributary.client.agent;

import static io.tributary.common.config.UserErrorException.failed;

import io.netty.handler.ssl.SslContext;
import io.tributary.client.SiteConfig;
import io.tributary.client.ports.ClientPorts;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsContexts;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.tls.TlsProvider;
import io.tributary.common.wire.v1.CertificateAnswer;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A site's certificate while its client runs: renews it at two thirds of its life, for the same
 * key, and warns of expiries. The connection at work is left alone; the next one shows the new
 * certificate. Confined to the agent's thread.
 */
public final class SiteCertificate {
  private static final Logger LOG = LoggerFactory.getLogger(SiteCertificate.class);

  /** The clock is read this often at least: it may jump, or the machine may sleep. */
  private static final long LONGEST_PAUSE_MILLIS = 3_600_000;

  private static final long SHORTEST_PAUSE_MILLIS = 250;

  /** A failed renewal is tried again after this part of the certificate's life. */
  private static final int RETRIES_A_LIFE = 50;

  private final SiteName site;
  private final SiteConfig.Tls files;
  private final Clock clock;
  private final ClientPorts.Timer timer;
  private final Function<SslContext, CompletableFuture<CertificateAnswer>> renewal;
  private volatile TlsMaterial material;
  private SslContext context;
  private X509Certificate coordinator; // of the last connection
  private Runnable cancelLook = () -> {};
  private boolean asking;
  private Instant quietUntil = Instant.EPOCH;

  public SiteCertificate(
      TlsMaterial identity,
      SiteConfig.Tls files,
      Clock clock,
      ClientPorts.Timer timer,
      Function<SslContext, CompletableFuture<CertificateAnswer>> renewal) {
    this.site = identity.site();
    this.files = files;
    this.clock = clock;
    this.timer = timer;
    this.renewal = renewal;
    use(identity);
  }

  /** When it expires; on any thread. */
  public Instant end() {
    return Certificates.end(material.chain().get(0));
  }

  public TlsMaterial material() {
    return material;
  }

  /** For the next connection. */
  public SslContext context() {
    return context;
  }

  /** The coordinator is there, maybe for one short job only: a renewal that is due is made now. */
  public void connected(PeerIdentity peer) {
    coordinator = peer.certificate();
    look();
  }

  /** Renews and warns if it is time, and arranges the next look. */
  public void look() {
    Instant now = clock.instant();
    X509Certificate own = material.chain().get(0);
    if (now.isAfter(quietUntil)) {
      Stream.of(own, material.root(), coordinator)
          .filter(Objects::nonNull)
          .flatMap(each -> Certificates.warning(each, now).stream())
          .forEach(warning -> {
            LOG.warn("site={} {}", site, warning);
            quietUntil = now.plus(Duration.ofHours(12));
          });
    }
    long pauseMillis = Duration.between(now, Certificates.renewal(own)).toMillis();
    if (pauseMillis <= 0) {
      pauseMillis = Certificates.life(own).toMillis() / RETRIES_A_LIFE;
      if (!asking) {
        asking = true;
        var unused =
            renewal
                .apply(context)
                .handle((answer, failure) -> timer.schedule(0, () -> answered(answer, failure)));
      }
    }
    cancelLook.run();
    cancelLook =
        timer.schedule(
            Math.max(SHORTEST_PAUSE_MILLIS, Math.min(LONGEST_PAUSE_MILLIS, pauseMillis)),
            this::look);
  }

  private void answered(CertificateAnswer answer, Throwable failure) {
    asking = false;
    Instant end = end();
    try {
      if (failure != null) {
        throw failed(String.valueOf(failure.getMessage()), failure);
      }
      TlsMaterial renewed =
          TlsMaterial.issued(
              site,
              material.root(),
              Certificates.chain(answer.getChainList()),
              material.key(),
              clock);
      if (!Certificates.end(renewed.chain().get(0)).isAfter(end)) {
        throw failed(
            "the coordinator gave no later one; its clock says "
                + Instant.ofEpochMilli(answer.getNowMillis()));
      }
      DurableFiles.write(Path.of(files.certificate()), PemFiles.pem(renewed.chain()));
      use(renewed);
      LOG.info(
          "site={} certificate renewed until {}", site, Certificates.end(renewed.chain().get(0)));
    } catch (UserErrorException | IOException e) {
      LOG.warn(
          "site={} its certificate ends at {} and is not renewed yet: {}",
          site,
          end,
          e instanceof IOException
              ? files.certificate() + " cannot be replaced (" + OneLine.of(e) + ")"
              : e.getMessage());
    }
  }

  private void use(TlsMaterial next) {
    context = TlsContexts.forSite(next, TlsProvider.preferred(), files.requirePostQuantum());
    material = next;
  }
}
