package io.tributary.common.wire;

import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.wire.v1.CertificateAnswer;
import io.tributary.common.wire.v1.CertificateRequest;
import io.tributary.common.wire.v1.RefusalCode;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * What a {@link WireServer} asks about certificates that TLS cannot know. Called on event loops.
 */
public interface Registrar {
  /** Has revoked nothing, and issues nothing. */
  Registrar NONE = new Registrar() {};

  /** Whether an invitation is open: only then does a peer without a certificate get through TLS. */
  default boolean invites() {
    return false;
  }

  /**
   * Throws a {@link ProtocolException} when a site's key is revoked, or when that cannot be told.
   */
  default void check(PeerIdentity.Site site) {}

  /**
   * Enrols a peer without a certificate, or answers a site.
   *
   * @return fails with a {@link ProtocolException}, which the peer is told
   */
  default CompletableFuture<CertificateAnswer> answer(
      Optional<PeerIdentity.Site> site, CertificateRequest request) {
    throw new ProtocolException("this coordinator issues no certificates");
  }

  /** Hears of a connection that never opened. The identity and the code may be null. */
  default void refused(PeerIdentity identity, String peer, String reason, RefusalCode code) {}
}
