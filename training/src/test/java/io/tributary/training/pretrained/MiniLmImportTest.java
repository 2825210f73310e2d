package io.tributary.training.pretrained;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import ai.onnxruntime.OrtEnvironment;
import ai.onnxruntime.OrtSession;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.NormRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.ModelEngines;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.pretrained.checkpoint.ImportOptions;
import io.tributary.training.tokens.HuggingFaceTextTokenizer;
import io.tributary.training.tokens.TextTokenizer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * all-MiniLM-L6-v2 from the hub: what the mapped weights compute is what ONNX Runtime computes from
 * its ONNX file.
 */
@Tag("slow")
class MiniLmImportTest {
  private static final int BATCH = 8;

  @TempDir static Path directory;
  private static PretrainedModel model;
  private static TextTokenizer tokenizer;

  /** What ONNX Runtime computes for each of the sentences. */
  private static final Map<String, double[]> THEIRS = new HashMap<>();

  @BeforeAll
  static void importIt() throws Exception {
    model = PretrainedImport.read(MiniLm.directory(), ImportOptions.DEFAULTS);
    model.write(directory.resolve("model"));
    tokenizer = HuggingFaceTextTokenizer.open(directory.resolve("model/tokenizer.json"));
    try (OrtEnvironment environment = OrtEnvironment.getEnvironment();
        OrtSession.SessionOptions options = new OrtSession.SessionOptions()) {
      options.setIntraOpNumThreads(1); // more threads spin while they wait for a busy core
      try (OrtSession session = environment.createSession(MiniLm.onnx().toString(), options)) {
        for (String sentence : MiniLm.SENTENCES) {
          TokenWindow window = TokenWindow.of(tokenizer, 128, sentence);
          THEIRS.put(sentence, OnnxSentences.embedding(environment, session, window));
        }
      }
    }
  }

  @AfterAll
  static void forgetIt() {
    tokenizer.close();
    model = null;
  }

  @Test
  void itsPartsAreThoseOfItsConfiguration() {
    TransformerConfig config = model.config();
    assertThat(config.vocabularySize()).isEqualTo(30522);
    assertThat(config.width()).isEqualTo(384);
    assertThat(config.layers()).isEqualTo(6);
    assertThat(config.heads()).isEqualTo(12);
    assertThat(config.feedForwardWidth()).isEqualTo(1536);
    assertThat(config.contextLength()).isEqualTo(512);
    assertThat(config.stack()).isEqualTo(Stack.ENCODER);
    assertThat(config.norm())
        .isEqualTo(new NormRules(NormRules.Kind.LAYER_NORM, NormRules.Place.AFTER, 1e-12));
    assertThat(config.feedForward().kind()).isEqualTo(FeedForwardRules.Kind.GELU_ERF);
    assertThat(config.head().kind()).isEqualTo(HeadRules.Kind.MASKED_LM);
    assertThat(config.tokenizer()).isEqualTo(tokenizer.digest());
    assertThat(model.leftOut())
        .containsExactlyInAnyOrder("pooler.dense.bias", "pooler.dense.weight");
    assertThat(model.fresh()).isEmpty();
    // Those of the encoder but the second token type's, since the first is part of the positions.
    assertThat(config.layout().parameterCount()).isEqualTo(22_565_376 - 2 * 384);
  }

  @Test
  void sentenceEmbeddingsAgreeWithOnnxRuntime() {
    NaiveEncoder encoder = new NaiveEncoder(model.config(), model.weights());
    assertThat(MiniLm.SENTENCES).hasSizeGreaterThanOrEqualTo(20);
    for (String sentence : MiniLm.SENTENCES) {
      double[] ours = encoder.embedding(ids(sentence));
      double[] theirs = THEIRS.get(sentence);
      for (int i = 0; i < ours.length; i++) {
        assertThat(ours[i]).as("%s, dimension %d", sentence, i).isCloseTo(theirs[i], within(1e-5));
      }
    }
  }

  /** A classifier whose matrix is the identity answers with the mean of the last layer. */
  @Test
  void theEnginesSentenceEmbeddingsAgreeWithOnnxRuntime() throws Exception {
    int width = model.config().width();
    ImportOptions options =
        new ImportOptions(
            HeadRules.Kind.CLASSIFICATION, width, HeadRules.Pooling.MEAN, 128, false, 42);
    PretrainedModel pooled = PretrainedImport.read(MiniLm.directory(), options);
    int classifier = (int) pooled.config().layout().tensor("classifier.weight").offset();
    for (int row = 0; row < width; row++) {
      for (int column = 0; column < width; column++) {
        pooled.weights()[classifier + row * width + column] = row == column ? 1 : 0;
      }
    }
    try (LanguageModelEngine engine = ModelEngines.open(pooled.config(), BATCH, false)) {
      TokenBatch batch = TokenBatch.of(pooled.config(), BATCH);
      for (int first = 0; first < MiniLm.SENTENCES.size(); first += BATCH) {
        int count = Math.min(BATCH, MiniLm.SENTENCES.size() - first);
        List<TokenWindow> filled =
            MiniLm.SENTENCES.subList(first, first + count).stream()
                .map(text -> TokenWindow.of(tokenizer, 128, text))
                .toList();
        batch.clear();
        for (int i = 0; i < count; i++) {
          for (int t = 0; t < filled.get(i).present(); t++) {
            batch.setInput(i, t, filled.get(i).id(t));
          }
        }
        float[] means = engine.logits(pooled.weights(), batch);
        for (int i = 0; i < count; i++) {
          double[] ours = normalised(means, i * width, width);
          double[] theirs = THEIRS.get(MiniLm.SENTENCES.get(first + i));
          for (int j = 0; j < width; j++) {
            assertThat(ours[j])
                .as("sentence %d, dimension %d", first + i, j)
                .isCloseTo(theirs[j], within(1e-4));
          }
        }
      }
    }
  }

  private static double[] normalised(float[] values, int from, int length) {
    double square = 0;
    for (int i = 0; i < length; i++) {
      square += (double) values[from + i] * values[from + i];
    }
    double[] result = new double[length];
    for (int i = 0; i < length; i++) {
      result[i] = values[from + i] / Math.sqrt(square);
    }
    return result;
  }

  @Test
  void similarSentencesAreNear() {
    NaiveEncoder encoder = new NaiveEncoder(model.config(), model.weights());
    double[] cat = encoder.embedding(ids("The cat sat on the mat."));
    double[] feline = encoder.embedding(ids("A feline rested upon a rug."));
    double[] rates = encoder.embedding(ids("Interest rates rose again this quarter."));
    assertThat(dot(cat, feline)).isGreaterThan(0.5);
    assertThat(dot(cat, rates)).isLessThan(0.15);
  }

  private static int[] ids(String text) {
    TokenWindow window = TokenWindow.of(tokenizer, 128, text);
    return Arrays.copyOf(window.ids(), window.present());
  }

  private static double dot(double[] a, double[] b) {
    double sum = 0;
    for (int i = 0; i < a.length; i++) {
      sum += a[i] * b[i];
    }
    return sum;
  }
}
