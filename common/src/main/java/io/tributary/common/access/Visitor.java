package io.tributary.common.access;

import io.tributary.common.tls.PeerIdentity;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Somebody who has proved who they are.
 *
 * @param who as the audit names them
 * @param site of a steward at the coordinator, who may see nothing of other sites
 * @param address where the request came from; null on loopback
 * @param studies the only studies whose jobs they may touch; null if they have no such limit
 */
public record Visitor(
    String who,
    Role role,
    @Nullable String site,
    @Nullable String address,
    @Nullable Set<String> studies) {
  /** Somebody who is not limited to studies. */
  public Visitor(String who, Role role, @Nullable String site, @Nullable String address) {
    this(who, role, site, address, null);
  }

  /** The holder of a certificate. */
  public static Visitor of(PeerIdentity.Person person, @Nullable String address) {
    return new Visitor(person.toString(), Role.named(person.role()), person.site(), address);
  }
}
