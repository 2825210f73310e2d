package io.tributary.cli.predict;

import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.texts.TextRows;
import io.tributary.client.predict.AskedModel;
import io.tributary.client.predict.EntityPredictor;
import io.tributary.client.predict.Prediction;
import io.tributary.client.train.data.Target;
import io.tributary.client.train.data.TargetReader;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.Objective;
import io.tributary.common.store.Json;
import io.tributary.common.tags.MatchCounter;
import io.tributary.common.tags.Tag;
import io.tributary.common.tags.TagSet;
import io.tributary.training.TextTagger;
import io.tributary.training.examples.WordTags;
import java.io.IOException;
import java.io.Writer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A tagger's answers as JSON Lines, and its scores on the rows that bring their own entities. */
final class EntityAnswers {
  /** What JSON lets stand, but a terminal obeys or a reader of lines splits at. */
  private static final Pattern UNPRINTABLE =
      Pattern.compile("[\\x7f-\\x9f\\u2028-\\u202e\\u2066-\\u2069]");

  /** An entity by code points, with the mean probability of its words' tags. */
  record Entity(String text, String label, int start, int end, double score) {}

  private final List<String> classes;
  private final TagSet tags;
  private final TargetReader targets;
  private final EntityPredictor predictor;
  private final MatchCounter matches;
  private long scoredWords;
  private int unscored;
  private int texts;
  private long entities;

  EntityAnswers(AskedModel model, EntityPredictor predictor) {
    this.classes = model.classes();
    this.tags = new TagSet(classes);
    this.targets = new TargetReader(model.description().textConfig().head(), classes);
    this.predictor = predictor;
    this.matches = new MatchCounter(tags.types().size());
  }

  void write(List<TextRows.Row> rows, Writer out) {
    var words =
        predictor.tag(
            rows.stream()
                .map(row -> new TextTagger.Input(row.text().text(), row.text().words()))
                .toList());
    try {
      for (int i = 0; i < rows.size(); i++) {
        out.write(line(rows.get(i), words.get(i)));
      }
    } catch (IOException e) {
      throw AnswerCsv.unwritable(e);
    }
  }

  /** The row as it came, with its prediction. */
  private String line(TextRows.Row row, List<TextTagger.Tagged> words) {
    AnnotatedText text = row.text();
    List<Entity> found =
        predictor.entities(text.text(), words).entities().stream()
            .map(each -> entity(text.text(), each))
            .toList();
    texts++;
    entities += found.size();
    score(text, words);
    Map<String, Object> fields = new LinkedHashMap<>(row.fields());
    fields.put("prediction", found);
    if (!text.words().isEmpty()) {
      Map<Integer, String> byStart =
          words.stream()
              .collect(
                  Collectors.toMap(word -> word.word().start(), word -> classes.get(word.tag())));
      fields.put(
          "predicted_tags",
          text.words().stream()
              .map(word -> byStart.getOrDefault(word.start(), Tag.OUTSIDE))
              .toList());
    }
    return UNPRINTABLE
            .matcher(Json.of(fields))
            .replaceAll(match -> "\\\\u%04x".formatted((int) match.group().charAt(0)))
        + "\n";
  }

  static Entity entity(String text, Prediction.Entity found) {
    return new Entity(
        found.text(),
        found.label(),
        text.codePointCount(0, found.start()),
        text.codePointCount(0, found.end()),
        Math.rint(found.probability() * 1e4) / 1e4);
  }

  private void score(AnnotatedText text, List<TextTagger.Tagged> words) {
    if (targets.read(text) instanceof Target.Entities expected) {
      WordTags right =
          new WordTags(
              words.stream().map(TextTagger.Tagged::word).toList(), expected.spans(), tags);
      if (right.isComplete()) {
        matches.addTags(
            tags, right.indices(), words.stream().mapToInt(TextTagger.Tagged::tag).toArray());
        scoredWords += words.size();
        return;
      }
    }
    unscored++;
  }

  int texts() {
    return texts;
  }

  /** For people: what was found, and how well. */
  String summary() {
    String found = "Found " + entities + " entities in " + texts + " texts";
    if (scoredWords == 0) {
      return found;
    }
    return found
        + "; against the file's own: "
        + new AnswerSums(matches.counts(), List.of())
            .scoresByF1(Objective.TOKEN_CLASSIFICATION, classes, scoredWords)
            .sentence()
        + (unscored == 0
            ? ""
            : "; not scored: "
                + unscored
                + " texts without tags, or with types that the model lacks");
  }
}
