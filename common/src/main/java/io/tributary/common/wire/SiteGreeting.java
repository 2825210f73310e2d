package io.tributary.common.wire;

import com.google.protobuf.ByteString;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Hello;
import io.tributary.common.wire.v1.RefusalCode;
import io.tributary.common.wire.v1.Welcome;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The site's part: says hello, checks the welcome, and tells whoever asked for the connection. */
record SiteGreeting(
    WireLimits limits,
    SiteName site,
    String software,
    ByteString homeId,
    WireListener listener,
    CompletableFuture<WireConnection> connected)
    implements Greeting {
  @Override
  public Optional<Envelope> first() {
    Hello hello =
        Hello.newBuilder()
            .addAllProtocolVersions(VERSIONS)
            .setSoftware(software)
            .setSiteName(site.value())
            .setHomeId(homeId)
            .setEvidence(listener.evidence())
            .addAllCapabilities(listener.capabilities())
            .build();
    return Optional.of(Envelope.newBuilder().setHello(hello).build());
  }

  @Override
  public CompletableFuture<Agreement> check(PeerIdentity peer, Envelope message) {
    if (message.getMessageCase() != Envelope.MessageCase.WELCOME) {
      throw new ProtocolException(
          "the first message of a coordinator must be WELCOME but is " + message.getMessageCase());
    }
    Welcome welcome = message.getWelcome();
    if (!VERSIONS.contains(welcome.getProtocolVersion())) {
      throw new ProtocolException(
          RefusalCode.REFUSAL_CODE_INCOMPATIBLE_VERSION,
          "the coordinator chose protocol version %s but the site offered %s"
              .formatted(Integer.toUnsignedString(welcome.getProtocolVersion()), VERSIONS));
    }
    long heartbeatMillis = welcome.getHeartbeatIntervalMillis();
    long mostMillis = limits.idleTimeoutMillis() / 2;
    if (heartbeatMillis < 1 || heartbeatMillis > mostMillis) {
      throw new ProtocolException(
          "the coordinator's heartbeat interval is %s ms but must be from 1 to %d, half the site's idle timeout"
              .formatted(Long.toUnsignedString(heartbeatMillis), mostMillis));
    }
    // No faster than a tenth of our own: a strange welcome must not make this side busy.
    long slowestMillis = Math.max(heartbeatMillis, limits.heartbeatIntervalMillis() / 10);
    return CompletableFuture.completedFuture(
        new Agreement(
            listener,
            Optional.empty(),
            smaller(
                "max_control_frame_bytes",
                welcome.getMaxControlFrameBytes(),
                limits.maxControlFrameBytes()),
            smaller("max_chunk_bytes", welcome.getMaxChunkBytes(), limits.maxChunkBytes()),
            Math.max(1, Math.min(slowestMillis, limits.heartbeatIntervalMillis()))));
  }

  private static int smaller(String name, long theirs, int ours) {
    if (theirs < 1) {
      throw new ProtocolException(
          "welcome sets %s to %s, but it must be at least 1"
              .formatted(name, Long.toUnsignedString(theirs)));
    }
    return (int) Math.min(theirs, ours);
  }

  @Override
  public void opened(WireConnection connection) {
    connected.complete(connection);
  }

  @Override
  public void failed(
      PeerIdentity identity,
      String peer,
      String reason,
      RefusalCode refusal,
      boolean ofCertificate) {
    connected.completeExceptionally(
        new WireConnectException(peer + ": " + reason, refusal, ofCertificate));
  }
}
