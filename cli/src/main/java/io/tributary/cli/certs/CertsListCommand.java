package io.tributary.cli.certs;

import io.tributary.certs.SiteRegister;
import io.tributary.cli.Output;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.PemFiles;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code certs list}. */
@Command(
    name = "list",
    description = "Show every certificate and open invitation, and what expires soon.",
    footer = {"", "Example:", "  tributary certs list"})
public final class CertsListCommand extends AuthorityVerb {
  @Mixin private Output output;

  /** The fingerprint is that of a site's key, and else that of the certificate. */
  public record Row(
      String name, String state, String until, String fingerprint, @Nullable String warning) {}

  public static List<Row> rows(Path directory) {
    Instant now = Instant.now();
    SiteRegister register = new SiteRegister(directory, Clock.systemUTC());
    List<Row> rows = new ArrayList<>();
    for (String file :
        List.of(
            CertificateFiles.ROOT,
            CertificateFiles.ISSUER,
            CertificateFiles.COORDINATOR,
            CertificateFiles.RECEIPTS)) {
      boolean issuer = file.equals(CertificateFiles.ISSUER);
      if (issuer && register.awaitsIssuer()) {
        continue;
      }
      X509Certificate own = PemFiles.certificates(directory.resolve(file)).get(0);
      rows.add(
          new Row(
              // The issuer of an inherited authority bears the name of the root.
              issuer
                  ? Certificates.owner(own).replace("Tributary root", "Tributary issuer")
                  : Certificates.owner(own),
              now.isAfter(Certificates.end(own)) ? "expired" : "valid",
              Certificates.end(own).toString(),
              Certificates.fingerprint(own),
              Certificates.warning(own, now).orElse(null)));
    }
    for (SiteRegister.Entry site : register.list()) {
      Optional<X509Certificate> own = Optional.ofNullable(site.certificate());
      rows.add(
          new Row(
              own.flatMap(PeerIdentity.Person::of)
                  .map(PeerIdentity.Person::withLimit)
                  .orElse(site.site().value()),
              site.state(),
              Objects.toString(site.until(), "-"),
              own.map(each -> Certificates.fingerprint(each.getPublicKey())).orElse(""),
              own.filter(each -> !site.state().equals("revoked"))
                  .flatMap(each -> Certificates.warning(each, now))
                  .orElse(null)));
    }
    return rows;
  }

  @Override
  public Integer call() {
    List<Row> rows = rows(directory);
    return output.print(
        rows,
        out -> {
          int width = rows.stream().mapToInt(row -> row.name().length()).reduce(26, Math::max);
          String line = "%-" + width + "s %-8s %-21s %s%n";
          out.printf(line, "name", "state", "until", "SHA-256 (of a site: of its key)");
          rows.forEach(
              row -> out.printf(line, row.name(), row.state(), row.until(), row.fingerprint()));
          rows.stream()
              .map(Row::warning)
              .filter(Objects::nonNull)
              .forEach(warning -> out.println("WARNING: " + warning));
        });
  }
}
