package io.tributary.client.data.images;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.files.BadTextException;
import io.tributary.client.data.files.DamagedRecords;
import io.tributary.client.data.files.DataErrors;
import io.tributary.client.data.files.FileListing;
import io.tributary.client.data.files.ImageFiles;
import io.tributary.client.data.files.MemoryBounds;
import io.tributary.client.data.files.NamedFiles;
import io.tributary.client.data.files.Rows;
import io.tributary.client.data.files.SourceKeys;
import io.tributary.client.data.files.TableFiles;
import io.tributary.client.data.texts.LabelColumns;
import io.tributary.client.data.texts.SiteColumn;
import io.tributary.common.config.OneLine;
import io.tributary.common.runtime.JavaOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Lists the image files of a source: those in its folders, or those that its table names. */
@NullMarked
public final class ImageListing {
  /** An error names at most this many bad files. */
  public static final int MAX_NAMED = 10;

  /**
   * One file.
   *
   * @param label in the site's own words; empty if it has none
   * @param person null without {@code data.person}
   * @param site null without a column of sites
   * @param isBlank whether it stands for a damaged row, and so names no real file
   */
  public record Listed(
      Path file, String label, @Nullable String person, @Nullable String site, boolean isBlank) {
    Listed(Path file, String label, @Nullable String person, @Nullable String site) {
      this(file, label, person, site, false);
    }
  }

  private final DataSource source;
  private final DataLimits limits;
  private final @Nullable String siteColumn;
  private final String option; // that has named it
  private final Map<Path, NamedFiles> ofTables = new HashMap<>();
  private final Map<String, String> words = new HashMap<>(); // one string for equal cells
  private final Map<Path, Listed> byFile = new LinkedHashMap<>();
  private final List<String> faults = new ArrayList<>();
  private final DamagedRecords damaged;
  private int faultCount;

  private ImageListing(
      DataSource source,
      DataLimits limits,
      @Nullable String siteColumn,
      String option,
      DamagedRecords damaged) {
    this.damaged = damaged;
    this.option = option;
    this.source = source;
    this.limits = limits;
    this.siteColumn = siteColumn;
  }

  /**
   * In the order of the table's rows, or of the files' names. No file is opened.
   *
   * @throws io.tributary.common.config.UserErrorException naming the first rows whose file is
   *     missing
   */
  public static List<Listed> of(DataSource source, DataLimits limits, @Nullable String siteColumn) {
    return of(source, limits, siteColumn, DamagedRecords.REFUSED);
  }

  public static List<Listed> of(
      DataSource source, DataLimits limits, @Nullable String siteColumn, DamagedRecords damaged) {
    ImageListing listing = new ImageListing(source, limits, siteColumn, SiteColumn.OPTION, damaged);
    return source.image() == null ? listing.inFolders() : listing.inTable();
  }

  /** The same of a table, with each image's subgroup in place of its site. That may be empty. */
  public static List<Listed> bySubgroup(DataSource source, DataLimits limits, String column) {
    return new ImageListing(source, limits, column, SiteColumn.SUBGROUPS, DamagedRecords.REFUSED)
        .inTable();
  }

  private List<Listed> inFolders() {
    Path root = SourceKeys.location(source);
    return ImageFiles.among(FileListing.at(root, limits)).stream()
        .filter(file -> !IdxFiles.holdsLabels(file))
        .map(file ->
            new Listed(
                file, shared(Objects.toString(FileListing.folder(root, file), "")), null, null))
        .toList();
  }

  private String shared(String word) {
    return words.computeIfAbsent(word, same -> same);
  }

  private List<Listed> inTable() {
    new TableFiles(source, limits, damaged).read(this::columns);
    if (faultCount > faults.size()) {
      faults.add("and " + (faultCount - faults.size()) + " more such rows");
    }
    if (!faults.isEmpty()) {
      throw DataErrors.failed(String.join("\n  ", faults), null);
    }
    return List.copyOf(byFile.values());
  }

  private Rows.Sink<String[]> columns(List<String> names) throws IOException {
    int image = Rows.column(names, source.image(), "data.image (--image)");
    LabelColumns labels = new LabelColumns(source, names);
    List<Integer> label = new ArrayList<>();
    for (String name : labels.names()) {
      label.add(Rows.column(names, name, "data.label (--label)"));
    }
    int person = source.person() == null ? -1 : Rows.column(names, source.person(), "data.person");
    int site = siteColumn == null ? -1 : Rows.column(names, siteColumn, option);
    Vocabulary missing = SourceKeys.statedMissing(source);
    return (table, line, cells) -> {
      String id = person < 0 ? null : missing.contains(cells[person].strip()) ? "" : cells[person];
      try {
        String cell = labels.cell(label.stream().map(at -> Words.strip(cells[at])).toList());
        if (site >= 0 && option.equals(SiteColumn.OPTION) && cells[site].isBlank()) {
          throw new BadTextException(
              "the row has no site in " + siteColumn + ": fill it in, or remove the row");
        }
        add(
            new Listed(
                file(table, cells[image]),
                missing.contains(cell) ? "" : shared(cell),
                id,
                site < 0 ? null : shared(Words.strip(cells[site]))));
      } catch (BadTextException e) {
        if (damaged.areBlanked()) {
          damaged.note(table, line);
          add(new Listed(table.resolve("row " + (byFile.size() + 1)), "", id, null, true));
        } else if (faultCount++ < MAX_NAMED) {
          faults.add(
              OneLine.of(table + " line " + line + ": " + e.getMessage(), Integer.MAX_VALUE));
        }
      }
    };
  }

  private Path file(Path table, String cell) throws BadTextException {
    if (cell.isBlank()) {
      throw new BadTextException(
          "the row names no file in " + source.image() + ": fill it in, or remove the row");
    }
    List<Path> found =
        ofTables.computeIfAbsent(table, any -> new NamedFiles(table, limits)).find(cell);
    if (found.isEmpty()) {
      throw new BadTextException(
          "the image %s is missing: put it below the table's folder, or remove the row"
              .formatted(OneLine.of(cell)));
    } else if (found.size() > 1) {
      throw new BadTextException(
          "%s may be %s or %s: write its path from the table's folder"
              .formatted(OneLine.of(cell), found.get(0), found.get(1)));
    }
    return found.get(0);
  }

  private void add(Listed listed) throws BadTextException {
    if (byFile.putIfAbsent(listed.file(), listed) != null) {
      throw new BadTextException(
          "an earlier row names %s too: give each image one row, with several labels as a|b"
              .formatted(listed.file()));
    }
    if (byFile.size() > MemoryBounds.maxFiles(limits)) {
      throw DataErrors.failed(
          "%s lists more than the %d images that this heap can: raise %s"
              .formatted(source.path(), MemoryBounds.maxFiles(limits), JavaOptions.heap()),
          null);
    }
  }
}
