package io.tributary.client.data.files;

import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.tags.Tag;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Interprets the keys of a {@link DataSource}, and supplies those that it leaves out. */
public final class SourceKeys {
  private SourceKeys() {}

  /** The format of one of its files by its ending, or by its tabs if it is the only one. */
  public static DataFormat formatOf(DataSource source, Path file) {
    if (source.text() != null && source.format() == null && FileFormats.isJson(file)) {
      return DataFormat.JSON_LINES;
    }
    DataFormat found = FileFormats.ofFile(file);
    return found == DataFormat.TEXT && file.equals(location(source)) && isTabbedText(source)
        ? DataFormat.CSV
        : found;
  }

  /** The markers that {@link DataSource#missingValues} adds. */
  public static Vocabulary statedMissing(DataSource source) {
    return Vocabulary.ofValues(source.missingValues() == null ? List.of() : source.missingValues());
  }

  /**
   * The source with its format filled in from what is there.
   *
   * @throws UserErrorException if the keys do not fit it
   */
  public static DataSource completed(DataSource source) {
    if (source.format() != null) {
      return source;
    }
    DataFormat found = FileFormats.at(location(source));
    if (found == DataFormat.FOLDERS && FileFormats.holdsOnlyConll(location(source))) {
      found = DataFormat.CONLL;
    }
    try {
      return Kinds.with(
          source, "format", found == DataFormat.TEXT ? formatOf(source, location(source)) : found);
    } catch (IllegalArgumentException e) {
      throw new UserErrorException(UserErrorException.Kind.USAGE, e.getMessage(), e);
    }
  }

  /** Whether it is folders of images, or a table that lists them. */
  public static boolean holdsImages(DataSource source) {
    return source.image() != null
        || source.format() == DataFormat.IMAGES
        || (source.format() == null && FileFormats.at(location(source)) == DataFormat.IMAGES);
  }

  /** The source's path as a {@link Path}. */
  public static Path location(DataSource source) {
    return Path.of(source.path());
  }

  /** The job's name for a tag, which is mapped whole or by its entity type. */
  public static String tagFor(DataSource source, String own) {
    Tag tag = Tag.of(own);
    if (!source.labelFor(own).equals(own) || !own.endsWith(tag.type())) {
      return source.labelFor(own);
    }
    String type = source.labelFor(tag.type());
    return type.equals(Tag.OUTSIDE)
        ? type
        : own.substring(0, own.length() - tag.type().length()) + type;
  }

  /** The stated delimiter, or else the likeliest for a file's ending. */
  static char delimiterOf(DataSource source, Path file) {
    if (source.delimiter() == null) {
      return FileFormats.ending(file).equals("tsv") ? '\t' : ',';
    }
    return source.delimiter().equals("tab") ? '\t' : source.delimiter().charAt(0);
  }

  /** Whether the first row names the columns. */
  public static boolean hasHeader(DataSource source) {
    return source.header() == null || source.header();
  }

  /**
   * Whether a file of another ending is Excel's "Text (Tab delimited)" or "Unicode Text". Plain
   * text may have tabs too, so the site must name columns, or the file be UTF-16 unannounced.
   */
  private static boolean isTabbedText(DataSource source) {
    if (!Files.isRegularFile(location(source))) {
      return false;
    }
    try (DataText in = DataText.sample(location(source), source.encoding())) {
      List<String> lines = in.head(16 << 10).lines().toList();
      return (source.text() != null
              || source.label() != null
              || source.columns() != null
              || (source.encoding().equals(DataSource.UTF_8)
                  && !in.encoding().equals(DataSource.UTF_8)))
          && 2 * lines.stream().filter(line -> line.strip().contains("\t")).count() > lines.size();
    } catch (IOException e) {
      return false; // whoever reads it says why
    }
  }
}
