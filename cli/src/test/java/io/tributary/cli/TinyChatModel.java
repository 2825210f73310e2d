package io.tributary.cli;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.NormRules;
import io.tributary.common.model.PositionRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.Json;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.tokens.ByteVocabulary;
import io.tributary.training.tokens.TokenizerFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;

/** A random Llama whose tokens are bytes and three special ones. Its end of a turn also pads. */
final class TinyChatModel {
  private static final int OPEN = 256;

  static final String TEMPLATE =
      "{% for m in messages %}<open>{{ m.role[0] }}:{{ m.content }}<close>;{% endfor %}{{ '<open>a:' if add_generation_prompt }}";

  private TinyChatModel() {}

  /** Writes it as a Hugging Face directory; the template may be null. */
  static Path write(Path directory, String template) throws IOException {
    ObjectNode words = Json.MAPPER.readValue(ByteVocabulary.file(), ObjectNode.class);
    ArrayNode added = words.putArray("added_tokens");
    for (String text : List.of("<open>", "<close>", "<stop>")) {
      int id = OPEN + added.size();
      added
          .addObject()
          .put("id", id)
          .put("content", text)
          .put("special", true)
          .put("single_word", false)
          .put("lstrip", false)
          .put("rstrip", false)
          .put("normalized", false);
    }
    Path tokenizer =
        Files.writeString(directory.resolveSibling("tokenizer.json"), words.toString());
    TransformerConfig config =
        new TransformerConfig(260, 32, 1, 2, 48, 128)
            .edit()
            .tokenizer(TokenizerFile.digest(Files.readAllBytes(tokenizer)))
            .biases(false)
            .feedForward(FeedForwardRules.of(FeedForwardRules.Kind.SWIGLU))
            .position(PositionRules.Kind.ROTARY)
            .norm(NormRules.Kind.RMS_NORM, NormRules.Place.BEFORE)
            .build();
    float[] weights = InitialWeights.create(config.layout(), 1);
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < weights.length; i++) {
      weights[i] += random.nextFloat(-0.4f, 0.4f); // a frozen head must tell its tokens apart
    }
    ModelExport.plan("chat", config, ModelExport.Format.SAFETENSORS, WeightType.F32, tokenizer)
        .write(weights, directory);
    Files.writeString(
        directory.resolve("tokenizer_config.json"),
        Json.MAPPER
            .createObjectNode()
            .put("eos_token", "<stop>")
            .put("pad_token", "<close>")
            .put("chat_template", template)
            .toString());
    return directory;
  }
}
