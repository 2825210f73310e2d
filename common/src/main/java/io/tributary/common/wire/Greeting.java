package io.tributary.common.wire;

import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.wire.v1.CertificateAnswer;
import io.tributary.common.wire.v1.CertificateRequest;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.RefusalCode;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * One side's part of the hello exchange, the only thing in which the two ends of a {@link
 * WireSession} differ. Serves one connection.
 */
interface Greeting {
  /** The newest version; ALPN {@code tributary/1} names the frame format, this the messages. */
  int LATEST_VERSION = 1;

  /** All versions that can be spoken, newest first. */
  List<Integer> VERSIONS = List.of(LATEST_VERSION);

  /** A hello with more versions than this is no hello of ours: its list is not worth a log line. */
  int MAX_LISTED = 16;

  /**
   * What hello and welcome settled for one connection.
   *
   * @param listener who hears what comes
   * @param answer what this side still has to say before the connection is open
   * @param peerMaxControlFrameBytes the largest control frame that the peer accepts
   * @param peerMaxChunkBytes the largest chunk that the peer accepts
   * @param heartbeatIntervalMillis how often this side shows that it is alive
   */
  record Agreement(
      WireListener listener,
      Optional<Envelope> answer,
      int peerMaxControlFrameBytes,
      int peerMaxChunkBytes,
      long heartbeatIntervalMillis) {

    public Agreement {
      Objects.requireNonNull(listener, "listener");
    }
  }

  /** Returns what this side says first, once TLS has proved the peer. */
  Optional<Envelope> first();

  /** TLS has proved the peer; a {@link ProtocolException} refuses it. */
  default void identified(PeerIdentity peer) {}

  /**
   * Answers a request that came in place of the first message; the connection ends with it.
   *
   * @param peer null for one without a certificate
   */
  default CompletableFuture<CertificateAnswer> answer(
      PeerIdentity peer, CertificateRequest request) {
    throw new ProtocolException("a site issues no certificates");
  }

  /** Counts a control message; returns for how long the connection is not to be read. */
  default long pauseMillis(PeerIdentity peer, Envelope message) {
    return 0;
  }

  /**
   * Checks the peer's first message.
   *
   * @return completes on any thread, at once or when others have been asked; fails with a {@link
   *     ProtocolException} when the peer cannot be admitted: it is told why
   * @throws ProtocolException likewise
   */
  CompletableFuture<Agreement> check(PeerIdentity peer, Envelope message);

  /** The connection is open; its listener has been told. */
  void opened(WireConnection connection);

  /**
   * The connection never opened.
   *
   * @param identity null unless a certificate has proved it
   * @param peer who it was with and where, in words
   * @param reason one line
   * @param refusal code of the refusal that ended it, whoever sent it; or null
   */
  void failed(
      PeerIdentity identity,
      String peer,
      String reason,
      RefusalCode refusal,
      boolean ofCertificate);

  /**
   * Chooses the newest version that both sides speak.
   *
   * @throws ProtocolException with both lists when there is none
   */
  static int agree(List<Integer> offered) {
    Optional<Integer> common = VERSIONS.stream().filter(offered::contains).findFirst();
    return common.orElseThrow(() ->
        new ProtocolException(
            RefusalCode.REFUSAL_CODE_INCOMPATIBLE_VERSION,
            "the coordinator speaks protocol versions %s, the site offers %s: upgrade the older side"
                .formatted(VERSIONS, offered.stream().limit(MAX_LISTED).toList())));
  }
}
