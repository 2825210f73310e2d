package io.tributary.cli.job;

import io.tributary.client.data.Table;
import io.tributary.client.data.TableExamples;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.Word;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Statistics;
import io.tributary.common.model.Feature;
import io.tributary.common.wire.SiteCheck;
import java.util.Collection;
import java.util.Collections;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Writes a first job for a table. A job goes to every site, so ranges are round numbers and not the
 * table's own extremes, and what looks like names or record numbers is left out.
 */
public final class JobDraft {
  /** A column with more different words is taken for free text. */
  private static final int MAX_VALUES = 50;

  /** A label of so few whole numbers is taken for classes. */
  private static final int MAX_CODES = 10;

  /** Least rows for each value of a category, in the mean. */
  private static final int ROWS_A_VALUE = 5;

  private static final Pattern IDENTIFIER =
      Pattern.compile("(?i:(.*[^a-z])?(id|mrn|ssn))|.*[a-z](Id|ID)");

  private JobDraft() {}

  /**
   * The text of a valid job.
   *
   * @param name null for one after the label
   * @throws UserErrorException if the table makes none
   */
  public static String of(Table table, String labelName, String name, int sites) {
    int labelAt = table.column(labelName, "--label");
    Table.Column label = table.columns().get(labelAt);
    if (table.rows() < TableExamples.LEAST_ROWS) {
      throw refused(
          table,
          "has %s rows but a site needs at least %s"
              .formatted(table.rows(), TableExamples.LEAST_ROWS));
    }
    Set<String> values = label.values().keySet();
    boolean number =
        isNumber(table, label)
            && (values.size() > MAX_CODES
                || values.stream().anyMatch(value -> table.number(value) % 1 != 0));
    if (values.size() < 2 || (!number && !isCategory(table, label))) {
      throw refused(
          table,
          "has %s different values in %s, but a label is a number or has 2 to %s classes: name another --label"
              .formatted(values.size(), label.name(), MAX_VALUES));
    }
    List<String> features =
        IntStream.range(0, table.names().size())
            .filter(at -> at != labelAt)
            .mapToObj(at -> feature(table, table.columns().get(at)))
            .toList();
    if (features.stream().allMatch(line -> line.startsWith("#"))) {
      throw refused(table, "has no column of numbers or categories beside the label");
    }
    return draft(
        name != null ? name : nameOf(label.name(), "table"),
        features,
        label.name(),
        number ? range(label) : null,
        values,
        sites);
  }

  /** The same with the scaling of all sites together. */
  public static String of(
      List<Statistics.Column> asked, Statistics found, String label, String name, int sites) {
    List<String> names = asked.stream().map(Statistics.Column::name).toList();
    int labelAt = names.indexOf(label);
    if (labelAt < 0
        || (asked.get(labelAt).values() == null && scaling(found.columns().get(labelAt)) == null)) {
      throw UserErrorException.usage(
          "--label is %s but must be one of %s, with values or a deviation"
              .formatted(label, names));
    }
    List<String> features =
        IntStream.range(0, names.size())
            .filter(at -> at != labelAt)
            .mapToObj(at -> feature(asked.get(at), found.columns().get(at)))
            .toList();
    return draft(
        name != null ? name : nameOf(label, "table"),
        features,
        label,
        scaling(found.columns().get(labelAt)),
        asked.get(labelAt).values(),
        sites);
  }

  private static String feature(Statistics.Column asked, Statistics.Summary found) {
    String entry = "- {name: " + Word.yaml(asked.name());
    if (asked.values() != null) {
      Set<String> values = new LinkedHashSet<>(asked.values());
      if (found.gaps() > 0) {
        values.add("unknown");
      }
      return entry
          + ", kind: category, values: "
          + words(values)
          + (found.gaps() > 0 ? ", gap: unknown}" : "}")
          + (found.hidden() > 0
              ? "   # " + found.hidden() + " records are hidden: are these all values?"
              : "");
    }
    return scaling(found) == null
        ? "# left out: " + asked.name() + " (no deviation is known)"
        : entry
            + ", kind: number, "
            + scaling(found)
            + (found.gaps() > 0 ? ", gap: " + Word.of(found.mean()) : "")
            + "}";
  }

  private static String scaling(Statistics.Summary of) {
    return of.deviation() == null || of.deviation() == 0
        ? null
        : "mean: " + Word.of(of.mean()) + ", deviation: " + Word.of(of.deviation());
  }

  /** The label has a scaling, or else values. */
  private static String draft(
      String name,
      List<String> features,
      String label,
      String scaling,
      Collection<String> values,
      int sites) {
    boolean number = scaling != null;
    String job =
        """
        # A draft: read it before it goes anywhere. Every site and the coordinator will see it.
        # Widen the ranges and add the values that other sites may have. Take out every column that
        # is not known yet when a prediction is needed. All keys: docs/tables.md
        name: %s
        rounds: 20
        keep: best  # the finished model is that of the round with the best held-out loss
        data:
          held-out-share: 0.2  # of each site's rows: never trained on, they evaluate the model
          features:  # gap: what an empty cell becomes; without it, its row is left out
            %s
          label: {name: %s, %s
        model: {preset: %s}  # or mlp, with a tenth of these learning rates
        local: {learning-rate: 0.05, final-learning-rate: 0.005, batch-size: 64, steps: 20}
        round: {cohort: %s}  # how many sites
        """
            .formatted(
                Word.yaml(name),
                String.join("\n    ", features),
                Word.yaml(label),
                number
                    ? scaling + "}"
                    : "classes: "
                        + words(values)
                        + "}"
                        + (values.size() == 2 ? "  # the second is the one to look for" : ""),
                number ? "linear-regression" : "logistic-regression",
                sites);
    JobSpec unusedValid = JobSpec.fromYaml(job);
    return job;
  }

  /** A job's name like a word, if that makes one. */
  static String nameOf(String word, String otherwise) {
    String plain =
        word.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", " ").strip().replace(' ', '-');
    return plain.matches(".{1,63}") ? plain : otherwise;
  }

  private static String feature(Table table, Table.Column column) {
    Set<String> values = new LinkedHashSet<>(column.values().keySet());
    DoubleSummaryStatistics numbers = column.numbers();
    String leftOut = "# left out: " + OneLine.of(column.name(), Feature.MAX_CHARACTERS);
    String entry = "- {name: " + Word.yaml(column.name());
    if (!Feature.isWord(column.name()) || Collections.frequency(table.names(), column.name()) > 1) {
      return leftOut + " (a column needs a name of its own)";
    }
    if (column.complete() && values.size() < 2) {
      return leftOut + " (the same in every row)";
    }
    boolean counts =
        numbers.getMax() - numbers.getMin() + 1 == table.rows()
            && numbers.getAverage() * 2 == numbers.getMin() + numbers.getMax();
    if (counts || IDENTIFIER.matcher(column.name()).matches()) {
      return leftOut + " (it seems to number the rows)";
    }
    if (isNumber(table, column)) {
      long words = table.rows() - column.gaps() - numbers.getCount();
      double fine = step(column) / 10;
      return entry
          + ", kind: number, "
          + range(column)
          + (column.gaps() + words == 0
              ? ""
              : ", gap: " + Word.of(Math.rint(numbers.getAverage() / fine) * fine))
          + "}"
          + (words == 0 ? "" : "  # some cells are no numbers: `tributary client data` shows them");
    }
    if (!isCategory(table, column)) {
      return leftOut + " (free text, dates or names)";
    }
    if (column.gaps() > 0) {
      values.add("unknown");
    }
    return entry
        + ", kind: category, values: "
        + words(values)
        + (column.gaps() > 0 ? ", gap: unknown}" : "}")
        + (Collections.min(column.values().values()) < SiteCheck.LEAST_COUNT
            ? "  # a value is rare here: may others know of it?"
            : "");
  }

  private static boolean isNumber(Table table, Table.Column column) {
    Set<String> values = column.values().keySet();
    if (2
            * values.stream()
                .filter(
                    value -> value.matches("-?[0-9]+,[0-9]+") && Float.isNaN(table.number(value)))
                .count()
        > values.size()) {
      throw refused(
          table,
          "has numbers with a comma in "
              + column.name()
              + ": give --decimal-comma if it stands before decimals, else save the table without"
              + " it");
    }
    return 2 * column.numbers().getCount() > table.rows() - column.gaps()
        && column.numbers().getMax() > column.numbers().getMin();
  }

  private static boolean isCategory(Table table, Table.Column column) {
    Set<String> values = column.values().keySet();
    return column.complete()
        && values.size() <= Math.min(MAX_VALUES, (table.rows() - column.gaps()) / ROWS_A_VALUE)
        && values.stream().allMatch(Feature::isWord);
  }

  /** The largest 1 or 5 times a power of ten of which the numbers span two. */
  private static double step(Table.Column column) {
    double half = (column.numbers().getMax() - column.numbers().getMin()) / 2;
    double power = Math.pow(10, Math.floor(Math.log10(half)));
    return 5 * power <= half ? 5 * power : power;
  }

  private static String range(Table.Column column) {
    double step = step(column);
    return "range: [%s, %s]"
        .formatted(
            Word.of(Math.floor(column.numbers().getMin() / step) * step),
            Word.of(Math.ceil(column.numbers().getMax() / step) * step));
  }

  static String words(Collection<String> values) {
    return values.stream().map(Word::yaml).toList().toString();
  }

  private static UserErrorException refused(Table table, String why) {
    return new UserErrorException(UserErrorException.Kind.USAGE, table.source().path() + " " + why);
  }
}
