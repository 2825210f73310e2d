package io.tributary.client.data.texts;

import static io.tributary.common.config.UserErrorException.usage;

import io.tributary.client.data.ChatColumns;
import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Markup;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.conversations.ConversationFiles;
import io.tributary.client.data.files.DataErrors;
import io.tributary.client.data.files.DataFiles;
import io.tributary.client.data.files.DataProblems;
import io.tributary.client.data.files.FileFormats;
import io.tributary.client.data.files.FileListing;
import io.tributary.client.data.files.SourceKeys;
import io.tributary.client.data.files.UnreadColumns;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.usage.Require;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The texts of several sites on one disk, for a simulation or the draft of a job. Each file or
 * folder at the top of a directory is one part, and is read by the code that reads it at a real
 * site.
 *
 * <pre>
 *   SITE.csv   SITE.jsonl   SITE.txt   SITE/a.txt   SITE/a.csv   SITE/LABEL/a.txt
 * </pre>
 *
 * <p>A single file is one part, and so is a directory of {@code LABEL/a.txt}.
 */
public final class TextCorpus {
  private final DataSource stated;
  private final Path root;
  private final List<Path> files;
  private final boolean conll;
  private final Set<DataProblem> warnings = new LinkedHashSet<>();
  private Boolean conversations; // null until it is asked

  /** The texts at a source's path. Its other keys hold for each part that can use them. */
  public TextCorpus(DataSource stated) {
    this.stated = stated;
    this.root = SourceKeys.location(stated);
    this.files = DataFiles.at(root);
    this.conll = stated.format() == DataFormat.CONLL || TextColumns.isConll(stated, files);
  }

  /** What was doubtful in the files that have been read. */
  public List<DataProblem> warnings() {
    return List.copyOf(warnings);
  }

  /** Whether its parts are conversations. */
  public boolean holdsConversations() {
    if (conversations == null) {
      conversations = ConversationFiles.detect(stated).isPresent();
    }
    return conversations;
  }

  /** Whether any file is CSV, JSON Lines or CoNLL. */
  public boolean hasColumns() {
    return files.stream()
            .map(this::format)
            .anyMatch(format -> format.hasRows() || format == DataFormat.CONLL)
        || holdsConversations();
  }

  /**
   * Whether it is plainly no table: folders of plain texts, or columns as {@link
   * TextColumns#detect} takes them.
   */
  public boolean isPlainlyTexts() {
    for (Path file : files) {
      if (format(file) == DataFormat.CONLL) {
        return true;
      }
      if (format(file).hasRows()) {
        TextColumns columns = TextColumns.of(file, format(file), stated);
        return columns.areTexts(stated.label() != null ? stated.label() : columns.label());
      }
    }
    return stated.label() == null && FileFormats.at(root) == DataFormat.FOLDERS;
  }

  /** Whether it has columns, and none that is read as a text by its name. */
  public boolean hasNoTextColumn() {
    return stated.text() == null
        && !isPlainlyTexts()
        && !looksLikePairs()
        && files.stream()
            .filter(file -> format(file).hasRows())
            .limit(1)
            .anyMatch(file ->
                TextColumns.of(file, format(file), stated).names().stream()
                    .noneMatch(TextColumns.TEXT::equalsIgnoreCase));
  }

  /** Whether the text columns have the usual names of a pair. */
  public boolean looksLikePairs() {
    return files.stream()
        .filter(file -> format(file).hasRows())
        .findFirst()
        .flatMap(file ->
            TaskColumns.pairIn(
                stated.text() != null
                    ? stated.text()
                    : TextColumns.of(file, format(file), stated).names()))
        .isPresent();
  }

  /**
   * Whether the folders at the top are labels and not sites.
   *
   * @param classes of the job; empty if they are not known yet
   */
  public boolean isByLabel(List<String> classes) {
    if (!Files.isDirectory(root)
        || hasColumns()
        || FileListing.entries(root).stream().anyMatch(part -> detected(part).isPresent())) {
      return false;
    }
    return files.stream().allMatch(file -> root.relativize(file).getNameCount() < 3)
        || (foldersAreClasses(0, classes) && !foldersAreClasses(1, classes));
  }

  private boolean foldersAreClasses(int level, List<String> classes) {
    Vocabulary known = Vocabulary.ofValues(classes);
    return files.stream()
        .map(root::relativize)
        .allMatch(file ->
            file.getNameCount() > level + 1
                && known.contains(stated.labelFor(file.getName(level).toString())));
  }

  /** The files and folders at the top of the directory, or the one file. */
  public List<Path> parts() {
    if (!Files.isDirectory(root)) {
      return List.of(root);
    }
    List<Path> parts =
        FileListing.entries(root).stream().sorted(Comparator.comparing(Path::toString)).toList();
    Require.that(
        !parts.isEmpty(), root + " is empty: put a file or a folder of texts there for each site");
    return parts;
  }

  /**
   * Reads texts that need no labels.
   *
   * @param siteColumn whose values take the place of the parts; or null
   * @return the texts of each part, by its name without an ending
   */
  public SortedMap<String, TextDataset> read(String siteColumn) {
    return readParts(parts(), siteColumn, SiteColumn.OPTION, null, List.of());
  }

  /**
   * The same for a classifier: every text has a label.
   *
   * @param label their column, unless the source names one; null for the usual one
   * @param classes all labels that may occur; empty for any
   */
  public SortedMap<String, TextDataset> readLabelled(
      String siteColumn, String label, List<String> classes) {
    return readParts(
        isByLabel(classes) ? List.of(root) : parts(),
        siteColumn,
        SiteColumn.OPTION,
        label == null ? TextColumns.LABEL : label,
        classes);
  }

  /**
   * Reads the texts of each value of a column, which may be empty.
   *
   * @param label the column of their labels; null if they need none
   * @param classes all labels that may occur; empty for any
   */
  public SortedMap<String, TextDataset> readSubgroups(
      String column, String label, List<String> classes) {
    return readParts(parts(), column, SiteColumn.SUBGROUPS, label, classes);
  }

  /** The source of each part that has columns, with the usual label unless one is named. */
  public List<DataSource> labelledTables() {
    return hasColumns()
        ? parts().stream().map(part -> source(part, TextColumns.LABEL)).toList()
        : List.of();
  }

  private SortedMap<String, TextDataset> readParts(
      List<Path> parts, String siteColumn, String option, String label, List<String> classes) {
    boolean columns = hasColumns();
    if (!columns && (stated.text() != null || stated.label() != null)) {
      throw usage(
          "a column is named, but "
              + root
              + " has no file that ends in .csv, .tsv or .jsonl: leave out --text and --label, or set data.format in the file of --config");
    }
    DataLimits limits = DataLimits.standard();
    Map<String, List<TextDataset>> read = new HashMap<>();

    for (Path part : parts) {
      DataSource source = source(part, label);
      if (columns
          && source.format() == DataFormat.TEXT
          && !FileFormats.ending(part).equals("txt")) {
        throw usage(
            part
                + " lies beside the sites' files and would be a site too: move it away, or let its name end in .txt");
      }
      if (!source.format().hasColumns() && (siteColumn != null || stated.person() != null)) {
        throw usage(
            "%s is for CSV and JSON Lines, but %s is plain text: leave it out"
                .formatted(siteColumn != null ? option : "data.person", part));
      }
      SiteColumn sites = siteColumn == null ? null : new SiteColumn(siteColumn, option);
      DataReading reading = DataReader.read(source, limits, sites);
      TextDataset texts = reading.sound();
      warnings.addAll(reading.problems());
      DataProblems.ofEmpty(source.path(), reading.emptyTexts()).ifPresent(warnings::add);

      if (label != null) {
        requireLabels(part, texts, classes);
      } else if (stated.text() == null && source.text() != null) {
        warnOfUnread(part, source, siteColumn);
      }
      if (sites != null) {
        sites
            .split(texts)
            .forEach(
                (site, own) -> read.computeIfAbsent(site, absent -> new ArrayList<>()).add(own));
      } else if (read.put(FileListing.siteName(part), List.of(texts)) != null) {
        throw usage(
            "%s has two files or folders for the site %s: rename one, or move it away"
                .formatted(root, FileListing.siteName(part)));
      }
    }
    SortedMap<String, TextDataset> joined = new TreeMap<>();
    read.forEach((site, own) ->
        joined.put(
            site,
            classes.isEmpty()
                ? TextDatasets.concat(own)
                : TextDatasets.withClasses(TextDatasets.concat(own), classes)));
    return joined;
  }

  private void warnOfUnread(Path part, DataSource source, String siteColumn) {
    List<String> unread =
        UnreadColumns.among(
            TextColumns.of(DataFiles.at(part).get(0), source.format(), stated).names(),
            Stream.concat(
                source.text().stream(), Stream.of(siteColumn, stated.person(), stated.label())));
    if (!unread.isEmpty()) {
      warnings.add(
          DataProblems.warning(
              "the model learns to continue the column %s, and does not read %s. To learn answers, name --prompt-column and --completion-column. If this is right, give --text"
                  .formatted(DataErrors.shown(source.text()), DataErrors.shown(unread))));
    }
  }

  /** What a real site with this part would have as {@code data} in its file. */
  private DataSource source(Path part, String neededLabel) {
    if (Files.isSymbolicLink(part) && Files.isDirectory(part)) {
      throw usage(
          part
              + " is a link to a directory, which is not followed: use the directory itself, or links to its files");
    }
    if (neededLabel == null && holdsConversations()) {
      return ConversationFiles.detect(
              Kinds.with(
                  Kinds.with(stated, "path", part.toString()),
                  "chat",
                  Objects.requireNonNullElse(stated.chat(), ChatColumns.USUAL)))
          .orElseThrow();
    }
    Optional<DataSource> detected = neededLabel == null ? Optional.empty() : detected(part);
    if (detected.isPresent()) {
      return detected.get();
    }
    List<Path> own = DataFiles.at(part);
    List<DataFormat> formats = own.stream().map(this::format).distinct().sorted().toList();
    if (formats.size() > 1 || formats.contains(DataFormat.SQL)) {
      throw usage(
          "%s is in the formats %s, but a site's texts are in one of text, csv and json-lines: move the other files away"
              .formatted(part, formats));
    }
    Map<String, Object> keys =
        stated.layoutKeys(formats.isEmpty() ? DataFormat.TEXT : formats.get(0));
    keys.put("path", part.toString());

    if (formats.isEmpty() || formats.get(0) == DataFormat.TEXT) {
      boolean folders = Files.isDirectory(part) && stated.format() != DataFormat.TEXT;
      keys.put("format", folders ? DataFormat.FOLDERS : DataFormat.TEXT);
      keys.put("labels", folders ? stated.labels() : null);
    } else if (formats.get(0) == DataFormat.CONLL) {
      keys.put("text", stated.text());
      keys.put("label", stated.label());
      keys.put("labels", stated.labels());
    } else {
      TextColumns found = TextColumns.of(own.get(0), formats.get(0), stated);
      List<String> text = stated.text() != null ? stated.text() : found.text();
      String label = labelColumn(found, text, neededLabel);
      text.forEach(column -> requireColumn(own.get(0), found, column, "--text"));
      if (label != null) {
        LabelColumns.named(label, found.names())
            .forEach(column -> requireColumn(own.get(0), found, column, "--label"));
        if (text.stream().anyMatch(label::equalsIgnoreCase)) {
          throw usage(
                  "the column "
                      + label
                      + " is both text and label: name another by --text or --label")
              .about(UserErrorException.Topic.NO_TEXT_COLUMN);
        }
        keys.put("label", label);
        keys.put("labels", stated.labels());
      }

      keys.put("text", text);
      keys.put("person", stated.person());
    }
    try {
      return Kinds.create(DataSource.class, keys);
    } catch (IllegalArgumentException e) {
      throw usage(part + ": " + e.getMessage(), e);
    }
  }

  /** Finds columns in a file with the ending of plain text, as {@code client join} does. */
  private Optional<DataSource> detected(Path part) {
    return stated.format() == null && Files.isRegularFile(part) && format(part) == DataFormat.TEXT
        ? TextColumns.detect(Kinds.with(stated, "path", part.toString()))
        : Optional.empty();
  }

  /**
   * A label is part of a private job's record, so it is read wherever {@code client join} would.
   */
  private String labelColumn(TextColumns found, List<String> text, String needed) {
    if (stated.label() != null) {
      return stated.label();
    }
    boolean detected =
        stated.text() == null && found.label() != null && found.areTexts(found.label());
    if (needed != null && !needed.equals(TextColumns.LABEL) && (!detected || found.has(needed))) {
      return needed;
    }
    return detected ? found.label() : needed == null ? null : found.labelOf(text).orElse(needed);
  }

  /** By its ending; a stated format holds for other endings, and plain text for all. */
  private DataFormat format(Path file) {
    DataFormat ending = SourceKeys.formatOf(stated, file);
    if (conll && ending != DataFormat.JSON_LINES && !FileFormats.ending(file).equals("md")) {
      return DataFormat.CONLL;
    }
    if (stated.format() == null || conll) {
      return ending;
    }
    if (!stated.format().hasColumns()) {
      return DataFormat.TEXT;
    }
    return ending == DataFormat.TEXT ? stated.format() : ending;
  }

  private static void requireColumn(Path file, TextColumns found, String column, String option) {
    if (found.names().contains("messages") && option.equals("--text") && !found.has(column)) {
      throw usage(
              file
                  + " looks like conversations, which need a model that writes text, and lists of roles and contents at every site: or name a column of plain texts by --text")
          .about(UserErrorException.Topic.NO_TEXT_COLUMN);
    }
    if (!found.names().isEmpty() && !found.has(column)) {
      UserErrorException lacking =
          usage(
              "%s has no column %s: name one of its columns (%s) by %s%s"
                  .formatted(
                      file,
                      column,
                      DataErrors.shown(found.names()),
                      option,
                      option.equals("--text")
                          ? ", or for conversations by --prompt-column and --completion-column"
                          : ". To learn written answers, name --prompt-column and --completion-column"),
              new MissingColumn(file.toString(), column, DataErrors.shown(found.names())));
      throw option.equals("--text")
          ? lacking.about(UserErrorException.Topic.NO_TEXT_COLUMN)
          : lacking;
    }
  }

  private static void requireLabels(Path part, TextDataset texts, List<String> classes) {
    long without = texts.texts().stream().filter(TextRange::isUnlabelled).count();
    if (without > 0) {
      throw usage(
          "%d of the %d texts in %s have no label: put each into a folder that is named like its class, or give CSV or JSON Lines with a column of labels"
              .formatted(without, texts.textCount(), part));
    }
    if (classes.isEmpty()) {
      return;
    }
    if (texts.texts().stream().anyMatch(text -> text.onlyLabel() == null)) {
      throw usage(part + " has " + Markup.NO_CLASSES + LabelColumns.ONE_CLASS);
    }
    Vocabulary known = Vocabulary.ofValues(classes);
    List<String> others =
        texts.texts().stream()
            .map(TextRange::onlyLabel)
            .distinct()
            .filter(label -> known.indexOf(label) < 0 && !Words.isMissing(label))
            .toList();
    if (!others.isEmpty()) {
      throw usage(
          "%s has the labels %s but the model's classes are %s: correct or remove those records, map the labels by data.labels in the file of --config, or add them before training"
              .formatted(part, DataErrors.shown(others), DataErrors.shown(classes)));
    }
  }

  /** The cause of an error about a column that an option names. */
  public static final class MissingColumn extends RuntimeException {
    private static final long serialVersionUID = 1;

    private MissingColumn(String file, String column, String others) {
      super("%s has no column %s: rename one of its columns (%s)".formatted(file, column, others));
    }
  }
}
