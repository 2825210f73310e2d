package io.tributary.client.draft;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.tables.Table;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.Word;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.Statistics;
import java.text.Normalizer;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Writes a first job for a table. A job goes to every site, so knots are round numbers and not the
 * table's own values, and what looks like names or record numbers is left out.
 */
public final class JobDraft {
  static final String LEFT_OUT = "# left out: ";
  public static final String ASSUMED = "# assumed: ";

  /** Where a draft for training sends those who want to publish effects. */
  public static final String FOR_EFFECTS =
      "This job trains a predictor. For exact coefficients, odds ratios and confidence intervals, use `job new --analysis logistic` (or linear, poisson, cox).";

  static final String PATIENT_IDS =
      "patient-ids: true  # a person's rows stay on one side of the validation split";

  public static final String WARNING = "# WARNING: ";
  public static final String EACH_SITE = "# each site must set ";

  private JobDraft() {}

  public static String of(
      Table table,
      String person,
      RareValues rare,
      String labelName,
      Objective objective,
      String name,
      Integer sites,
      Consumer<DataProblem> warnings) {
    TableDraft found = new TableDraft(table, person, rare, labelName, objective, warnings);
    ColumnProfile label = found.label();
    List<String> classes = found.predictsNumber() ? List.of() : found.classes();
    return draft(
        name != null ? name : nameOf(label.name(), "table"),
        found.features(),
        label.name(),
        found.predictsNumber() ? found.scaling() : null,
        ClassOrder.of(classes, label.spellings()),
        found.repeatsPersons(),
        sites);
  }

  /** What a draft says that it has left out or assumed, and its warnings. */
  public static List<String> remarks(String job) {
    return job.lines()
        .map(String::strip)
        .filter(line -> Stream.of(LEFT_OUT, ASSUMED, WARNING, EACH_SITE).anyMatch(line::startsWith))
        .map(line -> line.substring(2))
        .toList();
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
        ClassOrder.of(
            Objects.requireNonNullElse(asked.get(labelAt).values(), List.of()),
            found.columns().get(labelAt).cells()),
        false,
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
        ? LEFT_OUT + asked.name() + " (no deviation is known)"
        : entry
            + ", kind: number, "
            + scaling(found)
            + (found.gaps() > 0 ? ", gap: " + Word.of(typical(found)) : "")
            + "}";
  }

  private static double typical(Statistics.Summary of) {
    return of.mean() != null
        ? of.mean()
        : of.range().stream().mapToDouble(Double::parseDouble).average().orElseThrow();
  }

  /** By the bins, where the mean is withheld. */
  private static String scaling(Statistics.Summary of) {
    if (of.mean() == null && !of.range().isEmpty()) {
      return "range: " + of.range();
    }
    return of.deviation() == null || of.deviation() == 0
        ? null
        : "mean: " + Word.of(of.mean()) + ", deviation: " + Word.of(of.deviation());
  }

  /** The label has a scaling, or else classes. */
  private static String draft(
      String name,
      List<String> features,
      String label,
      String scaling,
      ClassOrder order,
      boolean repeatsPersons,
      Integer sites) {
    boolean number = scaling != null;
    String job =
        """
        # A draft: read it before it goes anywhere. Every site and the coordinator will see it.
        # Sites add their common values, except under noise. Take out every column that is not
        # known yet when a prediction is needed. All keys: docs/reference/tables.md
        # %s
        name: %s
        data:
          # knots: where a number's effect may bend. gap: what an empty cell becomes; without it,
          # its row is left out. unseen: what any other value of a category becomes.
          features:
            %s
          label: {name: %s, %s%s
        model: {preset: %s}  # or mlp
        %s\
        """
            .formatted(
                FOR_EFFECTS,
                Word.yaml(name),
                String.join("\n    ", features),
                Word.yaml(label),
                number
                    ? scaling + "}"
                    : ("classes: " + words(order.classes()) + "}\n  " + order.remark()).strip(),
                repeatsPersons ? "\n  " + PATIENT_IDS : "",
                number ? "linear-regression" : "logistic-regression",
                sites == null ? "" : "round: {cohort: " + sites + "}  # how many sites\n");
    JobSpec unusedValid = JobSpec.fromYaml(job);
    return job;
  }

  /** A job's name like a word, if that makes one. */
  static String nameOf(String word, String otherwise) {
    String plain =
        word.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", " ").strip().replace(' ', '-');
    return plain.matches(".{1,63}") ? plain : otherwise;
  }

  /** One spelling of each value, sorted. Which of several was chosen does not change the order. */
  static List<String> values(Map<String, Long> spellings) {
    Set<String> merged = Vocabulary.merged(spellings).keySet();
    return merged.stream()
        .map(Words::tidy)
        .map(value -> Normalizer.normalize(value, Normalizer.Form.NFC))
        .sorted(String.CASE_INSENSITIVE_ORDER.thenComparing(Comparator.naturalOrder()))
        .toList();
  }

  static String words(Collection<String> values) {
    return values.stream().map(Word::yaml).toList().toString();
  }
}
