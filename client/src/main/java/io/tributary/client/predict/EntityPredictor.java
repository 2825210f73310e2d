package io.tributary.client.predict;

import io.tributary.common.tags.TagSet;
import io.tributary.training.TextTagger;
import io.tributary.training.tokens.HuggingFaceTextTokenizer;
import io.tributary.training.tokens.TextTokenizer;
import java.util.List;

/** Finds the named entities of texts. */
public final class EntityPredictor implements Predictor<String, Prediction> {
  private final TagSet tags;
  private final TextTokenizer tokenizer;
  private final TextTagger tagger;

  public EntityPredictor(AskedModel model) {
    this.tags = new TagSet(model.classes());
    this.tokenizer = model.openTokenizer();
    try {
      this.tagger =
          new TextTagger(model.description().textConfig(), model.weights().get(), tokenizer, tags);
    } catch (RuntimeException e) {
      tokenizer.close();
      throw e;
    }
  }

  public TextTokenizer tokenizer() {
    return tokenizer;
  }

  @Override
  public List<Prediction> predictAll(List<? extends String> texts) {
    var words =
        tag(texts.stream()
                .filter(EntityPredictor::fits)
                .map(text -> new TextTagger.Input(text, List.of()))
                .toList())
            .iterator();
    return texts.stream()
        .<Prediction>map(text ->
            fits(text)
                ? entities(text, words.next())
                : new Prediction.Unanswered(
                    "the text has %d characters but may have %d: cut it into parts"
                        .formatted(text.length(), HuggingFaceTextTokenizer.MAX_TEXT)))
        .toList();
  }

  private static boolean fits(String text) {
    return text.length() <= HuggingFaceTextTokenizer.MAX_TEXT;
  }

  /** Returns the tag of each word, for a caller that has its own words or scores the tags. */
  public List<List<TextTagger.Tagged>> tag(List<TextTagger.Input> texts) {
    return tagger.tag(texts);
  }

  public Prediction.Entities entities(String text, List<TextTagger.Tagged> words) {
    return new Prediction.Entities(
        tags.entities(words.stream().mapToInt(TextTagger.Tagged::tag)).stream()
            .map(span -> entity(text, span.label(), words.subList(span.start(), span.end())))
            .toList(),
        "");
  }

  private static Prediction.Entity entity(
      String text, String label, List<TextTagger.Tagged> words) {
    int start = words.get(0).word().start();
    int end = words.get(words.size() - 1).word().end();
    return new Prediction.Entity(
        text.substring(start, end),
        label,
        start,
        end,
        words.stream().mapToDouble(TextTagger.Tagged::probability).average().orElseThrow());
  }

  @Override
  public void close() {
    tagger.close();
    tokenizer.close();
  }
}
