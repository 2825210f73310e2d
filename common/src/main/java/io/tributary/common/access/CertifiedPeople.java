package io.tributary.common.access;

import com.google.protobuf.ByteString;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PeerIdentity;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The accounts of a coordinator's page. Each rests on a person's certificate, and ends when that is
 * revoked or expires, or the root is replaced.
 */
public final class CertifiedPeople {
  private final Path home;
  private final String root;
  private final Predicate<PeerIdentity.Person> isRevoked;
  private final Clock clock;

  /** Those of a home, under a federation's root. */
  public CertifiedPeople(
      Path home, X509Certificate root, Predicate<PeerIdentity.Person> isRevoked, Clock clock) {
    this.home = home;
    this.root = Certificates.fingerprint(root) + " ";
    this.isRevoked = isRevoked;
    this.clock = clock;
  }

  /** A link's code for the holder of a certificate that is known to be the federation's. */
  public String code(PeerIdentity.Person person) {
    objection(person)
        .ifPresent(reason -> {
          throw UserErrorException.refused(reason);
        });
    String proof =
        root + Base64.getEncoder().encodeToString(Certificates.der(person.certificate()));
    return Passes.code(
        home, new Accounts(home).admit(person.name().value(), Visitor.of(person, null), proof));
  }

  /** Why an account does not count any more, if so. */
  public Optional<String> objection(Accounts.Account account) {
    if (!account.proof().startsWith(root)) {
      return Optional.of("the federation has a new root: ask for a new certificate");
    }
    ByteString der =
        ByteString.copyFrom(Base64.getDecoder().decode(account.proof().substring(root.length())));
    return objection(PeerIdentity.Person.of(Certificates.chain(List.of(der)).get(0)).orElseThrow());
  }

  /** Why a certificate does not count any more, if so. */
  public Optional<String> objection(PeerIdentity.Person person) {
    if (clock.instant().isAfter(Certificates.end(person.certificate()))) {
      return Optional.of("the certificate of " + person + " has expired: ask for a new one");
    }
    return isRevoked.test(person)
        ? Optional.of("the key of " + person + " is revoked: ask for a new certificate")
        : Optional.empty();
  }
}
