package io.tributary.common.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** OpenSSL writes the files. */
class TrustedRootsTest {
  private static final String ROOTS =
      """
      root() {
        openssl ecparam -name prime256v1 -genkey -param_enc $2 -out $1.key
        openssl req -x509 -key $1.key -subj /CN=test-$1 -out $1
      }
      root a named_curve; root b named_curve; root odd explicit
      """;

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '"',
      value = {
        "for f in a b; do printf '\\357\\273\\277'; cat $f; done, ab",
        "cat a a.key b b.key, ab",
        "cat a odd b, ab",
        "head -3 a; cat b, b",
        "sed 's/^/# /' a; cat b, b",
        "openssl x509 -in a -outform der, a",
        "openssl crl2pkcs7 -nocrl -certfile a -certfile b, ab",
        "openssl x509 -in a -trustout; cat b, ab",
        "openssl x509 -in a -addtrust serverAuth -addreject emailProtection -setalias ours, a",
        "openssl x509 -in a -addtrust emailProtection; cat b, b",
        "openssl x509 -in a -addreject serverAuth; cat b, b",
        "openssl x509 -in a -addreject anyExtendedKeyUsage; cat b, b"
      })
  void aBundleGivesEachReadableRootThatMayVouchForServers(String command, String names)
      throws Exception {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/openssl")), "OpenSSL is not installed");
    Path file = directory.resolve("bundle");
    assertThat(
            new ProcessBuilder("sh", "-ec", ROOTS + command)
                .directory(directory.toFile())
                .redirectOutput(file.toFile())
                .start()
                .waitFor())
        .isZero();

    assertThat(TrustedRoots.ofSystem(Map.of("SSL_CERT_FILE", file.toString())))
        .map(root -> root.getSubjectX500Principal().getName())
        .filteredOn(name -> name.startsWith("CN=test-"))
        .containsExactlyInAnyOrderElementsOf(
            names.chars().mapToObj(name -> "CN=test-" + (char) name).toList());
  }

  @Test
  void aFileWithoutRootsIsRefusedOnlyIfNoOthersAreTrusted() throws IOException {
    Path file = Files.writeString(directory.resolve("bundle"), "nothing");
    assertThat(TrustedRoots.ofSystem(Map.of("SSL_CERT_FILE", file.toString())))
        .hasSameElementsAs(TrustedRoots.ofSystem(Map.of()));
    assertThatThrownBy(() -> TrustedRoots.ofFile(file))
        .hasMessageContaining("no readable certificate");
  }
}
