package io.tributary.coordinator.backup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.HttpsConfig;
import io.tributary.common.config.SignOnConfig;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.coordinator.CoordinatorConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Copies a coordinator's certificates, register and keys, and makes a configuration that names the
 * copies.
 */
final class SettingsCopy {
  /** By name, because the directory may hold anything else. Revocations are read last. */
  private static final List<String> AUTHORITY =
      List.of(
          CertificateFiles.ROOT_KEY,
          CertificateFiles.ISSUER,
          CertificateFiles.ISSUER_KEY,
          CertificateFiles.SITES_DIRECTORY,
          "inherited",
          "issued",
          "revoked",
          CertificateFiles.CRL);

  private final CoordinatorConfig config;
  private final Path backup;
  private final BackupFiles files;

  SettingsCopy(CoordinatorConfig config, Path backup, BackupFiles files) {
    this.config = config;
    this.backup = backup;
    this.files = files;
  }

  /**
   * Returns the text of the backup's configuration: the stated keys, with paths inside the backup.
   */
  String write(ObjectNode stated) throws IOException {
    copyAuthority();
    stated.put("home", CoordinatorBackup.HOME);
    stated.withObjectProperty("tls").retain("require-post-quantum").put("directory", "pki");
    if (config.spool().encrypt()) {
      stated
          .withObjectProperty("spool")
          .put("wrapping-key", copy(config.spool().wrappingKey(), "keys/spool.key"));
    }
    HttpsConfig page = config.admin().https();
    if (page != null && page.certificate() != null) {
      stated
          .withObjectProperty("admin")
          .withObjectProperty("https")
          .put("certificate", copy(page.certificate(), "keys/page.pem"))
          .put("key", copy(page.key(), "keys/page-key.pem"));
    }
    SignOnConfig signOn = config.admin().signOn();
    if (signOn != null) {
      ObjectNode keys = stated.withObjectProperty("admin").withObjectProperty("sign-on");
      if (signOn.ca() != null) {
        keys.put("ca", copy(signOn.ca(), "keys/sign-on-ca.pem"));
      }
      if (signOn.secretFile() != null) {
        // The secret stays where it is: the provider can issue another.
        keys.put("secret-file", signOn.secretFile());
      }
    }
    return ConfigReader.toYaml(stated);
  }

  private String copy(String file, String name) throws IOException {
    files.copy(Path.of(file), backup.resolve(name));
    return name;
  }

  private void copyAuthority() throws IOException {
    CoordinatorConfig.TlsFiles tls = config.tls();
    copyIdentity(tls.ca(), CertificateFiles.ROOT);
    copyIdentity(tls.certificate(), CertificateFiles.COORDINATOR);
    copyIdentity(tls.key(), CertificateFiles.COORDINATOR_KEY);
    copyIdentity(tls.receiptsCertificate(), CertificateFiles.RECEIPTS);
    copyIdentity(tls.receiptsKey(), CertificateFiles.RECEIPTS_KEY);
    Path pki = backup.resolve("pki");
    for (String name : AUTHORITY) {
      files.copyTree(
          tls.authority().resolve(name),
          pki.resolve(name),
          file ->
              !file.endsWith(CertificateFiles.SITE_KEY)
                  && !file.endsWith(CertificateFiles.PERSON_KEY));
    }
    // An invitation that is used after the backup must not work again after a restore.
    files.copyTree(
        tls.authority().resolve("invitations"), pki.resolve("invitations"), open -> false);
    files.copyAudit(tls.authority(), pki);
  }

  private void copyIdentity(@Nullable String stated, String name) throws IOException {
    files.copy(
        stated == null ? config.tls().authority().resolve(name) : Path.of(stated),
        backup.resolve("pki").resolve(name));
  }
}
