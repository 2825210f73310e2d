package io.tributary.common.access;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.tls.PeerIdentity;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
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
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Set<String> studies) {
  /** Sorts the studies. */
  public Visitor {
    studies = studies == null ? null : Collections.unmodifiableSet(new TreeSet<>(studies));
  }

  /** Somebody who is not limited to studies. */
  public Visitor(String who, Role role, @Nullable String site, @Nullable String address) {
    this(who, role, site, address, null);
  }

  /** The holder of a certificate. */
  public static Visitor of(PeerIdentity.Person person, @Nullable String address) {
    return new Visitor(
        person.toString(),
        Role.named(person.role()),
        person.site(),
        address,
        person.studies().orElse(null));
  }

  /** Whether the jobs of a study are open to them. A job without one is outside every limit. */
  public boolean sees(@Nullable String study) {
    return studies == null || (study != null && studies.contains(study));
  }

  /** Says what their limit is, for a message to somebody who has one. */
  public String limitInWords() {
    return who + " is limited to the studies " + studies;
  }
}
