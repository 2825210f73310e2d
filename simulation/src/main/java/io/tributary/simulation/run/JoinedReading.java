package io.tributary.simulation.run;

import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.conversations.ConversationFiles;
import io.tributary.client.data.files.SourceKeys;
import io.tributary.client.data.images.ImageColumns;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableColumns;
import io.tributary.client.data.tables.TableReading;
import io.tributary.client.data.texts.DataReader;
import io.tributary.client.data.texts.TextColumns;
import io.tributary.client.data.texts.TextCorpus;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TableConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the files that a site would read otherwise after {@code client join}. A simulation knows
 * the job when it chooses a file's columns, and a site that joins does not.
 */
@NullMarked
final class JoinedReading {
  private JoinedReading() {}

  /** Checks a site's file or folder of texts, with the keys that the user stated. */
  static Optional<DataProblem> ofTexts(JobSpec job, DataSource stated) {
    DataSource joined = joined(stated);
    if (joined.format() == DataFormat.CONLL
        || ConversationFiles.detect(joined).isPresent()
        || !new TextCorpus(joined).hasColumns()) {
      return Optional.empty();
    }
    boolean labelled = !job.model().textConfig().head().languageModel();
    if (joined.format() == null && Files.isDirectory(Path.of(joined.path()))) {
      return warning(stated, "texts in columns", "set data.format and its columns in client.yaml");
    }
    return joined.text() == null || (labelled && joined.label() == null)
        ? warning(
            stated,
            labelled ? "labelled texts" : "texts",
            "join with --text COLUMN" + (labelled ? " --label COLUMN" : ""))
        : Optional.empty();
  }

  /** Checks a site's images, which the simulation reads as {@code simulated} says. */
  static Optional<DataProblem> ofImages(DataSource stated, DataSource simulated) {
    DataSource joined = joined(stated);
    if (simulated.image() == null
        || (joined.image() != null && simulated.label().equalsIgnoreCase(joined.label()))) {
      return Optional.empty();
    }
    return warning(
        simulated,
        "a list of images with these labels",
        "join with --image %s --label %s".formatted(simulated.image(), simulated.label()));
  }

  /** Checks a site's file, which the simulation reads as a table. */
  static Optional<DataProblem> ofTable(JobSpec job, DataSource simulated) {
    DataSource joined = joined(Kinds.with(simulated, "format", null));
    if (!SourceKeys.formatOf(joined, Path.of(joined.path())).hasRows()
        || !DataReader.holdsTable(joined)
        || joined.image() != null) {
      return warning(
          simulated,
          "a table",
          "set data.format: %s in client.yaml, without data.text and data.image"
              .formatted(simulated.format()));
    }
    if (simulated.format() != DataFormat.JSON_LINES || job.protectsRecords()) {
      return Optional.empty();
    }
    // Among the files of all sites, a key that one of them never has is only a missing value.
    Table own = Table.read(simulated, DataLimits.standard(), job.method().isAnalysis());
    List<String> absent =
        job.modelConfig() instanceof TableConfig model
            ? new TableReading(own, IntStream.empty(), model).missingColumns()
            : new TableColumns(own, null, job.analysis()).check().missingColumns();
    return absent.isEmpty()
        ? Optional.empty()
        : warning(
            simulated,
            "a table with missing values in " + String.join(", ", absent),
            "have every column of the job, if only with null");
  }

  /** Returns the source with the columns that a join detects. */
  private static DataSource joined(DataSource stated) {
    try {
      return ImageColumns.of(stated)
          .filter(ImageColumns::isPlainlyImages)
          .or(() -> ImageColumns.besideFolders(stated))
          .map(found -> found.completed(List.of(), null))
          .or(() -> TextColumns.detect(stated))
          .orElse(stated);
    } catch (UserErrorException undecided) {
      return stated;
    }
  }

  private static Optional<DataProblem> warning(DataSource source, String as, String remedy) {
    return Optional.of(
        new DataProblem(
            DataProblem.Severity.WARNING,
            source.path(),
            null,
            "a real site would not read this as %s, as the simulation does: it must %s"
                .formatted(as, remedy)));
  }
}
