package io.tributary.client.join;

import static io.tributary.common.config.UserErrorException.failed;
import static io.tributary.common.config.UserErrorException.refused;
import static java.util.Objects.requireNonNull;

import io.tributary.certs.SigningRequest;
import io.tributary.client.DataReport;
import io.tributary.client.SiteConfig;
import io.tributary.client.TableReport;
import io.tributary.client.TrainerRules;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.TextColumns;
import io.tributary.common.config.OneLine;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.training.TrainingEngine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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

  void requireOwn(SiteName site, String root) {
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

  void checkData(SiteConfig config) throws IOException {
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
    if (config.data().holdsTable()) {
      TableReport table = TableReport.of(config, null);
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
      if (table.columns().stream().anyMatch(column -> column.name().equals(TextColumns.TEXT))) {
        listener.found(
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
      listener.unreadable(texts);
      throw failed("the data cannot be used as it is: mend it, and run the same command again");
    }
    listener.found(
        "data",
        texts.conversations() != null
            ? texts.texts() + " conversations in " + path
            : "%d texts of %d bytes in %s".formatted(texts.texts(), texts.bytes(), path));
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
