package io.tributary.cli.predict;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.files.FileFormats;
import io.tributary.client.data.files.SourceKeys;
import io.tributary.client.data.files.TableFiles;
import io.tributary.client.data.images.ImageColumns;
import io.tributary.client.data.images.ImageListing;
import io.tributary.common.usage.Require;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The images that {@code predict} answers. */
@NullMarked
final class ImageRows {
  private ImageRows() {}

  /** A file, and the cells that stand before its answers. An empty row has no file. */
  record Row(@Nullable Path file, List<String> cells) {}

  /** The files to answer, and the names of their cells. */
  record Asked(List<String> names, List<Row> rows) {}

  /** One image, those of a directory, or those that a table lists, each with its row. */
  static Asked asked(DataSource stated) {
    Path path = SourceKeys.location(stated);
    Optional<ImageColumns> table =
        Files.isDirectory(path) ? Optional.empty() : ImageColumns.of(stated);
    Require.that(
        table.isPresent() || !FileFormats.at(path).hasRows() || !Files.exists(path),
        "the model reads images, but no column of "
            + path
            + " names image files that are there: name that column by --image");
    DataSource source =
        table.map(ImageColumns::unlabelled).orElseGet(() -> DataSource.of(stated.path()));
    List<Path> files =
        ImageListing.of(source, DataLimits.standard(), null).stream()
            .map(ImageListing.Listed::file)
            .toList();
    Require.that(!files.isEmpty(), path + " holds no images: name one, or a folder of them");
    if (table.isEmpty()) {
      return new Asked(
          List.of("file"),
          files.stream().map(file -> new Row(file, List.of(file.toString()))).toList());
    }
    List<String> names = new ArrayList<>();
    List<List<String>> cells = new ArrayList<>();
    new TableFiles(source, DataLimits.standard())
        .keepingEmptyRows()
        .read(header -> {
          names.addAll(header);
          return (file, line, row) -> cells.add(List.of(row));
        });
    Require.that(
        cells.stream().filter(ImageRows::hasValue).count() == files.size(),
        path + " has changed while it was read: try again");
    Iterator<Path> listed = files.iterator();
    List<Row> rows = new ArrayList<>();
    cells.forEach(row -> rows.add(new Row(hasValue(row) ? listed.next() : null, row)));
    return new Asked(names, rows);
  }

  private static boolean hasValue(List<String> cells) {
    return !cells.stream().allMatch(String::isBlank);
  }
}
