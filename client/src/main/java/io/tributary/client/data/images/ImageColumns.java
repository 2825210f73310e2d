package io.tributary.client.data.images;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.files.DataErrors;
import io.tributary.client.data.files.FileFormats;
import io.tributary.client.data.files.FileListing;
import io.tributary.client.data.files.ImageFiles;
import io.tributary.client.data.files.NamedFiles;
import io.tributary.client.data.files.Rows;
import io.tributary.client.data.files.SourceKeys;
import io.tributary.client.data.texts.LabelColumns;
import io.tributary.client.data.texts.TextColumns;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.usage.Require;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Finds the columns of a table that lists images: the file, the label and the patient. */
@NullMarked
public final class ImageColumns {
  private static final int SAMPLED_ROWS = 50;

  private static final Predicate<String> IDS =
      Pattern.compile("(?i)(.*[ _.-])?id|index|site|hospital|split").asMatchPredicate();

  private static final Predicate<String> FILES =
      Pattern.compile("(?i)(image|img|file|scan|path)(.?(id|name|path|file|index))?")
          .asMatchPredicate();
  private static final Predicate<String> LABELS =
      Pattern.compile("(?i)labels?|class|category|target|diagnosis|dx|findings?(.?labels?)?")
          .asMatchPredicate();

  /** Where no patient is named, the images of one of these belong together. */
  private static final Predicate<String> CASES =
      Pattern.compile("(?i)(lesion|case).?id").asMatchPredicate();

  private static final Predicate<String> PERSONS =
      Pattern.compile("(?i)(patient|person|subject|participant).?(id|no|number)?|mrn|pid")
          .asMatchPredicate();

  /** Ends a reading early. */
  private static final class Sampled extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  private final DataSource stated;
  private final List<String> names = new ArrayList<>();
  private final List<String[]> rows = new ArrayList<>();
  private String image = "";

  private ImageColumns(DataSource stated) {
    this.stated = stated;
  }

  /** Looks at the first rows. Empty unless the source is a file whose rows name images. */
  public static Optional<ImageColumns> of(DataSource stated) {
    Path table = SourceKeys.location(stated);
    if (stated.image() == null
        && (!Files.isRegularFile(table)
            || Stream.of(stated.text(), stated.chat(), stated.columns()).anyMatch(Objects::nonNull)
            || !SourceKeys.formatOf(stated, table).hasRows())) {
      return Optional.empty();
    }
    ImageColumns found = new ImageColumns(stated);
    try {
      found.sample();
      found.image =
          stated.image() != null
              ? stated.image()
              : IntStream.range(0, found.names.size())
                  .filter(found::namesImages)
                  .mapToObj(found.names::get)
                  .findFirst()
                  .orElse("");
    } catch (UserErrorException e) {
      if (stated.image() != null) {
        throw e;
      }
    }
    return Optional.of(found).filter(any -> !found.image.isEmpty());
  }

  /** The first table at the top of a directory of images that lists them. */
  public static Optional<ImageColumns> besideFolders(DataSource stated) {
    Path root = SourceKeys.location(stated);
    if (stated.format() != null || !Files.isDirectory(root) || !SourceKeys.holdsImages(stated)) {
      return Optional.empty();
    }
    try (Stream<Path> entries = Files.list(root)) {
      return entries
          .filter(file -> !FileListing.hidden(file) && FileFormats.ofFile(file).hasRows())
          .sorted()
          .flatMap(file -> of(Kinds.with(stated, "path", file.toString())).stream())
          .findFirst();
    } catch (IOException e) {
      throw DataErrors.unreadable(root, e);
    }
  }

  private void sample() {
    try {
      Rows.ofTable(
          stated,
          DataLimits.standard(),
          header -> {
            names.addAll(header);
            return (file, line, cells) -> {
              rows.add(cells.clone());
              if (rows.size() == SAMPLED_ROWS) {
                throw new Sampled();
              }
            };
          });
    } catch (Sampled enough) {
      // The other rows are read later.
    } catch (UserErrorException e) {
      if (rows.isEmpty()) {
        throw e; // otherwise the whole reading names the bad row
      }
    }
  }

  private boolean namesImages(int column) {
    NamedFiles files = new NamedFiles(SourceKeys.location(stated), DataLimits.standard());
    return rows.stream()
        .map(row -> row[column].strip())
        .filter(cell ->
            !cell.isEmpty() && (FILES.test(names.get(column)) || ImageFiles.isNamedAsImage(cell)))
        .flatMap(cell -> files.find(cell).stream())
        .anyMatch(ImageFiles::isImage);
  }

  /** Whether it is no table of measurements that happens to name an image in each row. */
  public boolean isPlainlyImages() {
    if (stated.image() != null) {
      return true;
    }
    List<String> unknown =
        others()
            .filter(PERSONS.or(CASES).or(IDS).negate())
            .filter(name -> !name.equalsIgnoreCase(stated.label()))
            .toList();
    boolean named = stated.label() != null;
    return others().noneMatch(TextColumns.TEXT::equalsIgnoreCase)
        && (unknown.size() <= (named || unknown.stream().anyMatch(LABELS) ? 2 : 1)
            || (!named && unknown.stream().allMatch(this::isFlag)));
  }

  public String image() {
    return image;
  }

  /** The column that is stated as the patients', or has a usual name for them. */
  public Optional<String> person() {
    return Optional.ofNullable(stated.person())
        .or(() -> others().filter(PERSONS).findFirst())
        .or(() -> others().filter(CASES).findFirst());
  }

  private Stream<String> others() {
    return names.stream().filter(name -> !name.isBlank() && !name.equalsIgnoreCase(image));
  }

  /** The source with the column of files, and with no label. */
  public DataSource unlabelled() {
    Map<String, @Nullable Object> keys = new HashMap<>(Kinds.parameters(stated));
    keys.keySet().removeAll(Set.of("label", "labels", "person"));
    keys.put("image", image);
    return Kinds.create(DataSource.class, keys);
  }

  /**
   * The source with all three columns filled in.
   *
   * @param wanted the job's name for the label, or its classes, each of which may be a column
   * @param siteColumn which is no label
   */
  public DataSource completed(List<String> wanted, @Nullable String siteColumn) {
    Map<String, @Nullable Object> keys = new HashMap<>(Kinds.parameters(stated));
    keys.put("image", image);
    keys.put("person", person().orElse(null));
    keys.put("label", stated.label() != null ? stated.label() : label(wanted, siteColumn));
    return Require.checked(() -> Kinds.create(DataSource.class, keys));
  }

  private String label(List<String> wanted, @Nullable String siteColumn) {
    List<String> left =
        others()
            .filter(name ->
                !name.equalsIgnoreCase(siteColumn)
                    && !name.equalsIgnoreCase(person().orElse(""))
                    && !IDS.test(name))
            .toList();
    Vocabulary known = Vocabulary.ofNames(others().toList());
    if (!wanted.isEmpty() && wanted.stream().allMatch(known::contains)) {
      return String.join(",", wanted);
    }
    return left.stream()
        .filter(LABELS)
        .findFirst()
        .or(() ->
            Optional.of(String.join(",", left))
                .filter(any ->
                    left.size() == 1 || (left.size() > 1 && left.stream().allMatch(this::isFlag))))
        .orElseThrow(() ->
            UserErrorException.usage(
                "%s lists images, but which column is their label? Name it by --label; the table has %s"
                    .formatted(stated.path(), DataErrors.shown(names))));
  }

  private boolean isFlag(String name) {
    return rows.stream()
        .map(row -> row[names.indexOf(name)].strip())
        .allMatch(
            cell -> cell.matches("((0|-?1)(\\.0)?)?") || LabelColumns.mapsToFlag(stated, cell));
  }
}
