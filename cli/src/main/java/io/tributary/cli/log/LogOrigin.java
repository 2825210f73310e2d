package io.tributary.cli.log;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.receipts.CertifiedVerifier;
import io.tributary.common.receipts.StatementVerifier;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.HomeLedger;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The options that say which log is meant and which signatures are valid. */
public final class LogOrigin {
  @ArgGroup(multiplicity = "1")
  private Place place;

  @Parameters(
      arity = "0..1",
      paramLabel = "NAME",
      description =
          "The job's name or run id. Needed if there are several jobs; without it, `log verify` checks them all.")
  private String name;

  @Option(
      names = "--ca",
      paramLabel = "ca.pem",
      description = "The federation's root certificate. Default: the one in --config.")
  private Path ca;

  /** One of three. */
  static final class Place {
    @Option(names = "--config", description = "The coordinator's YAML file.")
    private Path config;

    @Option(
        names = "--home",
        description = "A coordinator's state directory, or a copy of one. Needs --ca.")
    private Path home;

    @Option(
        names = "--file",
        paramLabel = "X.tlog",
        description = "Only for verify and show: a site's log, or an exported one. Needs --ca.")
    private Path file;
  }

  /** Returns the file, or null when a ledger is meant. */
  public Path file() {
    if (place.file != null && name != null) {
      throw new UserErrorException(
          Kind.USAGE,
          "a job's name ("
              + name
              + ") goes with --config or --home: a log file holds one run only");
    }
    return place.file;
  }

  /** Returns the coordinator's home. */
  public Path home() {
    return place.home != null ? place.home : Path.of(config().home());
  }

  /** Reads the coordinator's ledger, which stays as it is. */
  public <T> T withLedger(Function<Ledger, T> work) {
    return HomeLedger.read(home(), work);
  }

  /** Only with {@code --config}. */
  private CoordinatorConfig config() {
    return CoordinatorConfig.read(place.config);
  }

  /** Returns the key file of enciphered updates that the configuration states, if it does. */
  public Optional<Path> wrappingKey() {
    return place.config == null
        ? Optional.empty()
        : Optional.ofNullable(config().spool().wrappingKey()).map(Path::of);
  }

  /** Returns the verifier of what the root certified. */
  public StatementVerifier verifier() {
    return new CertifiedVerifier(TlsMaterial.loadRoot(root()));
  }

  private Path root() {
    if (ca != null) {
      return ca;
    }
    if (place.config == null) {
      throw new UserErrorException(
          Kind.USAGE,
          "--ca is missing: name the federation's ca.pem, from a place that the log did not come"
              + " from");
    }
    CoordinatorConfig.TlsFiles tls = config().tls();
    return tls.directory() == null
        ? Path.of(tls.ca())
        : Path.of(tls.directory()).resolve(CertificateFiles.ROOT);
  }

  /** Returns the stated runs: one when a job is named, or else all. */
  public List<JobRow> runs(Ledger ledger) {
    List<JobRow> all = ledger.jobs();
    List<JobRow> meant =
        all.stream()
            .filter(row -> name == null || row.name().equals(name) || row.runId().equals(name))
            .toList();
    if (all.isEmpty()) {
      throw new UserErrorException(
          Kind.FAILED, "ledger " + CoordinatorHome.ledger(home()) + " holds no run");
    }
    if (meant.isEmpty()) {
      throw new UserErrorException(
          Kind.USAGE, "there is no job " + name + ": the ledger holds " + names(all));
    }
    return meant;
  }

  /** Returns the stated run, or the only one. */
  public JobRow onlyRun(Ledger ledger) {
    List<JobRow> runs = runs(ledger);
    if (runs.size() > 1) {
      throw new UserErrorException(
          Kind.USAGE, "which job? The ledger holds " + names(runs) + ": name one");
    }
    return runs.get(0);
  }

  private static String names(List<JobRow> runs) {
    return runs.stream().map(JobRow::name).collect(Collectors.joining(", "));
  }
}
