package io.tributary.common.wire;

import io.tributary.common.wire.v1.RefusalCode;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;

/** Why a connection never opened, in one line that can be shown to the user as it is. */
public final class WireConnectException extends IOException {
  private static final long serialVersionUID = 1L;

  private final RefusalCode refusal; // null when no refusal was sent or received
  private final boolean ofCertificate;

  WireConnectException(String message, RefusalCode refusal, boolean ofCertificate) {
    super(Objects.requireNonNull(message, "message"));
    this.refusal = refusal;
    this.ofCertificate = ofCertificate;
  }

  /** Returns the code of the refusal that ended it, if a refusal did. */
  public Optional<RefusalCode> refusal() {
    return Optional.ofNullable(refusal);
  }

  /**
   * Tells whether trying again may help without anybody changing software or certificates: not
   * after an incompatible version, a refused certificate, a wrong identity or a revocation.
   */
  public boolean mayPass() {
    return !ofCertificate
        && refusal != RefusalCode.REFUSAL_CODE_INCOMPATIBLE_VERSION
        && refusal != RefusalCode.REFUSAL_CODE_IDENTITY
        && refusal != RefusalCode.REFUSAL_CODE_REVOKED;
  }

  /** Whether the site's key is refused for good. */
  public boolean isRevoked() {
    return refusal == RefusalCode.REFUSAL_CODE_REVOKED;
  }
}
