package io.tributary.common.wire;

import io.tributary.common.config.OneLine;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.wire.v1.CertificateAnswer;
import io.tributary.common.wire.v1.CertificateRequest;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Hello;
import io.tributary.common.wire.v1.RefusalCode;
import io.tributary.common.wire.v1.Welcome;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/** The coordinator's part: waits for hello, checks it, says welcome. */
record CoordinatorGreeting(
    WireLimits limits,
    String software,
    String address,
    Function<Caller, CompletableFuture<WireListener>> admission,
    Registrar registrar,
    ConnectionQuota.Share share,
    StrangerLog strangers)
    implements Greeting {
  @Override
  public Optional<Envelope> first() {
    return Optional.empty();
  }

  @Override
  public CompletableFuture<Agreement> check(PeerIdentity peer, Envelope message) {
    if (!(peer instanceof PeerIdentity.Site site)) {
      throw new ProtocolException(
          RefusalCode.REFUSAL_CODE_IDENTITY, "only a site may connect to the coordinator");
    }
    if (message.getMessageCase() != Envelope.MessageCase.HELLO) {
      throw new ProtocolException(
          "the first message of a site must be HELLO but is " + message.getMessageCase());
    }
    Hello hello = message.getHello();
    int version = Greeting.agree(hello.getProtocolVersionsList());
    if (!hello.getSiteName().equals(site.name().value())) {
      throw new ProtocolException(
          RefusalCode.REFUSAL_CODE_IDENTITY,
          "hello names the site \"%s\" but the certificate is that of %s: use the certificate of the site, or its name"
              .formatted(OneLine.of(hello.getSiteName()), site.name()));
    }
    Welcome welcome =
        Welcome.newBuilder()
            .setProtocolVersion(version)
            .setSoftware(software)
            .setHeartbeatIntervalMillis(limits.heartbeatIntervalMillis())
            .setIdleTimeoutMillis(limits.idleTimeoutMillis())
            .setMaxControlFrameBytes(limits.maxControlFrameBytes())
            .setMaxChunkBytes(limits.maxChunkBytes())
            .build();
    Envelope answer = Envelope.newBuilder().setWelcome(welcome).build();
    // A site keeps to our bounds and states none of its own: ours are what we may send, too.
    return admission
        .apply(
            new Caller(
                site.name(), hello.getHomeId(), address, capabilities(hello), hello.getEvidence()))
        .thenApply(listener ->
            new Agreement(
                listener,
                Optional.of(answer),
                limits.maxControlFrameBytes(),
                limits.forBases().maxChunkBytes(),
                limits.heartbeatIntervalMillis()));
  }

  @Override
  public void opened(WireConnection connection) {
    share.opened();
  }

  @Override
  public void identified(PeerIdentity peer) {
    if (peer instanceof PeerIdentity.Site site) {
      registrar.check(site); // first: a revoked key must not use up the rate of the site's new one
      share.identified(site.name());
    } else if (peer instanceof PeerIdentity.Person person) {
      throw new ProtocolException(
          RefusalCode.REFUSAL_CODE_IDENTITY,
          person + " is no site: a person's certificate is for the admin API");
    }
  }

  @Override
  public CompletableFuture<CertificateAnswer> answer(
      PeerIdentity peer, CertificateRequest request) {
    if (peer == null) {
      share.triesSecret();
    }
    return registrar
        .answer(Optional.ofNullable((PeerIdentity.Site) peer), request)
        .thenApply(answer -> {
          if (peer == null) {
            share.enrolled();
          } else {
            share.opened();
          }
          return answer;
        });
  }

  @Override
  public long pauseMillis(PeerIdentity peer, Envelope message) {
    return share.pauseMillis(((PeerIdentity.Site) peer).name(), message.getSerializedSize());
  }

  @Override
  public void failed(
      PeerIdentity identity,
      String peer,
      String reason,
      RefusalCode refusal,
      boolean ofCertificate) {
    strangers.add(peer, reason);
    registrar.refused(identity, peer, reason, refusal);
  }

  private static List<String> capabilities(Hello hello) {
    return Stream.concat(
            Caller.KNOWN.stream().filter(hello.getCapabilitiesList()::contains),
            Stream.of(Caller.FOREIGN)
                .filter(any -> !hello.getSoftware().startsWith("tributary-client/")))
        .toList();
  }
}
