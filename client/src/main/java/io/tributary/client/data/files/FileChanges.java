package io.tributary.client.data.files;

import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Clock;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Notices from outside that a site's files have changed, without reading them. */
@NullMarked
public final class FileChanges {
  /** After listing a large folder, it pauses for so many times as long. */
  private static final int PAUSE_FACTOR = 100;

  private final DataSource source;
  private final Clock clock;
  private String seen;
  private long nextLookMillis;

  public FileChanges(DataSource source, Clock clock) {
    this.source = source;
    this.clock = clock;
    this.seen = look(source, DataLimits.standard());
  }

  /** Whether they have changed since this said so last. Cheap enough to be asked every second. */
  public boolean changed() {
    long began = clock.millis();
    if (began < nextLookMillis) {
      return false;
    }
    String before = seen;
    seen = look(source, DataLimits.standard());
    nextLookMillis = began + PAUSE_FACTOR * (clock.millis() - began);
    return !seen.equals(before);
  }

  /** The {@link #fingerprint}, or an empty text if there is none. Reading then says why. */
  public static String look(DataSource source, DataLimits limits) {
    try {
      return fingerprint(source, limits);
    } catch (IOException | UserErrorException e) {
      return "";
    }
  }

  /** Whether every change of the rows changes the fingerprint. */
  public static boolean showsAllChanges(DataSource source) {
    return source.database() == null && hasChangeTimes();
  }

  /** Unlike the time of modification, no program can set the inode's time of change back. */
  private static boolean hasChangeTimes() {
    return FileSystems.getDefault().supportedFileAttributeViews().contains("unix");
  }

  /**
   * The paths, sizes, times and keys of the files, in one digest.
   *
   * @throws UserErrorException if nothing is there, or too much
   */
  public static String fingerprint(DataSource source, DataLimits limits) throws IOException {
    MessageDigest digest = Sha256.begin();
    // Nothing tells that a database has changed: a running job asks it anew every day.
    if (source.database() != null) {
      digest.update(LocalDate.now(ZoneOffset.UTC).toString().getBytes(StandardCharsets.UTF_8));
    }
    Path location = SourceKeys.location(source);
    List<Path> files = new ArrayList<>(FileListing.at(location, limits));
    if (source.image() != null && source.database() == null) {
      addListed(source, limits, files);
    }
    Path idxLabels =
        Path.of(source.path().replaceFirst("images([-.])idx3(-ubyte(\\.gz)?)$", "labels$1idx1$2"));
    if (!idxLabels.equals(location) && Files.exists(idxLabels)) {
      files.add(idxLabels);
    }
    for (Path file : files) {
      String line = file + "\0" + attributes(file) + "\0";
      digest.update(line.getBytes(StandardCharsets.UTF_8));
    }
    return Sha256.hex(digest);
  }

  private static void addListed(DataSource source, DataLimits limits, List<Path> files)
      throws IOException {
    Map<Path, NamedFiles> ofTables = new HashMap<>();
    Rows.Sink<String> skipped = (table, line, any) -> {};
    Rows.Sink<String> listed =
        (table, line, cell) ->
            files.addAll(
                ofTables.computeIfAbsent(table, any -> new NamedFiles(table, limits)).find(cell));
    // A damaged row must not hide the changes of the others.
    RowReader rows =
        new RowReader(
            source, limits, new DataProblems(0), skipped, DamagedRecords.blanked(), skipped);
    for (Path file : List.copyOf(files)) {
      if (SourceKeys.completed(source).format() == DataFormat.JSON_LINES) {
        rows.objects(
            file,
            (table, line, row) -> {
              JsonRows.Value name = JsonRows.value(row, source.image());
              listed.row(table, line, name == null ? "" : name.cell());
            });
      } else {
        rows.cells(
            file,
            names -> {
              int column = Rows.column(names, source.image(), "data.image");
              return (table, line, cells) -> listed.row(table, line, cells[column]);
            });
      }
    }
  }

  /** What changes whenever a file does. */
  public static String attributes(Path file) throws IOException {
    String names = (hasChangeTimes() ? "unix:ctime," : "") + "size,lastModifiedTime,fileKey";
    return new TreeMap<>(Files.readAttributes(file, names)).toString();
  }
}
