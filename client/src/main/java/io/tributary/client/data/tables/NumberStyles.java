package io.tributary.client.data.tables;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.cells.NumberStyle;
import io.tributary.client.data.cells.NumberSurvey;
import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.files.DataErrors;
import io.tributary.client.data.files.TableFiles;
import io.tributary.common.config.Word;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The style of the numbers in each column of each file of a table, found while the table is first
 * read.
 */
final class NumberStyles {
  private final TableFiles files;
  private final Map<Path, NumberStyle[]> styles = new HashMap<>();
  private final Map<Integer, Example> doubts = new HashMap<>();
  private final Map<Integer, Example> dependent = new HashMap<>();
  private Path file;
  private NumberSurvey[] surveys;
  private boolean changesCells;

  /** The first ambiguous cell of a column, and the style in which it is read. */
  record Example(Path file, long line, String text, NumberStyle style) {}

  public NumberStyles(TableFiles files) {
    this.files = files;
  }

  /** Ends the file before, and gives what counts the cells of the next, by column. */
  public NumberSurvey[] begin(Path next, int columns) {
    end();
    file = next;
    surveys = Stream.generate(NumberSurvey::new).limit(columns).toArray(NumberSurvey[]::new);
    return surveys;
  }

  /** Decides on the file that was read last. */
  public void end() {
    if (surveys == null) {
      return;
    }
    long points = Stream.of(surveys).filter(each -> each.shown() == NumberStyle.POINT).count();
    long commas = Stream.of(surveys).filter(each -> each.shown() == NumberStyle.COMMA).count();
    NumberStyle[] found = new NumberStyle[surveys.length];
    for (int c = 0; c < found.length; c++) {
      NumberSurvey survey = surveys[c];
      boolean point = points > (survey.shown() == NumberStyle.POINT ? 1 : 0);
      boolean comma = commas > (survey.shown() == NumberStyle.COMMA ? 1 : 0);
      NumberStyle others =
          point == comma ? NumberStyle.AMBIGUOUS : point ? NumberStyle.POINT : NumberStyle.COMMA;
      NumberSurvey.Verdict verdict = survey.decide(others, files.isCommaSeparated(file));
      found[c] = verdict.style();
      changesCells |= survey.changesIn(found[c]);
      if (survey.example() != null) {
        Example example = new Example(file, survey.exampleLine(), survey.example(), found[c]);
        if (found[c] == NumberStyle.AMBIGUOUS) {
          doubts.merge(
              c, example, (old, next) -> old.style() == NumberStyle.AMBIGUOUS ? old : next);
        } else if (verdict.doubtful()) {
          doubts.putIfAbsent(c, example);
        }
        if (survey.changesIn(found[c])) {
          dependent.putIfAbsent(c, example);
        }
      }
    }
    styles.put(file, found);
    surveys = null;
  }

  /** Whether the first reading, which took each cell by itself, got one wrong. */
  public boolean changesCells() {
    return changesCells;
  }

  public NumberStyle of(Path in, int column) {
    NumberStyle[] found = styles.get(in);
    if (found == null || column >= found.length) {
      throw DataErrors.failed(in + " has changed while it was read: try again", null);
    }
    return found[column];
  }

  /** The styles of a column in all files. */
  public Stream<NumberStyle> of(int column) {
    return styles.values().stream().map(found -> found[column]).distinct().sorted();
  }

  /** What is uncertain in a column, if a job reads it as numbers under this name. */
  public Optional<DataProblem> doubt(int column, String name, String jobName) {
    return Optional.ofNullable(doubts.get(column))
        .map(example -> {
          boolean open = example.style() == NumberStyle.AMBIGUOUS;
          return new DataProblem(
              open ? DataProblem.Severity.REFUSED : DataProblem.Severity.WARNING,
              example.file().toString(),
              example.line(),
              "%s has \"%s\"%s, which %s"
                  .formatted(
                      name,
                      example.text(),
                      open
                          ? ""
                          : " (read as "
                              + Word.of(Numeral.of(example.text()).in(example.style()))
                              + ")",
                      ambiguity(example.text(), jobName)));
        });
  }

  public boolean dependsOnOtherRows(int column) {
    return dependent.containsKey(column);
  }

  /** A warning if a private job, which takes each cell by itself, would read a column otherwise. */
  public Optional<DataProblem> dependence(int column, String name, String jobName) {
    return Optional.ofNullable(dependent.get(column))
        .map(example ->
            new DataProblem(
                DataProblem.Severity.WARNING,
                example.file().toString(),
                example.line(),
                "a private job takes no number format from other rows, and may misread \"%s\" in %s, which %s"
                    .formatted(example.text(), name, ambiguity(example.text(), jobName))));
  }

  /** Both meanings of an ambiguous cell, and the keys that choose. */
  static String ambiguity(String text, String jobName) {
    Numeral numeral = Numeral.of(text);
    return ("may have a decimal or a thousands separator: set data.decimal-comma: false (--decimal-point) for %s,"
            + " or true (--decimal-comma) for %s; or data.columns.%s.decimal-comma for this column alone")
        .formatted(
            Word.of(numeral.in(NumberStyle.POINT)),
            Word.of(numeral.in(NumberStyle.COMMA)),
            jobName);
  }
}
