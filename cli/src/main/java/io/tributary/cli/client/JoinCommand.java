package io.tributary.cli.client;

import static io.tributary.common.config.UserErrorException.failed;
import static io.tributary.common.config.UserErrorException.refused;
import static io.tributary.common.config.UserErrorException.usage;

import io.tributary.certs.Invitation;
import io.tributary.certs.SigningRequest;
import io.tributary.cli.Usage;
import io.tributary.cli.Verb;
import io.tributary.cli.job.NextSteps;
import io.tributary.cli.options.LayoutOptions;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.DataReport;
import io.tributary.client.SiteConfig;
import io.tributary.client.SiteTraining;
import io.tributary.client.TableReport;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.TextColumns;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.HomeLock;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsContexts;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.tls.TlsProvider;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.Route;
import io.tributary.training.TrainingEngine;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code tributary client join}: from an invitation to a site at work. Whatever stops it, the same
 * command goes on.
 */
@Command(
    name = "join",
    description = {
      "Join a federation with the line of `certs invite`, or the file of `certs sign`.",
      "Checks data and disk, makes this site's key, gets its certificate, writes client.yaml,"
          + " checks link and clock, and starts. The key never leaves. The same command may be run"
          + " again."
    },
    footer = {
      "",
      "Example:",
      "  tributary client join tributary://north@fed.example.org:7443/... --data a.csv"
    })
public final class JoinCommand extends Verb {
  /** Begins the file of {@code certs sign}, before the address. */
  public static final String COORDINATOR = "coordinator: ";

  private static final long LEAST_FREE_BYTES = 64L << 20;

  /** A home holds the model of a round, that of the next, and an update. */
  private static final int MODELS_ON_DISK = 3;

  @Parameters(
      paramLabel = "LINE|FILE",
      description = "The invitation, a file that holds it, or the file of `certs sign`.")
  private String given;

  @Option(
      names = "--data",
      paramLabel = "DIR|FILE",
      description = "This site's table, pictures or texts.")
  private Path data;

  @Option(names = "--dir", description = "Where key, client.yaml and state go. Default: site-NAME.")
  private Path directory;

  @Option(
      names = "--proxy",
      description = "http://[USER:PASSWORD@]HOST:PORT, or none. Default: HTTPS_PROXY.")
  private String proxy;

  @Option(
      names = "--text",
      paramLabel = "COLUMN",
      description =
          "For texts in a CSV or JSON Lines file: their column. Default: text, if the file"
              + " has at most a label and an id beside it.")
  private List<String> text;

  @Option(
      names = "--label",
      paramLabel = "COLUMN",
      description = "The column of the texts' labels.")
  private String label;

  @Mixin private LayoutOptions layout = new LayoutOptions();

  @Option(
      names = "--require-post-quantum",
      description = "Allow only the post-quantum key exchange X25519MLKEM768.")
  private boolean postQuantum;

  @Option(
      names = "--threads",
      paramLabel = "N",
      description =
          "Threads for training; the site keeps the number. Default: TRIBUTARY_THREADS, or all cores.")
  private Integer threads;

  @ArgGroup private Then then = new Then();

  /** At most one. */
  static final class Then {
    @Option(
        names = "--no-start",
        description = "Do not start the client, so that you can read and change client.yaml first.")
    private boolean noStart;

    @Option(
        names = "--service",
        description = "Install a systemd unit for this user, and start that.")
    private boolean service;

    @Option(names = "--until-done", description = "End with the first job.")
    private boolean untilDone;
  }

  @Override
  public Integer call() {
    if (given.startsWith(Invitation.SCHEME)) {
      return join(Invitation.parse(given));
    }
    String content =
        new File(given).isFile()
            ? new String(PemFiles.read(Path.of(given)), StandardCharsets.ISO_8859_1)
            : given;
    if (!content.startsWith(COORDINATOR)) {
      if (!content.contains(Invitation.SCHEME)) {
        throw usage(
            "this is neither a line that begins with "
                + Invitation.SCHEME
                + ", nor a file with one, nor a file of `certs sign`");
      }
      return join(Invitation.parse(content));
    }
    List<X509Certificate> all = PemFiles.certificates(Path.of(given));
    if (all.size() < 3) {
      throw failed(given + " is cut: it must hold the certificates of site, issuer and root");
    }
    X509Certificate root = all.get(all.size() - 1);
    SiteName site = PeerIdentity.Site.of(all.get(0)).name();
    String address = content.lines().findFirst().orElseThrow().substring(COORDINATOR.length());
    return join(
        site,
        address,
        Certificates.fingerprint(root),
        config -> {
          if (!Files.exists(Path.of(config.tls().key()))) {
            throw failed(
                directory + " holds no key: name the directory of `certs request` by --dir");
          }
          if (held(config)
              .filter(own -> Certificates.end(own).isAfter(Certificates.end(all.get(0))))
              .isEmpty()) {
            keep(site, root, all.subList(0, all.size() - 1));
          }
        });
  }

  private int join(Invitation invitation) {
    return join(
        invitation.site(),
        invitation.address(),
        invitation.root(),
        config -> {
          Optional<Link> link =
              held(config).map(own -> Link.of(config.coordinator().route(), config.tls()));
          if (link.isEmpty() || link.get().isRevoked()) {
            enrol(invitation, config);
          } else if (link.get().failure() != null) {
            unconfirmed(link.get());
          }
        });
  }

  /**
   * Only the coordinator knows whether the key is revoked. A client that starts now waits for that
   * answer, and ends with it. So a container that joins at every start needs no coordinator then.
   */
  private void unconfirmed(Link link) {
    String unknown = "the invitation was not used, and this site's old key may be revoked";
    if (then.service || then.noStart) {
      throw failed(
          "%s (%s): run the same command again when the coordinator answers"
              .formatted(unknown, link.failure().getMessage()),
          link.failure());
    }
    say("WARNING", unknown + ". If the client ends for that reason, run the same command again");
  }

  private int join(SiteName site, String address, String root, Consumer<SiteConfig> certify) {
    directory = directory == null ? directoryOf(site) : directory;
    Path file = directory.resolve("client.yaml");
    try {
      requireOwn(site, root);
      boolean first = !Files.exists(file);
      SiteConfig config =
          first
              ? configuration(Route.to(address).through(proxy, System.getenv()))
              : unchanged(file);
      checkData(config); // before the secret is spent
      checkDisk(config);
      HomeLock lock = HomeLock.acquire(config.homePath());
      try (lock) {
        certify.accept(config);
        Link link = Link.of(config.coordinator().route(), config.tls());
        if (!first && link.tls() == null) {
          say("link", "not now: " + link.failure().getMessage());
        } else {
          say(
              "link",
              "%s, %s, %s"
                  .formatted(
                      config.coordinator().route(),
                      link.answered().tls().protocol(),
                      link.tls().group()));
          say("clock", link.clock());
        }
        if (first) {
          write(file, config);
        }
      }
      X509Certificate own = config.tls().load(Clock.systemUTC()).chain().get(0);
      say("root", root);
      say("key", Certificates.fingerprint(own.getPublicKey()));
      say(
          "certificate",
          "of site %s, until %s; the client renews it".formatted(site, Certificates.end(own)));
      explain(config, file);
      if (then.service) {
        SystemdUnit.install(site, file, out());
      }
    } catch (IOException e) {
      throw failed(
          "a file cannot be written (%s): mend that, and run the same command again"
              .formatted(OneLine.of(e)),
          e);
    }
    return then.service || then.noStart
        ? 0
        : ClientCommand.Start.serve(List.of(file), then.untilDone, out());
  }

  public static Path directoryOf(SiteName site) {
    return Path.of("site-" + site);
  }

  private void requireOwn(SiteName site, String root) {
    Path ca = directory.resolve(CertificateFiles.ROOT);
    Path request = directory.resolve(SigningRequest.FILE);
    if ((Files.exists(ca) && !Certificates.fingerprint(TlsMaterial.loadRoot(ca)).equals(root))
        || (Files.exists(request) && !SigningRequest.read(request).site().equals(site))) {
      throw refused(
          directory
              + " belongs to another site or federation: choose another --dir. Nothing was"
              + " changed");
    }
  }

  private SiteConfig configuration(Route route) {
    if (data == null) {
      throw usage("--data is missing: name this site's table, or a directory of its texts");
    }
    return Usage.checked(
        () ->
            new SiteConfig(
                new SiteConfig.Coordinator(
                    route.host(), route.port(), proxy == null ? route.proxy() : proxy),
                Kinds.with(SiteConfig.Tls.in(directory), "require-post-quantum", postQuantum),
                directory.resolve("home").toString(),
                withTextColumns(source()),
                null,
                null,
                new SiteTraining(null, threads),
                null,
                null));
  }

  private DataSource source() {
    Map<String, Object> keys = layout.stated();
    keys.put("path", absolute(data));
    keys.put("text", text);
    keys.put("label", label);
    return Kinds.create(DataSource.class, keys);
  }

  private DataSource withTextColumns(DataSource stated) {
    Optional<DataSource> texts = TextColumns.detect(stated);
    texts.ifPresent(
        found ->
            say(
                "columns",
                found.text() == null
                    ? "taken as words with tags: client.yaml gets data.format: conll"
                    : "taken as texts: client.yaml gets data.text: %s and %s"
                        .formatted(
                            String.join(", ", found.text()),
                            found.label() == null
                                ? "no data.label"
                                : "data.label: " + found.label())));
    return texts.orElse(stated);
  }

  /** The file of an earlier join stays as its owner has left it. */
  private SiteConfig unchanged(Path file) {
    SiteConfig config = SiteConfig.read(file);
    DataSource kept = config.data() == null ? DataSource.of("none") : config.data();
    requireSame(file, "data.path", data == null ? null : absolute(data), kept.path());
    requireSame(file, "data.text", text, kept.text());
    requireSame(file, "data.label", label, kept.label());
    layout
        .stated()
        .forEach(
            (key, value) ->
                requireSame(file, "data." + key, value, Kinds.parameters(kept).get(key)));
    requireSame(file, "training.threads", threads, config.training().threads());
    requireSame(file, "coordinator.proxy", proxy, config.coordinator().proxy());
    requireSame(
        file,
        "tls.require-post-quantum",
        postQuantum ? true : null,
        config.tls().requirePostQuantum());
    return config;
  }

  private static void requireSame(Path file, String key, Object stated, Object kept) {
    if (stated != null && !stated.equals(kept)) {
      throw refused(
          "%s in %s is %s, but the command says %s: change the file, or leave the option out. Nothing was changed"
              .formatted(
                  key,
                  file,
                  Route.withoutPassword(Objects.toString(kept, "absent")),
                  Route.withoutPassword(stated.toString())));
    }
  }

  private void checkData(SiteConfig config) throws IOException {
    if (config.data() == null) {
      return;
    }
    Path path = Path.of(config.data().path());
    if (!Files.exists(path)) {
      throw failed(path + " is missing: name this site's table, or a directory of its texts");
    }
    if (existing(directory).toRealPath().startsWith(path.toRealPath())) {
      throw refused(
          "%s lies within the data, %s: the key would be trained on. Choose another --dir"
              .formatted(directory, path));
    }
    LiveLine.show("reads " + path.getFileName());
    if (config.data().holdsTable()) {
      TableReport table = TableReport.of(config, null);
      say(
          "data",
          "%d rows in %s; columns: %s"
              .formatted(
                  table.rows(),
                  path,
                  OneLine.of(
                      table.columns().stream()
                          .map(TableReport.Column::name)
                          .collect(Collectors.joining(", ")))));
      if (table.columns().stream().anyMatch(column -> column.name().equals(TextColumns.TEXT))) {
        say(
            "columns",
            "taken as a table: for a job on texts, state data.text and data.label in client.yaml");
      }
      return;
    }
    TrainingEngine.missingLibrary()
        .ifPresent(
            why -> {
              throw failed(why);
            });
    DataReport texts = DataReport.of(config, null);
    if (texts.worst() == DataProblem.Severity.UNREADABLE) {
      out().println(texts.text());
      throw failed("the data cannot be used as it is: mend it, and run the same command again");
    }
    say("data", "%d texts of %d bytes in %s".formatted(texts.texts(), texts.bytes(), path));
  }

  private void checkDisk(SiteConfig config) throws IOException {
    long free = Files.getFileStore(existing(config.homePath())).getUsableSpace();
    if (free < LEAST_FREE_BYTES) {
      throw failed(
          "%s has %d MiB free but needs %d at least: make room, or choose another --dir"
              .formatted(directory, free >> 20, LEAST_FREE_BYTES >> 20));
    }
    say(
        "disk",
        "%d MiB free%s"
            .formatted(
                free >> 20,
                free / MODELS_ON_DISK < config.policy().maxModelBytes()
                    ? ": enough for models of up to "
                        + ((free / MODELS_ON_DISK) >> 20)
                        + " MiB only"
                    : ""));
  }

  /** The certificate of an earlier join, if it is whole and in date. */
  private static Optional<X509Certificate> held(SiteConfig config) {
    try {
      return Optional.of(config.tls().load(Clock.systemUTC()).chain().get(0));
    } catch (UserErrorException e) {
      return Optional.empty();
    }
  }

  private void enrol(Invitation invitation, SiteConfig config) {
    if (Instant.now().isAfter(invitation.expiry())) {
      throw refused(
          "the invitation expired at %s, and it is %s here: check the clock, or ask for a new one"
              .formatted(invitation.expiry(), Instant.now().truncatedTo(ChronoUnit.SECONDS)));
    }
    Function<SigningRequest, Link> ask =
        request ->
            Link.ask(
                config.coordinator().route(),
                TlsContexts.forGuest(
                    invitation.root()::equals,
                    TlsProvider.preferred(),
                    config.tls().requirePostQuantum()),
                ClientMessages.enrolment(request.der(), invitation.secretBytes()));
    Link link = ask.apply(SigningRequest.in(directory, invitation.site()));
    if (link.isRevoked()) {
      link = ask.apply(SigningRequest.withNewKey(directory, invitation.site()));
    }
    if (link.tls() != null && link.failure() != null && link.failure().refusal().isEmpty()) {
      throw refused(
          "the coordinator closed the connection, as it does when no invitation is open. If a"
              + " second try ends so too, this one is used, withdrawn or expired: ask the operator",
          link.failure());
    }
    keep(
        invitation.site(),
        link.answered().tls().root(),
        Certificates.chain(link.answer().getChainList()));
  }

  private void keep(SiteName site, X509Certificate root, List<X509Certificate> chain) {
    TlsMaterial checked =
        TlsMaterial.issued(
            site,
            root,
            chain,
            PemFiles.privateKey(directory.resolve(CertificateFiles.SITE_KEY), "EC"),
            Clock.systemUTC());
    try {
      DurableFiles.write(
          directory.resolve(CertificateFiles.ROOT), PemFiles.pem(List.of(checked.root())));
      DurableFiles.write(directory.resolve(CertificateFiles.SITE), PemFiles.pem(checked.chain()));
    } catch (IOException e) {
      throw failed(
          "the certificate cannot be written (%s): mend that, and run the same command again"
              .formatted(OneLine.of(e)),
          e);
    }
  }

  /**
   * For its owner alone, because of the proxy's password; with relative paths, so that the
   * directory can move.
   */
  private void write(Path file, SiteConfig config) throws IOException {
    Map<String, Object> keys = new LinkedHashMap<>();
    keys.put("coordinator", config.coordinator());
    keys.put(
        "tls",
        new SiteConfig.Tls(
            CertificateFiles.SITE, CertificateFiles.SITE_KEY, CertificateFiles.ROOT, postQuantum));
    keys.put("home", "home");
    keys.put("data", config.data());
    keys.put("policy", config.policy());
    if (threads != null) {
      keys.put("training", config.training());
    }
    DurableFiles.writeOwnerOnly(file, ConfigReader.toYaml(keys).getBytes(StandardCharsets.UTF_8));
  }

  private void explain(SiteConfig config, Path file) {
    List<String> columns = config.policy().columns();
    out()
        .printf(
            """

            A job may take from here:
              how training on %s changes a model of up to %d MiB
              the number of examples; counts and sums of how well a model does on them
              which of the job's columns are missing here, or have other values or units
            Never leaves: the rows and texts, the names of files, this site's key.
            An update can still betray something of its data, unless the job is private (docs/reference/privacy.md).
            To take private jobs only, or fewer columns, state privacy or policy in %s.
            For one job, exactly:  %s client explain --config %3$s --job JOB.yaml
            To start this site:    %4$s client start --config %3$s

            """,
            columns == null ? "any part of this data" : "the columns " + columns,
            config.policy().maxModelBytes() >> 20,
            NextSteps.word(file.toString()),
            NextSteps.command());
  }

  private void say(String what, String found) {
    out().printf("%-12s %s%n", what, found);
  }

  private static String absolute(Path path) {
    return path.toAbsolutePath().normalize().toString();
  }

  /** The path, or the nearest directory above it that is there. */
  private static Path existing(Path path) {
    return Files.exists(path) ? path : existing(path.toAbsolutePath().getParent());
  }
}
