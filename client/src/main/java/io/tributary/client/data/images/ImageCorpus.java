package io.tributary.client.data.images;

import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.files.FileFormats;
import io.tributary.client.data.files.FileListing;
import io.tributary.client.data.files.ImageFiles;
import io.tributary.client.data.files.SourceKeys;
import io.tributary.client.data.texts.LabelColumns;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.DataRules;
import io.tributary.common.usage.Require;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The images of several sites on one disk, for a simulation, a test or the draft of a job. Each
 * part is read by the code that reads it at a real site.
 *
 * <pre>
 *   CLASS/a.png   SITE/CLASS/a.png   labels.csv   SITE.csv   SITE/labels.csv
 * </pre>
 */
public final class ImageCorpus {
  private final DataSource stated;
  private final Path root;
  private final List<String> classes;
  private final List<String> labelColumns;

  /**
   * The images at a source's path. Its other keys hold for each part that can use them.
   *
   * @param data of the job, whose classes tell folders of sites from folders of labels
   */
  public ImageCorpus(DataSource stated, DataRules data) {
    this.stated = stated;
    this.root = SourceKeys.location(stated);
    this.classes = Objects.requireNonNullElse(data.classes(), List.of());
    this.labelColumns =
        data.label() == null ? classes : LabelColumns.named(data.label().name(), classes);
  }

  /** Whether there are images in folders, or a table that is plainly a list of them. */
  public boolean isPlainlyImages() {
    return SourceKeys.holdsImages(stated)
        || table(root).filter(ImageColumns::isPlainlyImages).isPresent();
  }

  /** Whether the data is, or holds, a table that names images. */
  public boolean hasTable() {
    return !tables().isEmpty();
  }

  /** Whether the folders at the top are classes, so that there are no natural sites. */
  public boolean isByLabel() {
    return !hasTable() && !foldersAreSites();
  }

  /** The source of each part, by its name. No image is opened. */
  public SortedMap<String, DataSource> parts(@Nullable String siteColumn) {
    SortedMap<String, DataSource> parts = new TreeMap<>();
    tables().forEach((name, table) -> parts.put(name, table.completed(labelColumns, siteColumn)));
    if (!parts.isEmpty()) {
      return parts;
    }
    requireFolders(siteColumn);
    for (Path folder : foldersAreSites() ? folders(root) : List.of(root)) {
      parts.put(
          FileListing.siteName(folder),
          DataSource.builder()
              .path(folder.toString())
              .format(DataFormat.IMAGES)
              .labels(stated.labels())
              .build());
    }
    return parts;
  }

  /** How many parts there are, or values of a column. No image is opened. */
  public int siteCount(@Nullable String siteColumn) {
    Collection<DataSource> parts =
        hasTable()
            ? tables().values().stream().map(ImageColumns::unlabelled).toList()
            : parts(siteColumn).values();
    return siteColumn == null
        ? parts.size()
        : (int)
            parts.stream()
                .flatMap(part -> ImageListing.of(part, DataLimits.standard(), siteColumn).stream())
                .map(ImageListing.Listed::site)
                .distinct()
                .count();
  }

  private void requireFolders(@Nullable String siteColumn) {
    Require.that(
        Files.exists(root), "data path " + root + " does not exist: name a file or a directory");
    Require.that(
        FileFormats.at(root) == DataFormat.IMAGES || stated.format() == DataFormat.IMAGES,
        "the model reads images, but %s holds none: name folders of them, or a table with their file names in the column that --image names"
            .formatted(root));
    Require.that(
        siteColumn == null && stated.label() == null && stated.image() == null,
        "a column is named, but %s has no table that lists its images: name that table, or leave out --image, --label and --site-column"
            .formatted(root));
  }

  /**
   * Lists and checks the images of each part, or of each value of a column.
   *
   * @param remarks hears what was guessed, and what is left out
   */
  public SortedMap<String, SiteImages> read(@Nullable String siteColumn, Consumer<String> remarks) {
    SortedMap<String, DataSource> parts = parts(siteColumn);
    doubts().forEach(remarks);
    guesses(parts.values()).map(remark -> OneLine.of(remark, Integer.MAX_VALUE)).forEach(remarks);
    SortedMap<String, SiteImages> sites = new TreeMap<>();
    parts.forEach((part, source) ->
        SiteImages.read(source, siteColumn)
            .forEach((site, own) ->
                sites.merge(
                    siteColumn == null ? part : site,
                    own,
                    (some, more) -> SiteImages.concat(List.of(some, more)))));
    return sites;
  }

  /** Says what seems to lie among the images that a model must not train on. */
  public List<String> doubts() {
    if (hasTable()) { // a table says which files are meant
      return ImageLayout.split(
              root, tables().values().stream().map(table -> Path.of(table.unlabelled().path())))
          .stream()
          .toList();
    }
    List<Path> files = FileListing.at(root, DataLimits.standard());
    return Stream.of(
            ImageLayout.split(root, files.stream().map(Path::getParent)),
            ImageLayout.masks(root, files))
        .flatMap(Optional::stream)
        .toList();
  }

  private Stream<String> guesses(Collection<DataSource> parts) {
    Set<String> read = parts.stream().map(DataSource::path).collect(Collectors.toSet());
    Set<String> guesses = new LinkedHashSet<>();
    for (DataSource part : parts) {
      if (part.image() != null
          && stated.label() == null
          && !String.join(",", labelColumns).equals(part.label())
          && !"label".equalsIgnoreCase(part.label())) {
        guesses.add(
            "the labels are taken from the column " + part.label() + "; --label names another");
      }
      if (part.person() != null && stated.person() == null) {
        guesses.add(
            "the column "
                + part.person()
                + " is taken to name the patients, whose images stay together");
      }
      if (part.image() == null
          && folders(Path.of(part.path())).stream().anyMatch(top -> !folders(top).isEmpty())) {
        guesses.add(
            "the folders inside a class's folder are not taken for patients: unless DICOM's Patient ID keeps a patient's images together, list them in a table with a column of patients");
      }
    }
    // Folders of classes name what they skip themselves.
    if (hasTable() || foldersAreSites()) {
      FileListing.entries(root).stream()
          .filter(file ->
              Files.isRegularFile(file)
                  && FileFormats.ofFile(file).hasRows()
                  && !read.contains(file.toString()))
          .forEach(file ->
              guesses.add(
                  file + " is left out, because its first rows name no image that is there"));
    }
    return guesses.stream();
  }

  /** The table itself, those at the top of the directory, or one in each of its folders. */
  private SortedMap<String, ImageColumns> tables() {
    SortedMap<String, ImageColumns> tables = new TreeMap<>();
    for (Path file : Files.isDirectory(root) ? FileListing.entries(root) : List.of(root)) {
      table(file).ifPresent(found -> tables.put(FileListing.siteName(file), found));
    }
    if (!tables.isEmpty()) {
      return tables;
    }
    List<Path> folders = folders(root);
    for (Path folder : folders) {
      List<ImageColumns> own =
          FileListing.entries(folder).stream().map(this::table).flatMap(Optional::stream).toList();
      Require.that(
          own.size() <= 1, folder + " has several tables that list images: keep one for each site");
      own.forEach(found -> tables.put(FileListing.siteName(folder), found));
    }
    for (Path folder : folders) {
      Require.that(
          tables.isEmpty() || tables.containsKey(FileListing.siteName(folder)),
          folder
              + " has no table that lists its images, as the folders beside it have: add one, or move it away");
    }
    return tables;
  }

  private Optional<ImageColumns> table(Path file) {
    if (!Files.isRegularFile(file)
        || !(file.equals(root) || FileFormats.ofFile(file).hasRows())
        || stated.format() == DataFormat.IMAGES) {
      return Optional.empty();
    }
    return ImageColumns.of(Kinds.with(stated, "path", file.toString()));
  }

  /** Folders of sites hold folders of classes. Those of a class may hold one for each patient. */
  private boolean foldersAreSites() {
    List<Path> tops = folders(root);
    List<String> below =
        tops.stream().flatMap(top -> folders(top).stream()).map(FileListing::siteName).toList();
    if (tops.isEmpty()
        || tops.stream().anyMatch(top -> folders(top).isEmpty())
        || FileListing.entries(root).stream().anyMatch(ImageCorpus::isImage)) {
      return false;
    }
    Vocabulary known = Vocabulary.ofValues(classes);
    if (below.stream().map(stated::labelFor).anyMatch(known::contains)) {
      return true;
    } else if (tops.stream()
        .map(top -> stated.labelFor(FileListing.siteName(top)))
        .anyMatch(known::contains)) {
      return false;
    }
    // Sites have much the same classes, while a patient seldom has two.
    return tops.size() == 1 || 4 * Set.copyOf(below).size() <= 3 * below.size();
  }

  private static boolean isImage(Path file) {
    return Files.isRegularFile(file) && ImageFiles.isImage(file);
  }

  private static List<Path> folders(Path directory) {
    return FileListing.entries(directory).stream()
        .filter(entry -> Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS))
        .toList();
  }
}
