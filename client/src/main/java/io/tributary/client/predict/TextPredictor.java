package io.tributary.client.predict;

import io.tributary.common.config.OneLine;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.usage.Require;
import io.tributary.training.ModelLogits;
import io.tributary.training.examples.TextInput;
import io.tributary.training.tokens.TextTokenizer;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Predicts a class, labels or a number for texts.
 *
 * @param <I> a text, or a pair
 */
public final class TextPredictor<I> implements Predictor<I, Prediction> {
  private final HeadRules head;
  private final OutputDecoder outputs;
  private final TextTokenizer tokenizer;
  private final Function<I, TextInput> encode;
  private final ModelLogits logits;

  private TextPredictor(
      AskedModel model,
      OutputDecoder outputs,
      boolean pairs,
      BiFunction<TextInput.Encoder, I, TextInput> encode) {
    TextModelConfig config = model.description().textConfig();
    this.head = config.head();
    this.outputs = outputs;
    this.tokenizer = model.openTokenizer();
    try {
      TextInput.Encoder encoder =
          Require.checked(() -> new TextInput.Encoder(tokenizer, config, pairs));
      this.encode = input -> encode.apply(encoder, input);
      this.logits = new ModelLogits(config, model.weights().get());
    } catch (RuntimeException e) {
      tokenizer.close();
      throw e;
    }
  }

  public static TextPredictor<String> ofTexts(AskedModel model, OutputDecoder outputs) {
    return new TextPredictor<>(
        model, outputs, false, (encoder, text) -> encoder.single(unlessBlank(text)));
  }

  public static TextPredictor<TextPair> ofPairs(AskedModel model, OutputDecoder outputs) {
    return new TextPredictor<>(
        model,
        outputs,
        true,
        (encoder, pair) -> encoder.pair(unlessBlank(pair.first()), unlessBlank(pair.second())));
  }

  /** Training reads a blank cell as empty, although some tokenizers have tokens for spaces. */
  private static String unlessBlank(String text) {
    return text.isBlank() ? "" : text;
  }

  public TextTokenizer tokenizer() {
    return tokenizer;
  }

  @Override
  public List<Prediction> predictAll(List<? extends I> inputs) {
    Prediction[] all = new Prediction[inputs.size()];
    logits.compute(
        all.length,
        sink ->
            IntStream.range(0, all.length)
                .forEach(i -> add(inputs.get(i), sink, answer -> all[i] = answer)));
    return List.of(all);
  }

  private void add(I text, ModelLogits.Sink sink, Consumer<Prediction> callback) {
    TextInput input;
    try {
      input = encode.apply(text);
    } catch (IllegalArgumentException tooLong) {
      callback.accept(new Prediction.Unanswered(OneLine.of(tooLong)));
      return;
    }
    if (input.isEmpty()) {
      callback.accept(new Prediction.Unanswered("no text"));
      return;
    }
    String note = input.truncated() ? "truncated to model.context-length" : "";
    sink.add(
        one -> input.fill(one, 0),
        rows -> callback.accept(outputs.ofLogits(head, rows.get(0), note)));
  }

  @Override
  public void close() {
    logits.close();
    tokenizer.close();
  }
}
