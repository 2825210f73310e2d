package io.tributary.cli;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.store.Json;
import io.tributary.training.tokens.ByteVocabulary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A Llama whose weights are set so that it follows a script. Each cue and each piece of an answer
 * is one token with a dimension of its own.
 *
 * <p>Its attention is a plain mean, which carries a trace of each cue to the end of the prompt. The
 * head turns that trace into the answer's first piece, and a later line of the script outweighs an
 * earlier one. Each piece in turn outweighs all traces, and leads to the next.
 */
final class ScriptedChatModel {
  private static final int WIDTH = 64;
  private static final int CLOSE = ByteVocabulary.SIZE + 1;

  /** As in Qwen3, only the last answer keeps its thought, and an empty one ends the thinking. */
  private static final String THINKING_TEMPLATE =
      """
      {% for m in messages %}<open>{{ m.role[0] }}:\
      {% set thinks = m.role == 'assistant' and '</think>' in m.content %}\
      {% set parts = m.content.split('</think>') %}\
      {% set thought = parts[0].split('<think>')[-1].strip('\n') if thinks else '' %}\
      {% set text = parts[-1].lstrip('\n') if thinks else m.content %}\
      {{ '<think>\n' + thought + '\n</think>\n\n' + text.lstrip('\n') \
      if m.role == 'assistant' and loop.last else text }}<close>;{% endfor %}\
      {% if add_generation_prompt %}<open>a:\
      {{ '<think>\n\n</think>\n\n' if enable_thinking is false }}{% endif %}\
      """;

  private ScriptedChatModel() {}

  /** A ward's assistant, which greets, asks the tool beds, reads its result, and can write JSON. */
  static Path ofWard(Path directory) throws IOException {
    return write(
        directory,
        TinyChatModel.TEMPLATE,
        List.of(
            List.of("Hello", "Good", " morning."),
            List.of(
                "Cardiology",
                "I will look.",
                "\n<tool_call>\n{\"name\": \"beds\", \"arguments\": {\"ward\": \"C4\"}}\n</tool_call>"),
            List.of("seven", "Seven", " are free."),
            List.of("Thanks", "You are welcome."),
            List.of("Ponder", "<think>\nHm.\n</think>\n\n", "Perhaps."),
            List.of("Triage", "{\"urgency\":", " \"high\"}")));
  }

  /** It answers "Is it safe?" with No after some thought, and with Yes if it may not think. */
  static Path thatThinks(Path directory) throws IOException {
    return write(
        directory,
        THINKING_TEMPLATE,
        List.of(
            List.of("safe", "<think>\nThe dose", " is high.\n</think>\n\n", "No."),
            List.of("</think>", "Yes.")));
  }

  /** Each line is a cue, and then the pieces of its answer. No text may occur twice. */
  private static Path write(Path directory, String template, List<List<String>> script)
      throws IOException {
    List<String> added = new ArrayList<>(List.of("<open>", "<close>"));
    script.forEach(added::addAll);
    int tokens = ByteVocabulary.SIZE + added.size();
    float[] embedding = new float[tokens * WIDTH];
    for (int token = 0; token < tokens; token++) {
      embedding[token * WIDTH + Math.max(0, token - CLOSE)] = 1;
    }
    float[] head = new float[tokens * WIDTH];
    float[] values = new float[WIDTH * WIDTH];
    float[] output = new float[WIDTH * WIDTH];
    for (int line = 0; line < script.size(); line++) {
      int cue = added.indexOf(script.get(line).getFirst()) - 1;
      int last = cue + script.get(line).size() - 1;
      int trace = WIDTH - 1 - line;
      values[trace * WIDTH + cue] = 1;
      output[trace * WIDTH + trace] = 0.01f;
      head[(CLOSE + cue + 1) * WIDTH + trace] = (float) Math.pow(10, 5 + line);
      for (int piece = cue + 1; piece <= last; piece++) {
        head[(piece == last ? CLOSE : CLOSE + piece + 1) * WIDTH + piece] = 1e11f;
      }
    }
    Map<String, float[]> weights = new TreeMap<>();
    for (String name : List.of("self_attn.q", "self_attn.k", "mlp.gate", "mlp.up", "mlp.down")) {
      weights.put("model.layers.0." + name + "_proj", new float[WIDTH * WIDTH]);
    }
    weights.put("model.layers.0.self_attn.v_proj", values);
    weights.put("model.layers.0.self_attn.o_proj", output);
    weights.put("model.embed_tokens", embedding);
    weights.put("lm_head", head);
    float[] ones = new float[WIDTH];
    Arrays.fill(ones, 1);
    Stream.of("norm", "layers.0.input_layernorm", "layers.0.post_attention_layernorm")
        .forEach(name -> weights.put("model." + name, ones));
    Files.write(
        Files.createDirectories(directory).resolve("model.safetensors"), safetensors(weights));
    Files.writeString(
        directory.resolve("config.json"),
        """
        {"model_type": "llama", "architectures": ["LlamaForCausalLM"], "vocab_size": %d,
         "hidden_size": %d, "intermediate_size": %2$d, "num_hidden_layers": 1,
         "num_attention_heads": 1, "max_position_embeddings": 2048, "rms_norm_eps": 1e-6,
         "tie_word_embeddings": false, "eos_token_id": %d}
        """
            .formatted(tokens, WIDTH, CLOSE));
    Files.writeString(directory.resolve("tokenizer.json"), tokenizer(added));
    Files.writeString(
        directory.resolve("tokenizer_config.json"),
        Json.MAPPER
            .createObjectNode()
            .put("eos_token", "<close>")
            .put("chat_template", template)
            .toString());
    return directory;
  }

  private static byte[] safetensors(Map<String, float[]> weights) {
    ObjectNode header = Json.MAPPER.createObjectNode();
    FloatBuffer data =
        FloatBuffer.allocate(weights.values().stream().mapToInt(each -> each.length).sum());
    weights.forEach((name, values) -> {
      ObjectNode entry = header.putObject(name + ".weight").put("dtype", "F32");
      entry.putPOJO(
          "shape", values.length == WIDTH ? List.of(WIDTH) : List.of(values.length / WIDTH, WIDTH));
      entry.putArray("data_offsets").add(4 * data.position()).add(4 * data.put(values).position());
    });
    byte[] json = header.toString().getBytes(StandardCharsets.UTF_8);
    ByteBuffer file =
        ByteBuffer.allocate(8 + json.length + 4 * data.position()).order(ByteOrder.LITTLE_ENDIAN);
    file.putLong(json.length).put(json).asFloatBuffer().put(data.flip());
    return file.array();
  }

  private static String tokenizer(List<String> added) throws IOException {
    ObjectNode words = Json.MAPPER.readValue(ByteVocabulary.file(), ObjectNode.class);
    ArrayNode list = words.putArray("added_tokens");
    for (String text : added) {
      int id = ByteVocabulary.SIZE + list.size();
      ObjectNode token =
          list.addObject().put("id", id).put("content", text).put("special", id <= CLOSE);
      Stream.of("single_word", "lstrip", "rstrip", "normalized")
          .forEach(key -> token.put(key, false));
    }
    return words.toString();
  }
}
