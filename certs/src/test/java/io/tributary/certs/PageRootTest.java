package io.tributary.certs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.certs.page.PageCertificate;
import io.tributary.common.config.HttpsConfig;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.TlsMaterial;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.NameConstraintValidatorException;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.PKIXNameConstraintValidator;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PageRootTest {
  @TempDir Path home;

  private X509Certificate rootAfterStart(String host, int days) throws Exception {
    X509Certificate own =
        PageCertificate.load(
                new HttpsConfig("https://" + host, null, null, null, null),
                home,
                false,
                Clock.offset(Clock.systemUTC(), Duration.ofDays(days)))
            .chain()
            .getFirst();
    X509Certificate root = PemFiles.certificates(home.resolve("page-ca.pem")).getFirst();
    own.verify(root.getPublicKey());
    return root;
  }

  @ParameterizedTest
  @CsvSource({"fed.test, 2, fed.test", "192.0.2.7, 7, 192.0.2.7", "[2001:db8::7], 7, 2001:db8::7"})
  void theRootVouchesForItsHostAloneAndHasNoKey(String host, int tag, String name)
      throws Exception {
    X509Certificate root = rootAfterStart(host, 0);
    Extension limit = new JcaX509CertificateHolder(root).getExtension(Extension.nameConstraints);
    assertThat(limit.isCritical()).isTrue();
    var names = new PKIXNameConstraintValidator();
    names.intersectPermittedSubtree(
        NameConstraints.getInstance(limit.getParsedValue()).getPermittedSubtrees());

    names.checkPermitted(new GeneralName(tag, name));
    for (GeneralName other :
        new HostNames(List.of("bank.test", "192.0.2.8", "2001:db8::8"))
            .subjectAlternativeNames()
            .getNames()) {
      assertThatThrownBy(() -> names.checkPermitted(other))
          .isInstanceOf(NameConstraintValidatorException.class);
    }
    assertThat(home.toFile().list())
        .containsExactlyInAnyOrder("page-ca.pem", "page-tls.pem", "page-tls-key.pem");
    assertThat(
            TlsMaterial.belongTogether(
                PemFiles.privateKey(home.resolve("page-tls-key.pem"), "EC"), root.getPublicKey()))
        .isFalse();
  }

  @Test
  void itStaysUntilTheHostChangesOrItsEndIsNear() throws Exception {
    X509Certificate first = rootAfterStart("fed.test", 0);
    assertThat(rootAfterStart("fed.test:7445", 700)).isEqualTo(first);
    X509Certificate renewed = rootAfterStart("fed.test", 800);
    assertThat(renewed).isNotEqualTo(first);
    assertThat(rootAfterStart("new.test", 800)).isNotEqualTo(renewed);
  }
}
