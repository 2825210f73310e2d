package io.tributary.training;

import io.tributary.common.model.Span;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.tags.TagDecoder;
import io.tributary.common.tags.TagSet;
import io.tributary.training.examples.TaggedText;
import io.tributary.training.examples.TextInput;
import io.tributary.training.examples.TextWords;
import io.tributary.training.pretrained.checkpoint.ConstrainedTags;
import io.tributary.training.tokens.TextTokenizer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Asks a model for the tags of texts, however long. Confined to one thread. */
public final class TextTagger implements AutoCloseable {
  /** A word with the index of its tag. */
  public record Tagged(TextWords.Word word, int tag, double probability) {}

  /** A text with its words, or with none if {@link TextWords} shall find them. */
  public record Input(String text, List<Span> words) {}

  private final TagSet tags;
  private final TagDecoder decoder;
  private final TextInput.Encoder encoder;
  private final ModelLogits model;

  /** Loads the maths library; the tokenizer stays the caller's. */
  public TextTagger(TextModelConfig config, float[] weights, TextTokenizer tokenizer, TagSet tags) {

    this.tags = tags;
    this.decoder = new TagDecoder(tags, ConstrainedTags.suit(config));
    this.encoder = new TextInput.Encoder(tokenizer, config, false);
    this.model = new ModelLogits(config, weights);
  }

  /** Returns the tagged words of each text. */
  public List<List<Tagged>> tag(List<Input> texts) {
    List<List<Tagged>> all = new ArrayList<>(Collections.nCopies(texts.size(), List.of()));
    model.compute(
        texts.size(),
        sink ->
            IntStream.range(0, texts.size())
                .forEach(i -> add(texts.get(i), sink, tagged -> all.set(i, tagged))));
    return all;
  }

  private void add(Input text, ModelLogits.Sink sink, Consumer<List<Tagged>> callback) {
    TextWords words = new TextWords(encoder, text.text(), text.words());
    TaggedText asked = new TaggedText(encoder, words, new int[words.words().size()], tags);
    List<float[]> logits = new ArrayList<>();
    for (int i = 0; i < asked.windows(); i++) {
      int window = i;
      sink.add(
          one -> asked.fill(window, false, one, 0),
          rows -> {
            logits.addAll(rows);
            if (window == asked.windows() - 1) {
              callback.accept(decode(words, logits));
            }
          });
    }
  }

  private List<Tagged> decode(TextWords words, List<float[]> logits) {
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
    model.close();
  }
}
