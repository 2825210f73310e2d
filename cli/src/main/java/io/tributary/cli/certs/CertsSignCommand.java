package io.tributary.cli.certs;

import static io.tributary.common.config.UserErrorException.failed;
import static io.tributary.common.config.UserErrorException.refused;

import io.tributary.certs.SigningRequest;
import io.tributary.client.join.SiteJoin;
import io.tributary.common.config.OneLine;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsMaterial;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code certs sign}. */
@Command(
    name = "sign",
    description =
        "Sign a site's request, and write the file with which it joins. Neither file is secret.",
    footer = {"", "Example:", "  tributary certs sign --request site.csr --site north"})
final class CertsSignCommand extends AdmissionVerb {
  @Option(
      names = "--request",
      required = true,
      description = "The file of `certs request`, or any PKCS#10 with a P-256 key.")
  private Path file;

  @Option(names = "--out", description = "The file to make; never replaced. Default: SITE.pem.")
  private Path out;

  @Override
  public Integer call() {
    SigningRequest request = SigningRequest.read(file);
    if (!request.site().equals(new SiteName(site))) {
      throw refused(
          "%s asks for site %s, not for %s: nothing was signed"
              .formatted(file, request.site(), site));
    }
    Path target = out == null ? Path.of(site + ".pem") : out;
    if (Files.exists(target)) {
      throw refused("would overwrite " + target + ": choose another --out");
    }
    String first = SiteJoin.COORDINATOR + address() + "\n";
    X509Certificate root = TlsMaterial.loadRoot(directory.resolve(CertificateFiles.ROOT));
    warnOfSecondKey(request.site(), request.key());
    try {
      DurableFiles.write(
          target,
          answer -> {
            answer.write(first.getBytes(StandardCharsets.US_ASCII));
            answer.write(
                PemFiles.pem(
                    register().sign(request.site(), request.key(), validity(days).site())));
            answer.write(PemFiles.pem(List.of(root)));
          });
    } catch (IOException e) {
      throw failed(target + " cannot be written (" + OneLine.of(e) + "): choose another --out", e);
    }
    done("signed", "site", site, "key", Certificates.fingerprint(request.key()));
    out().println(target);
    err()
        .printf(
            "key  %s%nroot %s%nCompare the key by telephone before you send the file, and the"
                + " root afterwards. There:%n  tributary client join %s --data DIR|FILE"
                + " --no-start%n",
            Certificates.fingerprint(request.key()),
            Certificates.fingerprint(root),
            target.getFileName());
    err().println(STEWARD_HINT);
    return 0;
  }
}
