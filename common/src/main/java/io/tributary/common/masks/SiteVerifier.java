package io.tributary.common.masks;

import com.google.protobuf.ByteString;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.tls.SiteName;
import java.time.Instant;

/** Verifies what sites sign: {@link SiteCertificates}, or the fault simulator's faster stand-in. */
public interface SiteVerifier {
  /** The public key of a chain that was this site's, under the root, at that time. */
  ByteString certifiedKey(ByteString chain, SiteName site, Instant at) throws StatementException;

  /** Whether the key has signed the text. */
  boolean holds(ByteString publicKey, ByteString text, ByteString signature);
}
