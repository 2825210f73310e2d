package io.tributary.cli.certs;

import io.tributary.certs.CertificateAuthority;
import io.tributary.certs.SiteRegister;
import io.tributary.certs.Validity;
import io.tributary.cli.Verb;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.Checks;
import io.tributary.common.store.HomeLock;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.usage.Require;
import java.nio.file.Path;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Works with the authority of a directory. */
abstract class AuthorityVerb extends Verb {
  @Option(
      names = "--dir",
      defaultValue = "pki",
      description =
          "The directory for the federation's certificates and keys. Default: ${DEFAULT-VALUE}.")
  Path directory;

  /** With the usual lives, and the root's key in the directory, where these are null. */
  final CertificateAuthority authority(@Nullable Integer days, @Nullable Path rootKey) {
    HomeLock.requireOwner(directory);
    return new CertificateAuthority(
        directory,
        rootKey == null ? directory.resolve(CertificateFiles.ROOT_KEY) : rootKey,
        Clock.systemUTC(),
        validity(days));
  }

  static Validity validity(@Nullable Integer days) {
    return days == null
        ? Validity.DEFAULT
        : Require.checked(() -> {
          Checks.range("--days", days, 1, Validity.DEFAULT.root().toDays());
          return new Validity(Validity.DEFAULT.root(), Duration.ofDays(days));
        });
  }

  /** In the authority's own audit: these commands know no coordinator. */
  final void done(String did, Object... facts) {
    new Audit(directory, null, null, Clock.systemUTC()).note(Audit.user(), did, facts);
  }

  final SiteRegister register() {
    return new SiteRegister(directory, Clock.systemUTC());
  }

  final void warnOfSecondKey(SiteName site, @Nullable PublicKey next) {
    if (register().keyOf(site).filter(key -> !key.equals(next)).isPresent()) {
      err()
          .printf(
              "Site %s has a certificate already. One for another key revokes the key that it has"
                  + " now.%n",
              site);
    }
  }

  /** Lists the files, for programs; and tells people until when they serve. */
  final void report(List<Path> written) {
    written.forEach(out()::println);
    Path file =
        written.stream()
            .filter(each ->
                Stream.of(
                        CertificateFiles.COORDINATOR,
                        CertificateFiles.SITE,
                        CertificateFiles.PERSON)
                    .anyMatch(each::endsWith))
            .findFirst()
            .orElseThrow();
    X509Certificate made = PemFiles.certificates(file).get(0);
    done(
        "issued",
        file.endsWith(CertificateFiles.SITE) ? "site" : "to",
        PeerIdentity.Person.of(made)
            .map(PeerIdentity.Person::withLimit)
            .orElse(Certificates.owner(made)),
        "key",
        Certificates.fingerprint(made.getPublicKey()),
        "until",
        Certificates.end(made));
    err().println("Valid until " + Certificates.end(made) + ".");
  }
}
