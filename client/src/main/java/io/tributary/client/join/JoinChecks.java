package io.tributary.client.join;

import static io.tributary.common.config.UserErrorException.failed;
import static io.tributary.common.config.UserErrorException.refused;
import static java.util.Objects.requireNonNull;

import io.tributary.certs.SigningRequest;
import io.tributary.client.SiteConfig;
import io.tributary.client.config.TrainerRules;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.images.ImageColumns;
import io.tributary.client.data.texts.DataReader;
import io.tributary.client.data.texts.TextColumns;
import io.tributary.client.explain.DataReport;
import io.tributary.client.explain.TableReport;
import io.tributary.common.config.OneLine;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.training.TrainingEngine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/** What is checked before an invitation's secret is spent. */
final class JoinChecks {

  private static final long LEAST_FREE_BYTES = 64L << 20;

  /** A home holds the model of a round, that of the next, and an update. */
  private static final int MODELS_ON_DISK = 3;

  private final Path directory;
  private final JoinListener listener;

  JoinChecks(Path directory, JoinListener listener) {
    this.directory = directory;
    this.listener = listener;
  }

  /**
   * Refuses the directory of another site, and a move to another root that was not asked for.
   *
   * @return whether the site moves
   */
  boolean requireOwn(SiteName site, String root, boolean newRoot) {
    Path file = directory.resolve(SiteFile.NAME);
    SiteConfig.Tls tls =
        Files.exists(file) ? SiteConfig.read(file).tls() : SiteConfig.Tls.in(directory);
    Path ca = Path.of(tls.ca());
    Path request = directory.resolve(SigningRequest.FILE);
    String held =
        Files.exists(ca) ? Certificates.fingerprint(PemFiles.certificates(ca).get(0)) : root;
    boolean moves = !held.equals(root);
    if (Files.exists(request)
        ? !SigningRequest.read(request).site().equals(site)
        : moves
            && Files.exists(Path.of(tls.certificate()))
            && !PeerIdentity.Site.of(PemFiles.certificates(Path.of(tls.certificate())).get(0))
                .name()
                .equals(site)) {
      throw refused(
          "%s belongs to another site than %s: ask for an invitation in its name, or choose another --dir for a new site without its policy and privacy account. Nothing was changed"
              .formatted(directory, site));
    }
    if ((moves || newRoot) && !(Files.exists(file) && Files.exists(ca))) {
      throw refused(
          "%s has no site that could move to a new root with its policy and privacy account: name the directory with its client.yaml and its old ca.pem by --dir. For a new site, choose an empty --dir, without --new-root. Nothing was changed"
              .formatted(directory));
    }
    if (moves && !newRoot) {
      throw refused(
          "%s belongs to another federation. To move it with its steward, policy and privacy account, confirm the new root with the operator by telephone, stop the site, and add --new-root. Another --dir would start without them. The new root is %s. Nothing was changed"
              .formatted(directory, root));
    }
    return moves;
  }

  void checkData(SiteConfig config) throws IOException {
    checkDataset(config);
    for (String name : config.datasets().keySet()) {
      checkDataset(config.forDataset(name));
    }
  }

  private void checkDataset(SiteConfig config) throws IOException {
    for (TrainerRules trainer : config.trainers()) {
      if (!Files.isRegularFile(Path.of(trainer.program()))) {
        throw failed(
            "trainers.program "
                + trainer.program()
                + " is missing: name the file that the sites agree on");
      }
      listener.found("trainer", trainer.program());
    }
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
    listener.reads(path);
    if (DataReader.holdsTable(config.data())) {
      TableReport table = TableReport.of(config, null);
      tellRefusals(table.problems());
      if (table.images() != null) {
        listener.found("data", table.rows() + " images in " + path);
        return;
      }
      listener.found(
          "data",
          "%d rows in %s; columns: %s"
              .formatted(
                  table.rows(),
                  path,
                  OneLine.of(
                      table.columns().stream()
                          .map(TableReport.Column::name)
                          .collect(Collectors.joining(", ")))));
      ImageColumns.of(config.data())
          .ifPresent(found ->
              listener.found(
                  "columns",
                  "taken as a table: for a job on its images, join with --image %s, or set data.image, data.label and data.person in client.yaml"
                      .formatted(OneLine.of(found.image()))));
      if (table.columns().stream().anyMatch(column -> column.name().equals(TextColumns.TEXT))) {
        listener.found(
            "columns",
            "taken as a table: for a job on texts, set data.text and data.label in client.yaml");
      }
      return;
    }
    TrainingEngine.missingLibrary()
        .ifPresent(why -> {
          throw failed(why);
        });
    DataReport texts = DataReport.of(config, null);
    if (texts.worst() == DataProblem.Severity.UNREADABLE) {
      listener.unreadable(texts);
      throw failed("the data cannot be used as it is: mend it, and run the same command again");
    }
    tellRefusals(texts.problems());
    listener.found(
        "data",
        texts.conversations() != null
            ? texts.texts() + " conversations in " + path
            : "%d texts of %d bytes in %s".formatted(texts.texts(), texts.bytes(), path));
  }

  /** They are mended in the site's file, which only joining writes. */
  private void tellRefusals(List<DataProblem> problems) {
    problems.stream()
        .filter(problem -> problem.severity() == DataProblem.Severity.REFUSED)
        .forEach(problem -> listener.found("to mend", problem.toString()));
  }

  void checkDisk(SiteConfig config) throws IOException {
    long free = Files.getFileStore(existing(config.homePath())).getUsableSpace();
    if (free < LEAST_FREE_BYTES) {
      throw failed(
          "%s has %d MiB free but needs %d at least: make room, or choose another --dir"
              .formatted(directory, free >> 20, LEAST_FREE_BYTES >> 20));
    }
    listener.found(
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

  /** The path, or the nearest directory above it that is there. */
  private static Path existing(Path path) {
    return Files.exists(path) ? path : existing(requireNonNull(path.toAbsolutePath().getParent()));
  }
}
