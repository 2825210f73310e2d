package io.tributary.client.data.site;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Records;
import io.tributary.client.data.files.DamagedRecords;
import io.tributary.client.data.files.DataFiles;
import io.tributary.client.data.files.Rows;
import io.tributary.client.data.files.SourceKeys;
import io.tributary.client.data.files.TableFiles;
import io.tributary.client.data.images.ImageColumns;
import io.tributary.client.data.tables.PatientIds;
import io.tributary.client.data.texts.TextColumns;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.random.CounterRandom;
import io.tributary.training.examples.RecordPersons;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds data in which a column seems to name persons and repeats one, while its source states
 * neither {@code data.person} nor {@code data.independent-rows}. It would be split, counted and
 * protected by rows, so it is not used until its owner has said which is right.
 */
@NullMarked
public final class UnstatedPersons {
  private UnstatedPersons() {}

  /** Examines the data of a real site, all of whose files are of the same persons. */
  public static Optional<DataProblem> in(DataSource source, SiteData data) {
    return (data instanceof SiteTable site && site.images().isEmpty()
            ? site.table().repeatedId(row -> 0)
            : inFiles(source, null, false))
        .map(column -> problem(source.path(), column));
  }

  /** Returns the data, or throws what {@link #in} finds. */
  public static <T extends SiteData> T requireNone(DataSource source, T data) {
    require(in(source, data));
    return data;
  }

  /** Throws a finding, if there is one. */
  public static void require(Optional<DataProblem> none) {
    if (none.isPresent()) {
      throw UserErrorException.usage(none.get().toString());
    }
  }

  /** Says what to do about such a column. It quotes no id. */
  public static DataProblem problem(String path, String column) {
    return new DataProblem(
        DataProblem.Severity.REFUSED,
        path,
        null,
        "%s repeats, so a person seems to have several rows: add `person: %1$s` under `data` in the site's file, which a simulation takes as --config. If the rows are of different persons, add `independent-rows: true`"
            .formatted(OneLine.of(column)));
  }

  /**
   * Names such a column beside texts or images, of which a reading keeps no other columns. Sites
   * number their persons independently, so an id repeats only within one.
   */
  public static Optional<String> inFiles(
      DataSource source, @Nullable String siteColumn, boolean filesAreSites) {
    if (source.person() != null || source.independentRows() != null) {
      return Optional.empty();
    }
    Path root = SourceKeys.location(source);
    List<Path> files =
        source.image() != null
            ? List.of(root)
            : DataFiles.at(root).stream()
                .filter(file -> SourceKeys.formatOf(source, file).hasRows())
                .toList();
    Map<String, LongStream.Builder> ids = new TreeMap<>();
    for (Path file : files) {
      for (String column : idColumns(source, file)) {
        LongStream.Builder persons = ids.computeIfAbsent(column, _ -> LongStream.builder());
        DataSource own = Kinds.with(source, "path", file.toString());
        new TableFiles(own, DataLimits.standard(), DamagedRecords.blanked())
            .read(names -> {
              int id = Rows.column(names, column, "data.person");
              int site = siteColumn == null ? -1 : Rows.column(names, siteColumn, "--site-column");
              return (in, line, cells) -> {
                long person = Records.person(cells[id]);
                String at = site >= 0 ? cells[site] : filesAreSites ? in.toString() : "";
                if (person != Records.NOBODY) {
                  persons.add(CounterRandom.deriveSeed(person, CounterRandom.streamOf(at)));
                }
              };
            });
      }
    }
    return ids.entrySet().stream()
        .filter(column -> RecordPersons.of(column.getValue().build()).repeat())
        .map(Map.Entry::getKey)
        .findFirst();
  }

  /** Beside texts, a column such as id or subject is more often that of a thread. */
  private static List<String> idColumns(DataSource source, Path file) {
    return source.image() != null
        ? ImageColumns.of(source).flatMap(ImageColumns::person).stream().toList()
        : TextColumns.namesIn(file, source).stream()
            .filter(name -> PatientIds.EVIDENT_ID.matcher(PatientIds.words(name)).matches())
            .toList();
  }
}
