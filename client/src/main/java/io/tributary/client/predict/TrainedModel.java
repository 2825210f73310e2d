package io.tributary.client.predict;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.KebabCase;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.common.usage.Require;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.hub.Hub;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * A model to predict with. It is immutable, and safe on any thread.
 *
 * <pre>{@code
 * TrainedModel model = TrainedModel.open(Path.of("run"));
 * try (var predictor = model.textPredictor(Prediction.Classification.class)) {
 *   String label = predictor.predict("My card has not arrived.").label();
 * }
 * }</pre>
 *
 * <p>If the model has another input or result, a {@link UserErrorException} names the right call.
 */
public final class TrainedModel {
  private enum Input {
    TEXT,
    PAIR,
    IMAGE,
    ROW
  }

  private final AskedModel model;
  private final OutputDecoder outputs;

  private TrainedModel(AskedModel asked) {
    asked.requirePredicts();
    float[] weights = asked.weights().get(); // a running job deletes them after its next rounds
    this.model = asked.with(weights);
    this.outputs = new OutputDecoder(model, null);
  }

  /**
   * Opens a model directory, the output of a simulation, or a Hugging Face directory with a trained
   * head.
   */
  public static TrainedModel open(Path directory) {
    Require.that(
        Files.isDirectory(directory),
        directory.toAbsolutePath()
            + " is no directory: name that of a model, or call fromHub for a name on the Hugging Face hub");
    return MissingLibraries.explained(
        () -> new TrainedModel(AskedModel.at(ModelDirectory.at(directory).path())));
  }

  /** Opens a Hugging Face model with a trained head by its name, and downloads it if need be. */
  public static TrainedModel fromHub(String name) {
    Require.that(
        Hub.isName(name),
        name
            + " is no name on the Hugging Face hub: write OWNER/MODEL, or call open for a directory");
    return MissingLibraries.explained(
        () -> new TrainedModel(AskedModel.ofHuggingFace(Path.of(name))));
  }

  /** For the commands, which have opened the model already. */
  public static TrainedModel of(AskedModel asked) {
    return MissingLibraries.explained(() -> new TrainedModel(asked));
  }

  /** Returns its classes, labels or tags; none for a number or a language model. */
  public List<String> classes() {
    return outputs.classes();
  }

  /**
   * Makes a predictor for texts. A language model writes up to 200 of its likeliest tokens, or
   * 2,000 if it was trained to think.
   */
  public <P extends Prediction> Predictor<String, P> textPredictor(Class<P> result) {
    if (writes()) {
      return textPredictor(result, GenerationPredictor.usualMaxTokens(model));
    }
    return predictor(
        Input.TEXT,
        result,
        () ->
            outputs.type() == Prediction.Entities.class
                ? new EntityPredictor(model)
                : TextPredictor.ofTexts(model, outputs));
  }

  private boolean writes() {
    return outputs.type() == Prediction.Generation.class;
  }

  /** Makes a predictor for conversations with a language model. */
  public ChatPredictor chatPredictor() {
    Require.that(writes(), "the model " + model.path() + " writes no text: call another predictor");
    return new ChatPredictor(MissingLibraries.explained(() -> new LanguageModel(model)));
  }

  /** The same for a language model, whose answers may have so many tokens. */
  public <P extends Prediction> Predictor<String, P> textPredictor(Class<P> result, int maxTokens) {
    Require.that(writes(), "the model " + model.path() + " writes no text: leave out maxTokens");
    Require.range("maxTokens", maxTokens, 1, GenerationSettings.MAX_LENGTH);
    return predictor(
        Input.TEXT,
        result,
        () -> new GenerationPredictor(model, LanguageModel.chats(model), maxTokens));
  }

  /** Makes a predictor for pairs of texts. */
  public <P extends Prediction> Predictor<TextPair, P> pairPredictor(Class<P> result) {
    return predictor(Input.PAIR, result, () -> TextPredictor.ofPairs(model, outputs));
  }

  /**
   * Makes a predictor for the bytes of image files. Of several frames it answers the first, with a
   * note.
   */
  public <P extends Prediction> Predictor<byte[], P> imagePredictor(Class<P> result) {
    return predictor(
        Input.IMAGE,
        result,
        () ->
            model.description().table() == null
                ? new ImagePredictor(model, outputs)
                : new PixelPredictor(model, outputs));
  }

  /**
   * Makes a predictor for rows, by the job's column names and in its units. A value is a Boolean, a
   * number or a text; null, NaN and the empty text are missing. A row needs a key for each of the
   * model's columns.
   */
  public <P extends Prediction> Predictor<Map<String, ?>, P> rowPredictor(Class<P> result) {
    return predictor(Input.ROW, result, () -> RowPredictor.of(model, outputs));
  }

  private <I, P extends Prediction> Predictor<I, P> predictor(
      Input asked, Class<P> result, Supplier<Predictor<I, Prediction>> open) {
    boolean alsoPairs =
        asked == Input.PAIR
            && input() == Input.TEXT
            && !model.description().textConfig().head().perToken()
            && model.mayReadPairs();
    Require.that(
        (asked == input() || alsoPairs) && result.isAssignableFrom(outputs.type()),
        "the model %s has another input or result: call %sPredictor(Prediction.%s.class)"
            .formatted(
                model.path(),
                KebabCase.of(alsoPairs ? asked : input()),
                outputs.type().getSimpleName()));
    // A language model has its own thread, on which calls share steps.
    return new CheckedPredictor<>(
        writes() ? MissingLibraries.explained(open) : new SharedPredictor<>(open), result);
  }

  private Input input() {
    ModelConfig config = model.description().config();
    if (VisionRules.of(config).isPresent()
        || (config instanceof TableConfig table && table.image() != null)) {
      return Input.IMAGE;
    }
    if (config instanceof TextModelConfig text) {
      return text.head().pairs() == null ? Input.TEXT : Input.PAIR;
    }
    return Input.ROW;
  }
}
