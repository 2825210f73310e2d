package io.tributary.client.data.files;

import io.tributary.client.data.DataSource;
import io.tributary.common.tags.Tag;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Which columns of a CoNLL file hold the word and its tag, counted from 0.
 *
 * @param tag −1 in a file of words alone
 * @param numbered whether the first column counts the words
 * @param candidates the columns that look like entity tags
 */
public record ConllColumns(
    int width, int word, int tag, boolean numbered, List<Integer> candidates) {
  /** So many characters at the beginning of a file decide. */
  static final int SAMPLE = 1 << 16;

  static final String DOCUMENT_START = "-DOCSTART-";

  private static final Pattern SPACES = Pattern.compile(" +");
  private static final Pattern TABS = Pattern.compile(" *\t+ *");
  private static final Pattern NUMBER = Pattern.compile("[0-9]+([.-][0-9]+)?");

  /** A line's cells: between tabs if it has any, else between spaces. */
  static String[] cells(String line) {
    String text = line.stripTrailing();
    return text.contains("\t") ? TABS.split(text, -1) : SPACES.split(text.trim(), -1);
  }

  /** Finds what {@code data.text} and {@code data.label} do not state. */
  static ConllColumns of(String sample, DataSource source) throws BadTextException {
    List<String[]> all = rows(sample);
    int width =
        all.stream()
            .collect(Collectors.groupingBy(row -> row.length, TreeMap::new, Collectors.counting()))
            .descendingMap()
            .entrySet()
            .stream()
            .max(Map.Entry.comparingByValue())
            .map(Map.Entry::getKey)
            .orElse(2);
    List<String[]> rows = all.stream().filter(row -> row.length == width).toList();
    boolean numbered = width > 2 && mostly(rows, row -> NUMBER.matcher(row[0]).matches());
    List<Integer> candidates =
        IntStream.range(0, width)
            .filter(column -> width > 1 && mostly(rows, row -> Tag.isEvident(row[column])))
            .boxed()
            .toList();
    int tag =
        source.label() != null
            ? stated("data.label", source.label(), width)
            : tagColumn(width, numbered, candidates);
    int word =
        source.text() != null
            ? stated("data.text", source.text().get(0), width)
            : numbered || tag == 0 ? 1 : 0;
    if (word == tag || word == width) {
      throw new BadTextException(
          "has its words in column "
              + (tag + 1)
              + ": name the column of the tags by data.label (--label)");
    }
    return new ConllColumns(width, word, tag, numbered, candidates);
  }

  /**
   * CoNLL-2003 has chunks before its entities; numbered files such as GermEval have nested entities
   * after them.
   */
  private static int tagColumn(int width, boolean numbered, List<Integer> candidates)
      throws BadTextException {
    if (!candidates.isEmpty()) {
      return candidates.get(numbered ? 0 : candidates.size() - 1);
    }
    if (width > (numbered ? 3 : 2)) {
      throw new BadTextException(
          "has "
              + width
              + " columns, and none with tags such as B-PER: set the number of the tags' column as data.label (--label)");
    }
    return width == 1 ? -1 : width - 1;
  }

  private static int stated(String key, String number, int width) throws BadTextException {
    if (Integer.parseInt(number) > width) {
      throw new BadTextException(
          "has %d columns, but %s is %s: count them from 1".formatted(width, key, number));
    }
    return Integer.parseInt(number) - 1;
  }

  private static List<String[]> rows(String sample) {
    return sample
        .lines()
        .filter(
            line -> !line.isBlank() && !line.startsWith("#") && !line.startsWith(DOCUMENT_START))
        .map(ConllColumns::cells)
        .toList();
  }

  /** A few broken lines must not move a column: they are reported when they are read. */
  private static boolean mostly(List<String[]> rows, Predicate<String[]> fits) {
    return 4 * rows.stream().filter(fits).count() > 3L * rows.size();
  }

  /**
   * Whether a file of any ending plainly is CoNLL: sentences between empty lines, and a tag on each
   * line.
   */
  public static boolean isEvident(Path file) {
    try (DataText in = DataText.sample(file, DataSource.UTF_8)) {
      String sample = in.head(SAMPLE);
      return sample.strip().lines().anyMatch(String::isBlank)
          && !sample.startsWith("{")
          && mostly(rows(sample), row -> row.length > 1 && Stream.of(row).anyMatch(Tag::isEvident))
          && rows(sample).stream()
              .flatMap(Stream::of)
              .anyMatch(cell -> Tag.isEvident(cell) && !cell.equals(Tag.OUTSIDE))
          && !of(sample, DataSource.of(file.toString())).candidates().isEmpty();
    } catch (IOException e) {
      return false; // whoever reads it says why
    }
  }

  /** Whether a line before a sentence is a comment, and not a word such as {@code #1}. */
  boolean isComment(String line, String[] cells) {
    return line.startsWith("#")
        && (numbered
            || cells.length != width
            || (line.startsWith("# ") && (tag < 0 || !Tag.isEvident(cells[tag]))));
  }

  /**
   * Whether it is one of CoNLL-U's lines for a contraction or an elided word, such as 3-4 and 8.1.
   */
  boolean isNoWord(String[] cells) {
    return numbered && width == 10 && (cells[0].contains("-") || cells[0].contains("."));
  }
}
