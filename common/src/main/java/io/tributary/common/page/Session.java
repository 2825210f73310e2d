package io.tributary.common.page;

import io.tributary.common.access.NotSignedInException;
import io.tributary.common.access.Passes;
import io.tributary.common.access.Visitor;

/** A request's secret. What lasts asks again and again whose it is, so a revocation ends it. */
final class Session {
  private final Passes passes;
  private final String secret;
  private final String address; // null on loopback

  Session(Passes passes, String secret, String address) {
    this.passes = passes;
    this.secret = secret;
    this.address = address;
  }

  Visitor visitor() throws NotSignedInException {
    return passes.visitor(secret, address);
  }

  Visitor readerOfMetrics() throws NotSignedInException {
    return passes.readerOfMetrics(secret, address);
  }

  /** The same for a later request. */
  Session from(String otherAddress) {
    return new Session(passes, secret, otherAddress);
  }

  boolean signOut() {
    return passes.signOut(secret);
  }
}
