package io.tributary.client.data.tables;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Records;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.files.DataErrors;
import io.tributary.client.data.texts.DataReader;
import io.tributary.common.analysis.SmallCells;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Statistics;
import io.tributary.common.model.Feature;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.DoubleFunction;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers {@code objective: statistics} without any cell below the least one; a number is true or
 * withheld. The site chooses the cells, not the job. Each column's answer is on disk before it
 * leaves, and is the only one for as long as that column is the same: two kinds of answer could
 * show the cells that each withholds. Each data set has its own answers.
 */
public final class SiteStatistics {
  private static final Logger LOG = LoggerFactory.getLogger(SiteStatistics.class);
  private static final int DECIMALS = 15;
  private static final String DATASET_SUFFIX = ".dataset";

  /** A column with at most so many different values, each several times on average, is a score. */
  private static final int SCORE_VALUES = 20;

  /**
   * An answer without a format is of a version that left values out until the missing ones made a
   * cell.
   */
  private record Kept(Statistics.Summary answer, String checksum, Integer format) {
    static Kept of(Statistics.Summary answer) {
      return new Kept(answer, Sha256.hex(ConfigReader.toCanonicalJson(answer)), 2);
    }
  }

  private final DataSource source;
  private final Path root;
  private final int least;
  private final Clock clock;

  /** Reads nothing yet; the source is null at a site without data. */
  public SiteStatistics(DataSource source, Path home, int leastCell, Clock clock) {
    this.source = source;
    this.root = home.resolve("statistics");
    this.least = leastCell;
    this.clock = clock;
  }

  /**
   * What would leave; only an answer that leaves is kept.
   *
   * @throws UserErrorException whose words may travel only if its kind is REFUSED
   */
  public Statistics answer(JobSpec job, boolean leaves, Runnable alive) {
    return answer(job, leaves, alive, (table, columns) -> {});
  }

  /**
   * Answers after a further check.
   *
   * @param check gets the table and the job's columns that have no current answer, if there are
   *     any. If it throws, nothing is kept
   */
  public Statistics answer(
      JobSpec job, boolean leaves, Runnable alive, BiConsumer<Table, List<String>> check) {
    if (source == null || !DataReader.holdsTable(source) || source.image() != null) {
      throw UserErrorException.refused("statistics are of tables, and this site has no table");
    }
    // Also for answers that are only repeated: a table that is gone gives none.
    Table table = readTable(job);
    Path directory = job.dataset() == null ? root : root.resolve(job.dataset() + DATASET_SUFFIX);
    Map<Path, Kept> fresh = new HashMap<>();
    Map<Path, Sketch> sketches = new HashMap<>();
    List<Statistics.Summary> columns = new ArrayList<>();
    try {
      for (Statistics.Column asked : job.data().columns()) {
        alive.run();
        // A job can reach a column by the site's name for it too: it is the same column.
        DataSource.Column here = source.column(asked.name(), false);
        Path file = fileOf(directory, here.name());
        Kept kept = current(file, table).orElse(fresh.get(file));
        if (kept == null) {
          here = table.entries().of(asked.name(), false);
          kept =
              underOtherSpelling(directory, table, table.indexOf(here.name()), fresh.values())
                  .orElse(null);
        }
        if (kept == null) {
          kept = Kept.of(summary(table, asked, here));
          sketches.put(file, sketch(table, table.indexOf(here.name())));
          fresh.put(file, kept);
        }
        if (kept.format() == null && kept.answer().gaps() == least) {
          kept =
              Kept.of(
                  corrected(
                      kept.answer(),
                      summary(table, asked, table.entries().of(asked.name(), false))));
          fresh.put(file, kept);
        }
        columns.add(named(kept.answer(), asked));
      }
      if (!sketches.isEmpty()) {
        check.accept(
            table,
            sketches.keySet().stream().map(file -> fresh.get(file).answer().name()).toList());
      }
      for (Path file : leaves ? fresh.keySet() : Set.<Path>of()) {
        DurableFiles.createOwnerOnlyDirectories(directory);
        DurableFiles.syncDirectory(root);
        DurableFiles.syncDirectory(root.getParent());
        if (sketches.containsKey(file)) {
          Files.deleteIfExists(file); // or a crash would leave an ended answer with the new sketch
          DurableFiles.writeOwnerOnly(
              sketchFile(file), ConfigReader.toCanonicalJson(sketches.get(file)));
        }
        DurableFiles.writeOwnerOnly(file, ConfigReader.toCanonicalJson(fresh.get(file)));
      }
    } catch (IOException e) {
      throw DataErrors.failed(
          "the answers in %s cannot be used (%s): restore them, or check the disk"
              .formatted(directory, OneLine.of(e)),
          e);
    }
    return new Statistics(columns);
  }

  /**
   * If an old answer left values out, all but its counts are withheld: the difference from true
   * figures would show those values.
   */
  private static Statistics.Summary corrected(Statistics.Summary old, Statistics.Summary now) {
    return now.gaps() >= old.gaps()
        ? old
        : new Statistics.Summary(
            old.name(),
            now.date(),
            now.count(),
            now.gaps(),
            Map.of(),
            old.width(),
            0,
            "0",
            "0",
            null,
            null);
  }

  private static Path fileOf(Path directory, String column) {
    return directory.resolve(Sha256.hex(column.getBytes(StandardCharsets.UTF_8)) + ".json");
  }

  private static Kept read(Path file) throws IOException {
    byte[] json = BoundedFile.read(file, ConfigReader.MAX_CONFIG_BYTES);
    Kept kept = ConfigReader.readJson(json, Kept.class, file.toString());
    JsonNode stored = ConfigReader.readJson(json, JsonNode.class, file.toString()).path("answer");
    // Mean and deviation are derived anew when it is read, so the checksum is held against the
    // text.
    if (kept.answer() == null
        || !Sha256.hex(ConfigReader.toCanonicalJson(stored)).equals(kept.checksum())) {
      throw new IOException(file + " is damaged");
    }
    return kept;
  }

  /** An answer ends with its rows. Those of an early release are known only by their number. */
  private static boolean isCurrent(Path file, Kept kept, Table table) throws IOException {
    int column = table.indexOf(table.entries().of(kept.answer().name(), false).name());
    if (column < 0 || kept.answer().count() + kept.answer().gaps() != table.rows()) {
      return false;
    }
    Path values = sketchFile(file);
    return Files.notExists(values)
        || sketch(table, column)
            .equals(
                ConfigReader.readJson(
                    BoundedFile.read(values, ConfigReader.MAX_CONFIG_BYTES),
                    Sketch.class,
                    values.toString()));
  }

  private static Optional<Kept> current(Path file, Table table) throws IOException {
    Kept kept = Files.notExists(file) ? null : read(file);
    return kept != null && isCurrent(file, kept, table) ? Optional.of(kept) : Optional.empty();
  }

  private static Path sketchFile(Path answer) {
    return answer.resolveSibling(answer.getFileName() + ".sketch");
  }

  /** Of the cells as they are written, before any conversion of units or words. */
  private static Sketch sketch(Table table, int column) {
    IntFunction<String> texts = table.texts(column);
    return Sketch.of(
        IntStream.range(0, table.rows())
            .filter(row -> !Words.isMissing(texts.apply(row)))
            .mapToLong(row -> {
              float number = table.number(row, column);
              return Float.isNaN(number)
                  ? Records.name(Words.valueKey(texts.apply(row)))
                  : Float.floatToIntBits(number);
            }));
  }

  private Table readTable(JobSpec job) {
    Table table = Table.ofPersons(source, DataLimits.standard());
    table
        .mistyped(job.data().columns().stream().map(Statistics.Column::name).toList())
        .forEach((name, key) -> {
          throw DataErrors.failed(ColumnEntries.mistyping(name, key), null);
        });
    return table;
  }

  /** The answer that a column has had: asking for AGE after age must not give a second one. */
  private Optional<Kept> underOtherSpelling(
      Path directory, Table table, int column, Collection<Kept> fresh) throws IOException {
    if (column < 0) {
      return Optional.empty();
    }
    Optional<Kept> byHeader = current(fileOf(directory, table.names().get(column)), table);
    if (byHeader.isPresent()) {
      return byHeader;
    }
    List<Kept> all = new ArrayList<>(fresh);
    if (!Files.notExists(directory)) {
      try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.json")) {
        for (Path file : files) {
          if (table.indexOf(table.entries().of(read(file).answer().name(), false).name())
              == column) {
            current(file, table).ifPresent(all::add);
          }
        }
      }
    }
    return all.stream()
        .filter(
            kept -> table.indexOf(table.entries().of(kept.answer().name(), false).name()) == column)
        .findFirst();
  }

  /** Of a category, only the cells that the job names. */
  private static Statistics.Summary named(Statistics.Summary kept, Statistics.Column asked) {
    if (!kept.name().equals(asked.name()) || (kept.width() == null) == (asked.values() == null)) {
      throw UserErrorException.refused(
          "this site has answered for %s before, as the %s %s, and gives no second answer: ask the same"
              .formatted(asked.name(), kept.width() == null ? "category" : "number", kept.name()));
    }
    if (asked.values() != null
        && asked.values().stream().map(Words::key).distinct().count() < asked.values().size()) {
      throw UserErrorException.refused(
          "two values of " + asked.name() + " are the same, as 1 and 1.0 are: name each once");
    }
    if (asked.values() == null) {
      return kept;
    }
    Vocabulary values = Vocabulary.ofValues(asked.values());
    Map<String, Long> cells = new TreeMap<>();
    kept.cells()
        .forEach((cell, count) -> {
          if (values.indexOf(cell) >= 0) {
            cells.merge(asked.values().get(values.indexOf(cell)), count, Long::sum);
          }
        });
    return Kinds.with(kept, "cells", cells);
  }

  private Statistics.Summary summary(Table table, Statistics.Column asked, DataSource.Column here) {
    if (table.indexOf(here.name()) < 0) {
      throw UserErrorException.refused(
          "this site's table has no column for "
              + asked.name()
              + ": data.columns in the site's file says what it is called there");
    }
    if (table.rows() < least) {
      throw UserErrorException.refused(
          "this site has fewer records than its least cell of " + least);
    }
    List<String> words = new ArrayList<>();
    double[] values =
        (asked.values() == null
                ? numbers(table, asked.name())
                : categories(table, here, asked.values(), words))
            .sorted()
            .toArray();

    BigDecimal width = asked.values() == null ? width(values) : null;
    DoubleFunction<String> cell =
        value -> width == null ? words.get((int) value) : Statistics.bar(decimal(value), width);
    Map<String, Long> cells =
        shown(
            DoubleStream.of(values)
                .mapToObj(cell)
                .collect(Collectors.groupingBy(key -> key, TreeMap::new, Collectors.counting())),
            width == null ? Feature.MAX_VALUES : Statistics.MAX_BARS);
    // Of a score with few values, the sums less those of the bars would spell out the hidden ones.
    double[] summed =
        width == null || SmallCells.tellOfFew(values, SCORE_VALUES, least) ? new double[0] : values;
    BigDecimal sum = BigDecimal.ZERO;
    BigDecimal squares = BigDecimal.ZERO;
    for (double value : summed) {
      BigDecimal exact = decimal(value);
      sum = sum.add(exact);
      squares = squares.add(exact.pow(2));
    }
    return new Statistics.Summary(
        asked.name(),
        LocalDate.now(clock).toString(),
        values.length,
        table.rows() - values.length,
        cells,
        width == null ? null : cells.isEmpty() ? "1" : Statistics.plain(width),
        summed.length,
        Statistics.plain(sum),
        Statistics.plain(squares),
        null,
        null);
  }

  /** As it was written, if that had at most six digits. */
  private static BigDecimal decimal(double value) {
    return new BigDecimal(Float.toString((float) value)).setScale(DECIMALS, RoundingMode.HALF_EVEN);
  }

  private static DoubleStream numbers(Table table, String name) {
    TableReading reading =
        new TableReading(
            table,
            IntStream.range(0, table.rows()),
            List.of(Feature.builder().name(name).scale(Feature.Scale.SITE).build()),
            null);
    if (reading.check().refusal() != null) {
      reading.problems().forEach(problem -> LOG.warn("{}", OneLine.of(problem.toString())));
      throw UserErrorException.refused(
          "not all cells of %s are numbers at this site: of a category, the job names the values"
              .formatted(name));
    }
    table
        .decisions()
        .doubt(table.indexOf(table.entries().of(name, false).name()), name)
        .ifPresent(doubt -> LOG.warn("{}", OneLine.of(doubt.toString(), Integer.MAX_VALUE)));
    float[] cell = new float[1];
    return IntStream.of(reading.usable())
        .mapToDouble(row -> {
          reading.read(row, cell);
          return cell[0];
        });
  }

  /** The places of the values among the words. */
  private static DoubleStream categories(
      Table table, DataSource.Column here, List<String> asked, List<String> words) {
    int column = table.indexOf(here.name());
    if (!table.columns().get(column).complete()) {
      throw UserErrorException.refused(
          "a column that the job takes for a category has thousands of values at this site, or long texts");
    }
    SiteWords site = new SiteWords(here, Vocabulary.ofValues(List.of()));
    boolean caseCounts = asked.stream().map(Words::valueKey).distinct().count() < asked.size();
    List<String> meant =
        table.cellsOf(column).words().stream()
            .map(site::renamed)
            .map(word ->
                site.isMissing(word) ? null : caseCounts ? Words.key(word) : Words.valueKey(word))
            .toList();
    meant.stream().filter(Objects::nonNull).distinct().sorted().forEach(words::add);
    int[] places = meant.stream().mapToInt(words::indexOf).toArray();
    return IntStream.range(0, table.rows())
        .map(row -> places[ColumnCells.wordOf(table.cells(row)[column])])
        .filter(place -> place >= 0)
        .asDoubleStream();
  }

  /** At most the distance of the quartiles, which no single record decides. */
  private static BigDecimal width(double[] sorted) {
    double spread =
        sorted.length == 0 ? 0 : sorted[(int) (3L * sorted.length / 4)] - sorted[sorted.length / 4];
    double wanted = spread == 0 ? 1 : Math.max(spread, 1e-14);
    BigDecimal power = BigDecimal.ONE.scaleByPowerOfTen((int) Math.floor(Math.log10(wanted)));
    return 5 * power.doubleValue() <= wanted ? power.multiply(BigDecimal.valueOf(5)) : power;
  }

  private Map<String, Long> shown(Map<String, Long> cells, int most) {
    List<String> names = List.copyOf(cells.keySet());
    SmallCells.withheld(names.stream().mapToLong(cells::get).toArray(), least, most).stream()
        .mapToObj(names::get)
        .forEach(cells::remove);
    return cells;
  }
}
