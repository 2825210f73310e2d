package io.tributary.client.draft;

import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.Markup;
import io.tributary.client.data.Records;
import io.tributary.client.data.cells.LabelCells;
import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.texts.LabelLayout;
import io.tributary.client.train.data.TargetReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.head.ClassMatch;
import io.tributary.common.job.Objective;
import io.tributary.common.tags.Tag;
import io.tributary.common.usage.Require;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds out from labelled texts what a job can learn, and drafts its {@code data} for all but plain
 * classes.
 */
final class TaskDraft {
  /** Whole numbers with more values than this are a quantity, unless they are numbered classes. */
  private static final int MOST_CODES = 20;

  private final Supplier<Stream<AnnotatedText>> texts;
  private final LabelLayout layout;
  private final Path from;
  private final long[] persons;
  private final RareValues rare;

  /**
   * An image counts as an empty text with its label.
   *
   * @param persons the person of each text, or {@link Records#NOBODY}
   */
  TaskDraft(
      Supplier<Stream<AnnotatedText>> texts,
      LongStream persons,
      LabelLayout layout,
      Path from,
      RareValues rare) {
    this.persons = persons.toArray();
    this.rare = rare;
    this.texts = texts;
    this.layout = layout;
    this.from = from;
  }

  Stream<AnnotatedText> texts() {
    return texts.get();
  }

  /**
   * Returns those of the classes or entity types that the draft lists.
   *
   * @param known those of the model that the job continues, which tell nothing of these texts
   */
  List<String> listed(List<String> classes, List<String> known, Objective objective) {
    List<String> labels = new ArrayList<>();
    LongStream.Builder holders = LongStream.builder();
    Iterator<AnnotatedText> all = texts().iterator();
    for (int text = 0; all.hasNext(); text++) {
      for (String label : labelsOf(all.next(), objective).toList()) {
        labels.add(label);
        holders.add(persons[text] == Records.NOBODY ? text : persons[text]);
      }
    }
    Persons of = new Persons(holders.build());
    rare.requireMany(of);
    List<String> few = ClassMatch.beside(of.rare(classes, labels::get), known);
    return rare.listed(
        "the label", classes, few, of.min(), objective == Objective.CLASSIFICATION ? 2 : 1);
  }

  private Stream<String> labelsOf(AnnotatedText text, Objective objective) {
    if (objective == Objective.TOKEN_CLASSIFICATION) {
      return typesOf(text);
    }
    return objective == Objective.MULTI_LABEL || layout == LabelLayout.ONE_HOT
        ? labelSetOf(text)
        : cellOf(text);
  }

  /** The labels of the texts that have just one. */
  Stream<String> labels() {
    return layout == LabelLayout.ONE_HOT ? labelSets() : cells();
  }

  private Stream<String> cells() {
    return texts().flatMap(TaskDraft::cellOf);
  }

  private static Stream<String> cellOf(AnnotatedText text) {
    return Stream.ofNullable(text.label()).filter(label -> !Words.isMissing(label));
  }

  /** The stated objective if the texts can serve it, or with null the likeliest. */
  Objective objective(@Nullable Objective stated) {
    Set<Markup.Kind> kinds = texts().map(text -> text.markup().kind()).collect(Collectors.toSet());
    List<Objective> possible =
        kinds.contains(Markup.Kind.WORDS) || kinds.contains(Markup.Kind.ENTITIES)
            ? List.of(Objective.TOKEN_CLASSIFICATION)
            : kinds.contains(Markup.Kind.LABELS) && layout != LabelLayout.ONE_HOT
                ? List.of(Objective.MULTI_LABEL)
                : List.of(Objective.CLASSIFICATION, Objective.MULTI_LABEL, Objective.REGRESSION);
    if (stated != null) {
      Require.that(
          possible.contains(stated),
          "--objective is %s but the labels of %s serve %s: leave it out, or name another --label"
              .formatted(stated, from, possible));
      return stated;
    }
    if (possible.size() == 1) {
      return possible.get(0);
    }
    if (layout == LabelLayout.ONE_HOT) {
      return Objective.CLASSIFICATION;
    }
    if (layout == LabelLayout.COLUMNS || cellsHoldSeveralLabels()) {
      return Objective.MULTI_LABEL;
    }
    return areQuantities() ? Objective.REGRESSION : Objective.CLASSIFICATION;
  }

  /**
   * A separator may also be part of a name. So one of a cell's parts must occur in another cell
   * too, and after a mere comma it must occur alone.
   */
  private boolean cellsHoldSeveralLabels() {
    Set<String> cells = labels().map(String::strip).collect(Collectors.toSet());
    Set<String> seen = new HashSet<>();
    for (String cell : cells) {
      List<String> parts = LabelCells.WITHOUT_CLASSES.split(cell);
      if (parts.size() > 1 && !Numeral.of(cell).isNumber()) {
        boolean commas = !cell.matches("(?s).*[;|].*");
        if (parts.stream()
            .distinct()
            .anyMatch(part -> cells.contains(part) || (!commas && !seen.add(part)))) {
          return true;
        }
      }
    }
    return cells.stream().anyMatch(cell -> cell.matches("(?s)\\[(['\"].*|.*,.*)?]"))
        || (!cells.isEmpty() && cells.stream().allMatch(cell -> cell.matches("(?s)\\[.*]")));
  }

  /** Returns the draft's line on cells that might be one name each; empty if there are none. */
  String splitRemark() {
    return layout == LabelLayout.ONE_COLUMN
            && labels()
                .anyMatch(cell ->
                    !cell.startsWith("[") && LabelCells.WITHOUT_CLASSES.split(cell).size() > 1)
        ? JobDraft.ASSUMED
            + "the signs , ; and | separate labels. If each cell names one class, add --objective classification\n"
        : "";
  }

  /** Returns the draft's line on classes that might be several labels; empty if there are none. */
  String unsplitRemark() {
    if (layout == LabelLayout.ONE_HOT) {
      return JobDraft.ASSUMED
          + "the label columns are one class, because each row has exactly one 1. If a row may have none or several, add --objective multi-label\n";
    }
    return labels().anyMatch(cell -> cell.contains(";") || cell.contains("|"))
        ? JobDraft.ASSUMED
            + "the signs ; and | are parts of names. If they separate labels, add --objective multi-label\n"
        : "";
  }

  private boolean areQuantities() {
    double[] values =
        labels().mapToDouble(label -> Numeral.of(label).value()).distinct().sorted().toArray();
    return Arrays.stream(values).noneMatch(Double::isNaN)
        && (Arrays.stream(values).anyMatch(value -> value != Math.rint(value))
            || (values.length > MOST_CODES && values[values.length - 1] > values.length));
  }

  /** Each label of each text that may have several. */
  Stream<String> labelSets() {
    return texts().flatMap(TaskDraft::labelSetOf);
  }

  private static Stream<String> labelSetOf(AnnotatedText text) {
    return Stream.concat(
        text.markup().labels().stream(),
        cellOf(text).flatMap(cell -> LabelCells.WITHOUT_CLASSES.split(cell).stream()));
  }

  private static Stream<String> typesOf(AnnotatedText text) {
    return text.markup().labels().stream()
        .map(label -> text.words().isEmpty() ? label : Tag.of(label).type())
        .filter(type -> !type.isEmpty() && !type.equals(Tag.OUTSIDE));
  }

  /** Whether the tags mark entities, and are not such as parts of speech. */
  boolean marksEntities() {
    return texts()
        .anyMatch(text ->
            text.words().isEmpty() || text.markup().labels().stream().anyMatch(Tag::isEvident));
  }

  /** The entity types, or the tags that mark none. */
  List<String> types() {
    Map<String, Long> types =
        texts()
            .flatMap(TaskDraft::typesOf)
            .collect(Collectors.groupingBy(type -> type, TreeMap::new, Collectors.counting()));
    Require.that(
        !types.isEmpty(),
        from + " has no entity: give texts with tags such as B-PER, or with spans");
    Require.that(
        !types.keySet().stream().allMatch(type -> Numeral.of(type).isNumber()),
        from
            + " has numbers for tags: name them by data.labels in the file of --config, such as {0: O, 1: B-PER, 2: I-PER}");
    return JobDraft.values(types);
  }

  /** Mean and deviation of a number, rounded because every site sees them. */
  String scaling() {
    labels()
        .filter(label -> Float.isNaN(TargetReader.numberIn(label)))
        .findFirst()
        .ifPresent(label -> {
          throw UserErrorException.usage(
              "%s has the label %s, which is not plainly a number: write it like 1234.5"
                  .formatted(from, OneLine.of(label)));
        });
    double[] values = labels().mapToDouble(TargetReader::numberIn).toArray();
    double mean = Arrays.stream(values).average().orElse(0);
    double variance =
        Arrays.stream(values).map(value -> (value - mean) * (value - mean)).average().orElse(0);
    Require.that(variance > 0, "the labels of " + from + " are all the same: name another --label");
    BigDecimal deviation = BigDecimal.valueOf(Math.sqrt(variance)).round(new MathContext(2));
    return "{mean: %s, deviation: %s}"
        .formatted(
            BigDecimal.valueOf(mean)
                .setScale(deviation.scale(), RoundingMode.HALF_UP)
                .toPlainString(),
            deviation.toPlainString());
  }
}
