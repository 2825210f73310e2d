package io.tributary.client.train.data;

import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.Markup;
import io.tributary.client.data.cells.LabelCells;
import io.tributary.client.data.cells.NumberStyle;
import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.Span;
import io.tributary.common.tags.Tag;
import io.tributary.common.tags.TagSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Reads a text's annotations as one head needs them. No text has a bearing on another, which DP-SGD
 * relies on.
 */
public final class TargetReader {

  private final HeadRules head;
  private final List<String> classes;
  private final TagSet tags;
  private final Vocabulary known;
  private final LabelCells cells;

  /** For a head with these classes; a regression has none. */
  public TargetReader(HeadRules head, List<String> classes) {
    this.head = head;
    this.classes = classes;
    this.tags = new TagSet(classes);
    this.known = Vocabulary.ofValues(names());
    this.cells = new LabelCells(classes);
  }

  /** For a job that {@link JobSpec#readsAnnotations}. */
  public static TargetReader of(JobSpec job) {
    return new TargetReader(
        job.model().head(), Objects.requireNonNullElse(job.data().classes(), List.of()));
  }

  TagSet tags() {
    return tags;
  }

  /** The entity types, or else the classes. */
  public List<String> names() {
    return head.perToken() ? tags.types() : classes;
  }

  /** What is to be learned from a text. */
  public Target read(AnnotatedText text) {
    if (head.perToken()) {
      return entities(text.markup());
    }
    if (head.pairs() != null && !text.isPair()) {
      return unfit("are no pairs, which the job reads: name two columns by data.text (--text)");
    }
    if (head.kind() != HeadRules.Kind.REGRESSION && text.markup().kind() == Markup.Kind.LABELS) {
      List<String> labels = text.markup().labels();
      return head.kind() == HeadRules.Kind.MULTI_LABEL ? classes(labels) : oneClass(labels);
    }
    if (text.label() == null) {
      return unfit(
          "have no label of the kind that "
              + head.kind()
              + " learns: name its column by data.label (--label)");
    }
    if (Words.isMissing(text.label()) && !known.contains(text.label())) {
      return new Target.Missing();
    }
    return switch (head.kind()) {
      case MULTI_LABEL -> classes(cells.split(text.label()));
      case REGRESSION ->
          Float.isNaN(numberIn(text.label()))
              ? new Target.Unfit(
                  "have a label that is not plainly a number: write it like 1234.5",
                  List.of(text.label()))
              : new Target.Value(numberIn(text.label()));
      default -> classIn(text.label());
    };
  }

  /** A cell that is no class may list classes, as the label columns of an image do. */
  private Target classIn(String cell) {
    List<String> listed = known.contains(cell) ? List.of(cell) : cells.split(cell);
    return unknown(listed).isEmpty() ? oneClass(listed) : classes(List.of(cell));
  }

  private Target oneClass(List<String> labels) {
    return labels.size() == 1
        ? classes(labels)
        : new Target.Unfit(
            "have no label or several, but a classifier takes exactly one: correct them, or set objective: multi-label in the job",
            List.of(labels.isEmpty() ? "[]" : LabelCells.join(labels)));
  }

  /** The number in one cell; NaN if there is none, or if it may mean two, as 1,234 does. */
  public static float numberIn(String cell) {
    return Numeral.of(cell).in(NumberStyle.BY_CELL);
  }

  private Target classes(List<String> labels) {
    if (Set.copyOf(labels).size() < labels.size()
        && labels.stream().map(Words::key).allMatch(Set.of("0", "1")::contains)) {
      return unfit(
          "have a list of 0 and 1 where their labels must stand: list the names of the classes that apply");
    }
    List<String> unknown = unknown(labels);
    if (!unknown.isEmpty()) {
      return new Target.Unfit(
          "have labels that are not among the model's classes %s: correct or remove those records, map the labels by data.labels in the file of --config, or add them before training"
              .formatted(classes),
          unknown);
    }
    return new Target.Classes(labels.stream().map(known::indexOf).toList());
  }

  private List<String> unknown(List<String> labels) {
    return labels.stream().filter(label -> known.indexOf(label) < 0).distinct().toList();
  }

  private Target entities(Markup markup) {
    List<Span> spans = markup.spans();
    if (markup.kind() == Markup.Kind.NONE
        || markup.labels().contains("")
        || (markup.kind() == Markup.Kind.LABELS && !spans.isEmpty())) {
      return unfit(
          "have neither tags nor spans: set data.format: conll, or name them in JSON Lines by data.label (--label)");
    }
    if (tags.outside() == TagSet.ABSENT
        && (markup.kind() != Markup.Kind.WORDS || markup.labels().contains(Tag.OUTSIDE))) {
      return unfit(
          "have words outside of entities, but the model's classes lack the tag O: the job must set entity types as data.entities");
    }
    List<Span> entities =
        markup.kind() == Markup.Kind.WORDS
            ? tags.entities(markup.labels().stream().map(Tag::of).toList()).stream()
                .map(words ->
                    new Span(
                        spans.get(words.start()).start(),
                        spans.get(words.end() - 1).end(),
                        words.label()))
                .toList()
            : spans.stream().filter(span -> !span.label().equals(Tag.OUTSIDE)).toList();
    List<String> unknown = unknown(entities.stream().map(Span::label).toList());
    if (!unknown.isEmpty()) {
      return new Target.Unfit(
          "have tags or entity types beside the job's %s: map them by data.labels in the file of --config, to O if they do not count, or add them before training"
              .formatted(names()),
          unknown);
    }
    return new Target.Entities(
        entities.stream()
            .map(span ->
                new Span(span.start(), span.end(), names().get(known.indexOf(span.label()))))
            .toList());
  }

  static Target.Unfit unfit(String why) {
    return new Target.Unfit(why, List.of());
  }
}
