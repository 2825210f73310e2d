package io.tributary.client.data.texts;

import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Records;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.conversations.ConversationFiles;
import io.tributary.client.data.files.BadTextException;
import io.tributary.client.data.files.DamagedRecords;
import io.tributary.client.data.files.DataErrors;
import io.tributary.client.data.files.DataProblems;
import io.tributary.client.data.files.FileFormats;
import io.tributary.client.data.files.FileListing;
import io.tributary.client.data.files.RowCount;
import io.tributary.client.data.files.SourceKeys;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.runtime.LongWork;
import io.tributary.common.tags.Tag;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Reads what a site's file names as its data, whatever its shape.
 *
 * <pre>
 *   DataFiles ──► TextFiles (with a RowReader) ──► TextCollector ──► TextDataset
 *                         └──────── DataProblems ────────┘
 * </pre>
 *
 * <p>Bad rows and files are collected, not only the first found. What concerns all of it (nothing
 * is there, a bound is reached) ends the reading at once.
 */
public final class DataReader {
  private DataReader() {}

  /**
   * Reads everything, good or bad.
   *
   * @throws UserErrorException if nothing is there, the keys do not fit what is there, or there is
   *     more than {@code limits} allow
   */
  public static DataReading read(DataSource stated, DataLimits limits) {
    return read(stated, limits, null);
  }

  /** The same, and tells {@code sites} the site of each row unless it is null. */
  static DataReading read(DataSource stated, DataLimits limits, SiteColumn sites) {
    return read(stated, limits, sites, DamagedRecords.REFUSED);
  }

  public static DataReading read(
      DataSource stated, DataLimits limits, SiteColumn sites, DamagedRecords damaged) {
    try (LongWork progress = LongWork.begin("reading the texts", 0)) {
      return read(stated, limits, sites, damaged, progress);
    }
  }

  private static DataReading read(
      DataSource stated,
      DataLimits limits,
      SiteColumn sites,
      DamagedRecords damaged,
      LongWork progress) {
    DataSource source =
        ConversationFiles.detect(stated).orElseGet(() -> SourceKeys.completed(stated));
    if (holdsTable(source)) {
      throw new UserErrorException(
          Kind.USAGE,
          "data.text is missing: data.format is %s, so name the column with the text (or set data.format: text)"
              .formatted(source.format()));
    }
    List<Path> files = FileListing.at(SourceKeys.location(source), limits);
    DataProblems problems = new DataProblems(limits.maxProblems());
    TextCollector collector =
        new TextCollector(source, limits, problems, damaged, Records::person, progress);
    TextFiles texts = new TextFiles(collector, sites);
    if (!source.format().hasColumns()
        && source.format() != DataFormat.CONLL
        && source.encoding().equals(DataSource.UTF_8)) {
      expectPlain(files, collector);
    } else {
      collector.expectRows(RowCount.atLeast(files, limits));
    }
    for (Path file : files) {
      try {
        texts.read(file);
      } catch (BadTextException e) {
        problems.unreadable(file, null, "the file " + e.getMessage());
      } catch (IOException e) {
        problems.unreadable(
            file,
            null,
            "cannot be read (" + OneLine.of(e) + "): check that it is there and readable");
      }
    }
    damaged.requireMostSound(collector.rows());
    TextDataset dataset =
        collector
            .texts()
            .map(store -> new TextDataset(SourceKeys.location(source), store))
            .orElse(null);
    if (dataset == null && !problems.anyUnreadable()) {
      problems.unreadable(null, null, nothingIn(source, collector));
    } else if (collector.withoutLabel() > 0) {
      problems.warn(
          SourceKeys.location(source),
          "texts without a label are left out: "
              + collector.withoutLabel()
              + (hasLabelColumns(source) ? LabelColumns.EMPTY_CELLS : ""));
    }
    collector
        .ownLabels()
        .forEach((label, count) -> {
          if (Words.isMissing(source.labelFor(label))) {
            problems.warn(
                SourceKeys.location(source),
                "texts with the label %s are left out, unless the job has that class: %d"
                    .formatted(label, count));
          }
        });
    if (source.chat() == null) {
      warnOfTables(stated, files, problems);
    }
    warnOfUnusedLabels(source, collector.ownLabels(), problems);
    return new DataReading(
        source,
        dataset,
        files.size(),
        collector.rows(),
        collector.emptyTexts(),
        new TreeMap<>(collector.ownLabels()),
        problems.kept(),
        problems.leftOut(),
        !problems.anyUnreadable(),
        texts.layouts());
  }

  /** All bounds are checked before one file is read. */
  private static void expectPlain(List<Path> files, TextCollector collector) {
    long total = 0;
    int texts = 0;
    for (Path file : files) {
      try {
        long size = Files.size(file);
        total += size;
        texts += size > 0 ? 1 : 0;
      } catch (IOException e) {
        throw DataErrors.unreadable(file, e);
      }
    }
    collector.expect(total + Math.max(0, texts - 1)); // one newline between each two
  }

  private static String nothingIn(DataSource source, TextCollector collector) {
    if (collector.withoutLabel() > 0) {
      return "no text in %s has a label in %s: name the right column in data.label"
          .formatted(source.path(), source.label());
    }
    if (source.text() != null && collector.rows() > 0) {
      return "%s is empty in every row of %s: name the right column in data.text"
          .formatted(DataErrors.shown(source.text()), source.path());
    }
    return "data path "
        + source.path()
        + (Files.isDirectory(SourceKeys.location(source))
            ? " holds no text (files whose names start with a dot are left out)"
            : " is empty, or has at most a header")
        + ": put texts there, as "
        + source.format();
  }

  /** A directory is never taken for a table by its files, so its owner may have meant another. */
  private static void warnOfTables(DataSource stated, List<Path> files, DataProblems problems) {
    long tables = files.stream().filter(file -> FileFormats.ofFile(file).hasRows()).count();
    if (stated.format() == null && tables > 0 && Files.isDirectory(SourceKeys.location(stated))) {
      problems.warn(
          null,
          tables
              + " files end in .csv, .tsv, .jsonl or the like but are read as plain text: set"
              + " data.format if that is not meant");
    }
  }

  private static boolean hasLabelColumns(DataSource source) {
    return source.label() != null && source.label().contains(",");
  }

  private static void warnOfUnusedLabels(
      DataSource source, Map<String, Integer> ownLabels, DataProblems problems) {
    if (source.labels() != null) {
      Vocabulary found =
          Vocabulary.ofValues(
              ownLabels.keySet().stream()
                  .flatMap(own -> Stream.of(own, Tag.of(own).type()))
                  .toList());
      source.labels().keySet().stream()
          .filter(own -> !own.isEmpty() && !found.contains(own))
          .filter(own -> !(hasLabelColumns(source) && LabelColumns.mapsToFlag(source, own)))
          .forEach(own ->
              problems.warn(null, "data.labels maps " + own + " but no text here has that label"));
    }
  }

  /** Whether what is there has columns, none of which is named as a text. */
  public static boolean holdsTable(DataSource source) {
    return source.text() == null
        && ConversationFiles.detect(source).isEmpty()
        && SourceKeys.completed(source).format().hasColumns();
  }
}
