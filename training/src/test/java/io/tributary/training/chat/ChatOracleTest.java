package io.tributary.training.chat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.Json;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.decode.DecodingEngines;
import io.tributary.training.decode.GeneratedText;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.decode.TextGenerator;
import io.tributary.training.decode.TokenChoice.SamplingSettings;
import io.tributary.training.decode.TokenizerText;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.hub.Hub;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.pretrained.BaseTokenizers;
import io.tributary.training.pretrained.ChatFiles;
import io.tributary.training.pretrained.TinyCheckpoints;
import io.tributary.training.tokens.LocatedToken;
import io.tributary.training.tokens.TextTokenizer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Targets against transformers, tokens against tokenizers, and GGUF files against llama.cpp. */
@Tag("slow")
@Timeout(900)
class ChatOracleTest {
  private static final String PYTHON = System.getenv("TRIBUTARY_TEST_TRANSFORMERS");
  private static final String LLAMA_CPP = System.getenv("TRIBUTARY_TEST_LLAMA_CPP");
  private static final String REAL = "HuggingFaceTB/SmolLM2-135M-Instruct";

  @TempDir static Path directory;
  private static List<List<Message>> conversations;

  @BeforeAll
  static void askTransformers() throws Exception {
    assumeTrue(
        PYTHON != null, "TRIBUTARY_TEST_TRANSFORMERS names no Python with transformers and trl");
    Path real = Hub.fromEnvironment().fetch(REAL, null, (file, done, total) -> {}).directory();
    Process python =
        new ProcessBuilder(
                PYTHON, "src/test/python/chat_oracle.py", directory.toString(), real.toString())
            .redirectErrorStream(true)
            .start();
    String said = new String(python.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(python.waitFor()).as("%s", said).isZero();
    JsonNode cases = Json.MAPPER.readTree(directory.resolve("cases.json").toFile());
    conversations =
        cases
            .get("conversations")
            .valueStream()
            .map(messages ->
                messages
                    .valueStream()
                    .map(each ->
                        Message.of(
                            Role.valueOf(each.get("role").asText().toUpperCase(Locale.ROOT)),
                            each.get("content").asText()))
                    .toList())
            .toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"smollm3", "deepseek_r1_distill", "qwen3_thinking_2507"})
  void aReasoningModelHasTheTokensAndTargetsOfTransformers(String name) throws IOException {
    JsonNode cases = Json.MAPPER.readTree(directory.resolve(name + ".targets").toFile());
    assertThat(cases).hasSize(2);
    try (ChatEncoder encoder = ChatEncoder.toTalk(model(name, ""), directory)) {
      cases.forEachEntry((answer, expected) -> {
        Message question = Message.of(Role.USER, "Why?");
        ChatTokens ours = written(encoder, List.of(question, Message.of(Role.ASSISTANT, answer)));
        assertThat(Json.of(ours.ids())).isEqualTo(expected.get("input_ids").toString());
        // Their mask goes on behind the end of the turn, and may cover an empty think block.
        int first =
            answer.contains("</think>") ? 0 : encoder.prompt(List.of(question), false).length;
        int end = IntStream.of(ours.ids()).boxed().toList().lastIndexOf(encoder.endOfTurn());
        assertThat(ours.targets().stream().toArray())
            .as(answer)
            .isNotEmpty()
            .isEqualTo(
                IntStream.rangeClosed(first, end)
                    .filter(i -> expected.get("assistant_masks").get(i).asInt() == 1)
                    .toArray());
      });
    }
  }

  private static ChatTokens written(ChatEncoder encoder, List<Message> messages) {
    return encoder.written(new Beginning(messages, true), 4096).getLast();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "real",
        "smollm2",
        "llama3_2",
        "qwen2_5",
        "qwen3",
        "mistral",
        "gemma3_spaced",
        "gemma3",
        "granite"
      })
  void idsAreThoseOfTheTokenizersFileAndTypedSpecialTokensStayText(String name) throws IOException {
    TransformerConfig model = model(name.equals("real") ? REAL : name, "");
    JsonNode expected = Json.MAPPER.readTree(directory.resolve(name + ".json").toFile());
    ChatFiles files = ChatFiles.of(model.base());
    try (ChatEncoder encoder = ChatEncoder.toTalk(model, directory);
        MarkedTokenizer words =
            new RenamedTokenizer(files.tokenizer(), ChatFormats.syntax(null, files))) {
      int[] written =
          IntStream.range(0, conversations.size())
              .filter(i -> expected.get("ids").get(i).isArray())
              .toArray();
      assertThat(written).hasSizeGreaterThan(conversations.size() / 2);
      for (int i : written) {
        List<Message> unlearned =
            conversations.get(i).stream().map(each -> each.learnedIf(false)).toList();
        assertThat(Json.of(written(encoder, unlearned).ids()))
            .as("%s", conversations.get(i))
            .isEqualTo(expected.get("ids").get(i).toString());
      }
      assertThat(
              Json.of(
                  words.encode(expected.get("typed").asText()).stream()
                      .map(LocatedToken::id)
                      .toList()))
          .isEqualTo(expected.get("plain").toString());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "smollm2,",
    "llama3_2,",
    "qwen2_5,",
    "qwen3,",
    "qwen3_thinking_2507,",
    "deepseek_r1_distill,",
    "mistral,",
    "mistral_v3,",
    "gemma3_spaced,",
    "gemma3,",
    "smollm3,",
    "granite,",
    "llama3_2,plain",
    "smollm2,chatml"
  })
  void llamaCppGivesOurGreedyAnswer(String name, String stated) throws Exception {
    assumeTrue(
        LLAMA_CPP != null, "TRIBUTARY_TEST_LLAMA_CPP names no directory with llama-completion");
    TransformerConfig model = model(name, stated == null ? "" : ", chat-format: " + stated);
    float[] weights = TinyCheckpoints.shaken(model.layout(), 3);
    Path file = directory.resolve(name + stated + ".gguf");
    ModelExport.plan(name, model, ModelExport.Format.GGUF, WeightType.F32, directory)
        .write(weights, file);
    String question = "It's the nurse's turn: what is  12345 + 7?";
    try (ChatEncoder encoder = ChatEncoder.toTalk(model, directory);
        TextTokenizer words = BaseTokenizers.open(model, directory)) {
      ChatPrompt chat =
          new ChatPrompt(
              encoder,
              new TokenizerText(words, model.vocabularySize()),
              List.of(Message.of(Role.USER, question)),
              false,
              AnswerRules.of(Optional.empty()));
      GeneratedText ours =
          new TextGenerator(model, weights, chat, DecodingEngines.cached())
              .generate(
                  List.of(question),
                  GenerationSettings.of(SamplingSettings.greedy(), 24),
                  (prompt, piece) -> {})
              .texts()
              .get(0);
      assertThat(Set.copyOf(ours.tokens())).hasSizeGreaterThan(4);
      String theirs = llamaCpp(file, question);
      assertThat(theirs.strip()).isEqualTo(ours.text().strip());
    }
  }

  private static TransformerConfig model(String from, String more) {
    return (TransformerConfig)
        JobFiles.fromYaml(
                "{name: a, rounds: 1, model: {from: " + from + more + "}}", directory, from)
            .modelConfig();
  }

  /** Reads until it asks for the next message: at its exit it may drop the last tokens. */
  private static String llamaCpp(Path file, String question) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(LLAMA_CPP + "/llama-completion", "-m", file.toString(), "-p", question));
    command.addAll(
        List.of(
            "--jinja --simple-io --no-display-prompt --no-warmup --temp 0 -n 24 -t 1 -ctk f32 -ctv f32 -fa off"
                .split(" ", -1)));
    Path log = directory.resolve("llama.log");
    Process process = new ProcessBuilder(command).redirectError(log.toFile()).start();
    try {
      ByteArrayOutputStream said = new ByteArrayOutputStream();
      while (!said.toString(StandardCharsets.UTF_8).endsWith("\n> ")) {
        int next = process.getInputStream().read();
        assertThat(next)
            .as("%s", Files.readString(log, StandardCharsets.ISO_8859_1))
            .isNotNegative();
        said.write(next);
      }
      return said.toString(StandardCharsets.UTF_8).replace("\n> ", "");
    } finally {
      process.destroyForcibly();
    }
  }
}
