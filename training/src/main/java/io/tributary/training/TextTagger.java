package io.tributary.training;

import io.tributary.common.job.AnswerSums;
import io.tributary.common.model.Span;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.tags.TagSet;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.TaggedText;
import io.tributary.training.examples.TextInput;
import io.tributary.training.examples.TextWords;
import io.tributary.training.tokens.TextTokenizer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/** Asks a model for the tags of one text after the other, however long. Confined to one thread. */
public final class TextTagger implements AutoCloseable {
  /** A word with the index of its most probable tag. */
  public record Tagged(TextWords.Word word, int tag, double probability) {}

  private final float[] weights;
  private final TagSet tags;
  private final int classes;
  private final TextInput.Encoder encoder;
  private final TokenBatch batch;
  private final LanguageModelEngine engine;

  /** Loads the maths library; the tokenizer stays the caller's. */
  public TextTagger(TextModelConfig config, float[] weights, TextTokenizer tokenizer, TagSet tags) {
    this.weights = weights;
    this.tags = tags;
    this.classes = config.head().classes();
    this.encoder = new TextInput.Encoder(tokenizer, config, false);
    this.batch = TokenBatch.of(config, 1);
    this.engine = ModelEngines.open(config, 1, false);
  }

  /** Tags the given words of a text, or if there are none, those that {@link TextWords} finds. */
  public List<Tagged> tag(String text, List<Span> given) {
    TextWords words = new TextWords(encoder, text, given);
    TaggedText asked = new TaggedText(encoder, words, new int[words.words().size()], tags);
    List<Tagged> answers = new ArrayList<>();
    for (int window = 0; window < asked.windows(); window++) {
      batch.clear();
      asked.fill(window, false, batch, 0);
      float[] logits = engine.logits(weights, batch);
      for (int slot = 0; slot < batch.slots(); slot++) {
        if (batch.target(slot) != TokenBatch.NO_TARGET) {
          double[] values =
              IntStream.range(slot * classes, (slot + 1) * classes)
                  .mapToDouble(i -> logits[i])
                  .toArray();
          int tag = AnswerSums.mostProbable(values);
          double sum = Arrays.stream(values).map(value -> Math.exp(value - values[tag])).sum();
          answers.add(new Tagged(words.words().get(answers.size()), tag, 1 / sum));
        }
      }
    }
    return answers;
  }

  @Override
  public void close() {
    engine.close();
  }
}
