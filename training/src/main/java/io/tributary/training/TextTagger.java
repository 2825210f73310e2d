package io.tributary.training;

import io.tributary.common.model.Span;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.tags.TagDecoder;
import io.tributary.common.tags.TagSet;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.TaggedText;
import io.tributary.training.examples.TextInput;
import io.tributary.training.examples.TextWords;
import io.tributary.training.pretrained.internal.heads.ConstrainedTags;
import io.tributary.training.tokens.TextTokenizer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** Asks a model for the tags of one text after the other, however long. Confined to one thread. */
public final class TextTagger implements AutoCloseable {
  /** A word with the index of its tag. */
  public record Tagged(TextWords.Word word, int tag, double probability) {}

  private final float[] weights;
  private final TagSet tags;
  private final TagDecoder decoder;
  private final TextInput.Encoder encoder;
  private final TokenBatch batch;
  private final LanguageModelEngine engine;

  /** Loads the maths library; the tokenizer stays the caller's. */
  public TextTagger(TextModelConfig config, float[] weights, TextTokenizer tokenizer, TagSet tags) {
    this.weights = weights;
    this.tags = tags;
    this.decoder = new TagDecoder(tags, ConstrainedTags.suit(config));
    this.encoder = new TextInput.Encoder(tokenizer, config, false);
    this.batch = TokenBatch.of(config, 1);
    this.engine = ModelEngines.open(config, 1, false);
  }

  /** Tags the given words of a text, or if there are none, those that {@link TextWords} finds. */
  public List<Tagged> tag(String text, List<Span> given) {
    TextWords words = new TextWords(encoder, text, given);
    TaggedText asked = new TaggedText(encoder, words, new int[words.words().size()], tags);
    List<float[]> logits = new ArrayList<>();
    for (int window = 0; window < asked.windows(); window++) {
      batch.clear();
      asked.fill(window, false, batch, 0);
      engine.logitsAtTargets(weights, batch, (ofWord, slot) -> logits.add(ofWord.clone()));
    }
    decoder.clear();
    logits.forEach(decoder::add);
    int[] chosen = decoder.tags();
    return IntStream.range(0, chosen.length)
        .mapToObj(
            i -> new Tagged(words.words().get(i), chosen[i], probability(logits.get(i), chosen[i])))
        .toList();
  }

  private static double probability(float[] logits, int tag) {
    return 1
        / IntStream.range(0, logits.length)
            .mapToDouble(i -> Math.exp((double) logits[i] - logits[tag]))
            .sum();
  }

  @Override
  public void close() {
    engine.close();
  }
}
