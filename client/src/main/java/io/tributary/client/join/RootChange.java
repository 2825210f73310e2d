package io.tributary.client.join;

import static io.tributary.common.config.UserErrorException.refused;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.certs.SigningRequest;
import io.tributary.client.SiteConfig;
import io.tributary.client.consent.ApprovalFiles;
import io.tributary.client.home.SiteHome;
import io.tributary.client.log.FormerRuns;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.YamlTree;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.wire.Route;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Moves a site to another root, with its file and its home.
 *
 * <p>The new certificate is obtained in a directory of its own, so a failed enrolment leaves the
 * site as it was. Then the old files are copied to {@code former/}, and replaced. The certificate
 * goes first and the root last: in between the site cannot start, and the same command repeats
 * every step.
 */
final class RootChange {
  private static final int NAME_DIGITS = 12;
  private static final Pattern COORDINATOR_BLOCK =
      Pattern.compile("(?m)^coordinator:.*(\\R[ \\t].*)*\\R?");

  /** The request comes first, because a key without one counts as made elsewhere. */
  private static final List<String> KEY_FILES =
      List.of(SigningRequest.FILE, CertificateFiles.SITE_KEY);

  private final Path directory;
  private final Path file;
  private final SiteConfig before;
  private final JoinListener listener;

  RootChange(Path directory, SiteConfig before, JoinListener listener) {
    this.directory = directory;
    this.file = directory.resolve(SiteFile.NAME);
    this.before = before;
    this.listener = listener;
  }

  /** Returns the site's new configuration. The caller holds the home's lock. */
  SiteConfig to(String root, Route route, Consumer<Enrolment> certify) throws IOException {
    if (!before.tls().equals(tlsIn(directory.toAbsolutePath().normalize()))) {
      throw refused(
          "tls in %s names files that others may use too: copy them beside it as site.pem, site-key.pem and ca.pem, and name those. Nothing was changed"
              .formatted(file));
    }
    SpendAccount account =
        before.readAccount(); // a damaged one stops us before the secret is spent
    X509Certificate left = PemFiles.certificates(directory.resolve(CertificateFiles.ROOT)).get(0);
    boolean keepsCa = route.isIngress() && route.httpsCa() == null;
    SiteConfig.Coordinator coordinator =
        SiteFile.coordinator(
            keepsCa ? route.trusting(before.coordinator().route().httpsCa()) : route,
            before.coordinator().proxy());
    Path staged = directory.resolve("joining-" + root.substring(0, NAME_DIGITS));
    // Other sites know this key in policy.trusted-sites. One that the old operator made is
    // replaced.
    if (Files.exists(directory.resolve(SigningRequest.FILE))) {
      copyMissing(KEY_FILES, staged);
    }
    certify.accept(
        new Enrolment(
            staged,
            Kinds.with(Kinds.with(before, "coordinator", coordinator), "tls", tlsIn(staged)),
            listener));
    TlsMaterial issued = tlsIn(staged).load(Clock.systemUTC());

    Path former =
        directory
            .resolve("former")
            .resolve(shortName(left) + "-" + shortName(issued.chain().get(0)));
    copyMissing(KEY_FILES, former);
    copyMissing(List.of(CertificateFiles.SITE, CertificateFiles.ROOT, SiteFile.NAME), former);
    DurableFiles.syncDirectory(directory.resolve("former"));
    DurableFiles.syncDirectory(directory);

    copy(CertificateFiles.SITE, staged, directory);
    for (String name : KEY_FILES) {
      copy(name, staged, directory);
    }
    if (!coordinator.equals(before.coordinator())) {
      DurableFiles.writeOwnerOnly(file, fileWith(coordinator));
    }
    leave(left, root, account);
    copy(CertificateFiles.ROOT, staged, directory);
    ScratchDirectory.deleteTree(staged);

    listener.found(
        "moved",
        "from root %s; its certificate and key are kept in %s".formatted(shortName(left), former));
    listener.found(
        "kept",
        "steward, policy, data sets, privacy account, receipts and refusals; approvals must be given again");
    return SiteConfig.read(file);
  }

  /** Ends what was under way in the old federation. What was spent there stays spent. */
  private void leave(X509Certificate left, String joined, SpendAccount account) throws IOException {
    SiteHome home = SiteHome.at(before.homePath());
    try (Audit audit = before.audit(Clock.systemUTC())) {
      audit.require(
          Audit.user(), "joined-new-root", "from", Certificates.fingerprint(left), "to", joined);
      new ApprovalFiles(before.homePath(), audit).forgetAllButRefusals();
    }
    if (Files.exists(home.log())) { // else it has never run, and has no layout yet
      var unusedUpgraded = SiteHome.open(before.homePath());
    }
    FormerRuns.leave(home, left);
    // An update that waits was made for the old coordinator, and must not be offered to this one.
    if (Files.exists(home.outbox())) {
      ScratchDirectory.deleteTree(home.outbox());
      DurableFiles.syncDirectory(before.homePath());
    }
    account.endedAll();
  }

  /**
   * The site's file with another address, and with its owner's comments where its layout allows.
   */
  private byte[] fileWith(SiteConfig.Coordinator coordinator) throws IOException {
    String block = ConfigReader.toYaml(Map.of("coordinator", coordinator));
    String text = Files.readString(file);
    JsonNode wanted = keys(text).setAll(keys(block));
    String edited = COORDINATOR_BLOCK.matcher(text).replaceFirst(Matcher.quoteReplacement(block));
    return (states(edited, wanted) ? edited : ConfigReader.toYaml(wanted))
        .getBytes(StandardCharsets.UTF_8);
  }

  private boolean states(String yaml, JsonNode wanted) {
    try {
      return keys(yaml).equals(wanted);
    } catch (UserErrorException e) {
      return false;
    }
  }

  private ObjectNode keys(String yaml) {
    return (ObjectNode)
        YamlTree.read(yaml.getBytes(StandardCharsets.UTF_8), file.toString(), SiteConfig.class);
  }

  private SiteConfig.Tls tlsIn(Path place) {
    return Kinds.with(
        SiteConfig.Tls.in(place), "require-post-quantum", before.tls().requirePostQuantum());
  }

  private void copyMissing(List<String> names, Path target) throws IOException {
    DurableFiles.createOwnerOnlyDirectories(target);
    for (String name : names) {
      if (Files.exists(directory.resolve(name)) && Files.notExists(target.resolve(name))) {
        copy(name, directory, target);
      }
    }
  }

  private static void copy(String name, Path from, Path to) throws IOException {
    DurableFiles.writeOwnerOnly(to.resolve(name), Files.readAllBytes(from.resolve(name)));
  }

  private static String shortName(X509Certificate certificate) {
    return Certificates.fingerprint(certificate).substring(0, NAME_DIGITS);
  }
}
