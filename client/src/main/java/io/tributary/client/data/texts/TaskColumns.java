package io.tributary.client.data.texts;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.files.JsonRows;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Knows the usual names of the columns of tagged words, of spans and of pairs of texts. */
public final class TaskColumns {
  private static final List<String> WORDS = List.of("tokens", "words");
  private static final List<String> TAGS = List.of("ner_tags", "tags", "labels", "ner", "label");
  private static final List<String> SPANS = List.of("spans", "entities", "label", "labels");
  private static final List<String> LABELS =
      List.of("label", "labels", "score", "similarity", "is_duplicate", "rating");
  private static final List<List<String>> PAIRS =
      List.of(
          List.of("text", "text_pair"),
          List.of("text1", "text2"),
          List.of("text_a", "text_b"),
          List.of("sentence1", "sentence2"),
          List.of("premise", "hypothesis"),
          List.of("question1", "question2"),
          List.of("query", "passage"));

  private final Set<String> wordLists = new HashSet<>();
  private final Set<String> spanLists = new HashSet<>();
  private final Set<String> phrases = new HashSet<>();

  TaskColumns() {}

  /** The two columns of a pair among these, by their usual names. */
  public static Optional<List<String>> pairIn(Collection<String> names) {
    Vocabulary known = Vocabulary.ofNames(names);
    return PAIRS.stream().filter(pair -> pair.stream().allMatch(known::contains)).findFirst();
  }

  /** The columns that may hold lists: the usual ones, and those that a source names. */
  static List<String> lists(DataSource stated) {
    return Stream.of(WORDS, TAGS, SPANS, JsonTexts.keys(stated)).flatMap(List::stream).toList();
  }

  /** Notes what one of the first rows holds under a key. */
  void sample(String key, JsonRows.Value value) {
    if (!JsonTexts.isList(value)) {
      sampleCell(key, value.cell());
    } else if (value.tree().path(0).isContainerNode()
        || (value.tree().isEmpty() && !TAGS.contains(key))) {
      spanLists.add(key);
    } else if (!value.tree().isEmpty()) {
      wordLists.add(key);
    }
  }

  void sampleCell(String column, String cell) {
    if (cell.strip().contains(" ")) {
      phrases.add(Words.nameKey(column));
    }
  }

  /** The columns of the text: words with tags, or a pair, or {@code text}, or words alone. */
  List<String> text(Set<String> names) {
    Optional<String> words = first(WORDS, wordLists::contains);
    boolean plain = Vocabulary.ofNames(names).contains(TextColumns.TEXT);
    if (words.isPresent() && (!plain || first(TAGS, wordLists::contains).isPresent())) {
      return List.of(words.get());
    }
    return pairIn(names).orElse(List.of(TextColumns.TEXT));
  }

  /** The column of the tags or spans that go with a text. */
  private Optional<String> annotations(List<String> text) {
    return wordLists.contains(text.get(0))
        ? first(TAGS, wordLists::contains)
        : first(SPANS, spanLists::contains);
  }

  /** The same, or else the column with a usual name of labels. */
  Optional<String> label(List<String> text, Set<String> names) {
    return annotations(text).or(() -> first(LABELS, Vocabulary.ofNames(names)::contains));
  }

  /**
   * Whether the rows plainly are no table: they have tags or spans, or a pair of phrases with only
   * a label and ids beside it.
   */
  boolean areEvident(Set<String> names, Predicate<String> isId) {
    List<String> text = text(names);
    if (text.size() == 1) {
      return annotations(text).isPresent() && Vocabulary.ofNames(names).contains(text.get(0));
    }
    return text.stream().map(Words::nameKey).allMatch(phrases::contains)
        && names.stream().filter(name -> !name.isEmpty() && !isId.test(name)).count() <= 3;
  }

  private static Optional<String> first(List<String> names, Predicate<String> fits) {
    return names.stream().filter(fits).findFirst();
  }
}
