import io.tributary.common.job.*;
import io.tributary.common.model.*;
import io.tributary.transformer.decode.*;
import io.tributary.transformer.export.*;
import io.tributary.transformer.pretrained.*;
import io.tributary.transformer.tokens.*;
import java.nio.file.*;
import java.util.*;

/** Exports a model, imports it again, tokenizes and generates. */
public class TextModels {
  public static List<Object> answers(Path home) throws Exception {
    List<Object> out = new ArrayList<>();
    TextModelConfig config = ModelSpec.ofPreset("llama-tiny").textConfig();
    float[] weights = InitialWeights.create(config.layout(), 1);
    Path exported = home.resolve("exported");
    ModelExport export =
        ModelExport.plan("a", config, ModelExport.Format.SAFETENSORS, WeightType.F32, null);
    export.requireFree(exported);
    export.write(weights, exported);
    PretrainedModel model = PretrainedImport.read(exported, ImportOptions.DEFAULTS);
    Collections.addAll(
        out,
        Arrays.equals(model.weights(), weights),
        model.config().equals(config),
        model.fresh(),
        model.leftOut(),
        model.write(home.resolve("imported")));

    Path file = Files.write(home.resolve("tokenizer.json"), ByteVocabulary.file());
    Collections.addAll(
        out, TokenizerFacts.of(file, ByteVocabulary.file()), TokenizerDigest.of(new byte[1]));
    try (TextTokenizer bytes = TextTokenizers.open(config, null);
        TextTokenizer theirs = HuggingFaceTextTokenizer.open(file)) {
      Collections.addAll(
          out,
          bytes.special(),
          bytes.special().contains(ByteTokenizer.END),
          theirs.text(theirs.encode("to be")),
          Arrays.toString(new TokenWindows(bytes, 8).single("to be").ids()));
      for (TokenText text : List.of(new ByteText(256), new TokenizerText(theirs, 256))) {
        TextGenerator generator =
            new TextGenerator(config, weights, text, DecodingEngines.cached());
        for (TokenChoice choice :
            List.of(
                SamplingSettings.greedy(),
                SamplingSettings.of(1, 3, 7),
                new BeamSettings(2, 1, 1))) {
          StringBuilder heard = new StringBuilder();
          GeneratedText made =
              generator
                  .generate(
                      List.of("to be"),
                      GenerationSettings.of(choice, 3),
                      (prompt, piece) -> heard.append(piece))
                  .texts()
                  .get(0);
          out.add(List.of(choice, made.tokens(), made.ending(), made.text().contentEquals(heard)));
        }
      }
    }
    ModelParameters.requireGenerative(config);
    DecodedModel decoded = DecodedModel.of(config, weights);
    try (DecodingEngine engine =
        DecodingEngines.uncached().open(decoded.config(), decoded.parameters(), 2)) {
      out.add(
          List.of(
              engine.sequences(),
              engine.contextLength(),
              engine.prefill(new int[][] {{1}, {2}}).length));
    }
    ContextWindows windows = new ContextWindows(1, 4, 256);
    windows.start(new int[][] {{1, 2, 3, 4}});
    Collections.addAll(
        out,
        windows.append(0, 5),
        Arrays.toString(windows.tokens(0)),
        DecodingBenchmark.run(new TransformerConfig(256, 8, 1, 1, 8, 8), 1, 2).parameterCount());
    return out;
  }
}
