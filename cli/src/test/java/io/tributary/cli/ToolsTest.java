package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.predict.ChatRequest;
import io.tributary.client.predict.TrainedModel;
import io.tributary.common.store.Json;
import io.tributary.training.chat.ToolCall;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A tiny model learns a call from a site in OpenAI's format and one in ShareGPT's. */
@Timeout(300)
class ToolsTest {
  private static final String TOOLS =
      json(
          "[{'type':'function','function':{'name':'f','description':'d','parameters':{'type':'object','required':['x'],'properties':{'x':{'type':'integer'}}}}}]");
  private static final String CALL = json("{'name':'f','arguments':{'x':7}}");
  private static final String OPENAI =
      json(
          "{'tools':%s,'messages':[{'role':'user','content':'Go'},{'role':'assistant','content':null,'tool_calls':[{'id':'1','function':{'name':'f','arguments':%s}}]}%s]}\n");
  private static Workspace here;

  private static String json(String text) {
    return text.replace('\'', '"');
  }

  @BeforeAll
  static void train(@TempDir Path directory) throws IOException {
    here = new Workspace(directory);
    Path config =
        TinyChatModel.write(directory.resolve("llama"), TinyChatModel.TEMPLATE)
            .resolve("config.json");
    Files.writeString(
        config,
        Files.readString(config).replaceFirst("(max_position_embeddings\"\\s*:\\s*)128", "$1512"));
    Files.createDirectory(directory.resolve("sites"));
    String result =
        json(
            ",{'role':'tool','tool_call_id':'1','content':'<close>'},{'role':'assistant','content':'Done.'}");
    here.write(
        "sites/a.jsonl", OPENAI.formatted(TOOLS, Json.of(json("{'x':7}")), result).repeat(20));
    here.write(
        "sites/b.jsonl",
        json("{'tools':%s,'conversations':[{'from':'human','value':'Go'},{'from':'function_call','value':%s},{'from':'observation','value':'<close>'},{'from':'gpt','value':'Done.'}]}\n")
            .formatted(Json.of(TOOLS), Json.of(CALL))
            .repeat(20));
    here.write("test.jsonl", OPENAI.formatted(TOOLS, json("{'x':7}"), "").repeat(2));
    here.write("tools.json", TOOLS);
    here.write(
        "job.yaml",
        "{name: a, rounds: 1, model: {from: llama, tuning: {kind: full}}, local: {steps: 250, batch-size: 1, learning-rate: 0.01}}");
    assertThat(here.run(0, "simulate --job ~job.yaml --data ~sites --out ~run"))
        .contains("call accuracy");
  }

  private static JsonNode generated(String options) throws IOException {
    PrintStream terminal = System.out;
    ByteArrayOutputStream written = new ByteArrayOutputStream();
    System.setOut(new PrintStream(written, true, StandardCharsets.UTF_8));
    try {
      here.run(0, "generate --model ~run --chat --output json " + options);
    } finally {
      System.setOut(terminal);
    }
    return Json.MAPPER.readTree(written.toByteArray());
  }

  private static JsonNode calls() throws IOException {
    return Json.MAPPER.readTree("[" + CALL + "]");
  }

  @Test
  void everyCommandGivesTheLearnedCallParsed() throws IOException {
    assertThat(
            generated("--temperature 0 --tools ~tools.json --prompt Go").at("/texts/0/toolCalls"))
        .isEqualTo(calls());
    here.run(0, "predict --model ~run --data ~test.jsonl --out ~answers.jsonl");
    assertThat(
            Json.MAPPER
                .readTree(Files.readAllLines(here.directory().resolve("answers.jsonl")).get(0))
                .get("tool_calls"))
        .isEqualTo(calls());
    JsonNode scores = here.json("evaluate --model ~run --data ~test.jsonl").at("/generated/calls");
    assertThat(scores.at("/rightCalls/value").asDouble()).isOne();
    assertThat(scores.at("/missed/value").asDouble(1)).isZero();
    assertThat(here.directory().resolve("run/rounds.jsonl"))
        .content()
        .contains("\"call_accuracy\":1.0");
  }

  @Test
  void evaluateScoresACallBeforeTheLastAnswerBesideTheBasesAndWritesTheWrongOnes()
      throws IOException {
    String closing =
        json(",{'role':'tool','content':'<close>'},{'role':'assistant','content':'Done.'}");
    here.write(
        "log.jsonl",
        OPENAI.formatted(TOOLS, json("{'x':7}"), closing).repeat(9)
            + OPENAI.formatted(TOOLS, json("{'x':8}"), closing));
    String evaluate = "evaluate --model ~run --data ~log.jsonl --errors ~wrong.jsonl";
    JsonNode scores = here.json(evaluate).get("generated");

    assertThat(
            Stream.of(
                "/asked",
                "/calls/rightCalls/value",
                "/calls/unwanted/answers",
                "/calls/tools/f/arguments/x/value",
                "/baseCalls/rightCalls/value",
                "/rightCallsOverBase/value"))
        .map(key -> scores.at(key).asDouble(-1))
        .containsExactly(20.0, 0.9, 10.0, 0.9, 0.0, 0.9);
    assertThat(scores.at("/rightCallsOverBase/verdict").asText()).isEqualTo("better");
    JsonNode wrong = Json.MAPPER.readTree(here.directory().resolve("wrong.jsonl").toFile());
    assertThat(here.directory().resolve("wrong.jsonl")).content().hasLineCount(1);
    assertThat(
            Stream.of(
                "/error",
                "/arguments/0",
                "/expected/tool_calls/0/arguments/x",
                "/messages/0/content"))
        .map(key -> wrong.at(key).asText())
        .containsExactly("wrong arguments", "x", "8", "Go");
    assertThat(wrong.at("/written/tool_calls")).isEqualTo(calls());
    assertThat(here.run(2, evaluate)).contains("not overwritten");
    assertThat(here.run(0, "predict --model ~run --data ~wrong.jsonl --out ~again.jsonl"))
        .contains("1 of 1");
    assertThat(here.run(0, "evaluate --model ~run --data ~log.jsonl --answers 2"))
        .contains("Generated answers: 2 of 20", "f: x", "less the base's");
  }

  @Test
  void aCallThatDoesNotFitItsToolIsReported() throws IOException {
    here.write("bad.jsonl", OPENAI.formatted(TOOLS, json("{'x':'7'}"), "").repeat(4));
    here.run(0, "certs init --dir ~pki");
    here.run(0, "certs issue --dir ~pki --site a");
    here.write(
        "a.yaml",
        "{coordinator: {host: localhost, port: 7443}, home: a, data: {path: bad.jsonl}, tls: {certificate: pki/sites/a/site.pem, key: pki/sites/a/site-key.pem, ca: pki/ca.pem}}");
    assertThat(here.run(0, "client data --config ~a.yaml"))
        .contains("a call of f does not fit the schema");
  }

  @Test
  void aSchemaForcesAnAnswerThatTheModelNeverLearned() throws IOException {
    String schema =
        json(
            "{'type':'object','additionalProperties':false,'required':['é'],'properties':{'é':{'enum':['名',2]}}}");
    try (var predictor = TrainedModel.open(here.directory().resolve("run")).chatPredictor()) {
      assertThat(
              Json.MAPPER
                  .readTree(predictor.reply(new ChatRequest().user("Go").schema(schema)).text())
                  .path("é")
                  .asText())
          .isIn("名", "2");
    }
    here.write("schema.json", schema);
    for (int seed = 0; seed < 5; seed++) {
      JsonNode answer =
          generated("--schema ~schema.json --prompt Go --temperature 2 --seed " + seed);
      assertThat(Json.MAPPER.readTree(answer.at("/texts/0/text").asText()).path("é").asText())
          .isIn("名", "2");
    }
  }

  private static String python() {
    String python = System.getenv("TRIBUTARY_TEST_TRANSFORMERS");
    assumeTrue(python != null, "TRIBUTARY_TEST_TRANSFORMERS names no Python with transformers");
    return python;
  }

  @Test
  @Tag("slow")
  void transformersWritesOurPromptAndOurCall() throws Exception {
    here.run(0, "model export --model ~run --format safetensors --out ~merged");
    Process process =
        new ProcessBuilder(
                python(),
                Path.of("src/test/python/call_in_transformers.py").toAbsolutePath().toString(),
                "merged",
                "tools.json")
            .directory(here.directory().toFile())
            .redirectErrorStream(true)
            .start();
    try (var chat = TrainedModel.open(here.directory().resolve("run")).chatPredictor()) {
      assertThat(process.getInputStream().readAllBytes())
          .asString()
          .contains(
              chat.reply(new ChatRequest().user("Go").tools(TOOLS)).promptTokens()
                  + " tokens: <tool_call>\n"
                  + json("{'name': 'f', 'arguments': {'x': 7}}")
                  + "\n</tool_call>");
    }
  }

  @ParameterizedTest
  @Tag("slow")
  @ValueSource(booleans = {false, true})
  void dpSgdLearnsFromCallsOnBothEngines(boolean onPyTorch) throws IOException {
    if (onPyTorch) { // The built-in engine has no Ministral.
      System.setProperty("tributary.python", python());
      here.write(
          "ministral/tokenizer_config.json",
          Files.readString(here.directory().resolve("llama/tokenizer_config.json")));
      here.write(
          "ministral/config.json",
          Files.readString(here.directory().resolve("llama/config.json"))
              .replace("\"llama\"", "\"ministral\"")
              .replace("LlamaFor", "MinistralFor"));
      for (String file : List.of("model.safetensors", "tokenizer.json")) {
        Files.copy(
            here.directory().resolve("llama/" + file),
            here.directory().resolve("ministral/" + file));
      }
    }
    String name = onPyTorch ? "ministral" : "llama";
    here.write("many.jsonl", OPENAI.formatted(TOOLS, json("{'x':7}"), "").repeat(1_000));
    here.write(
        name + ".yaml",
        "{name: a, rounds: 1, model: {from: %s}, local: {steps: 8, batch-size: 16, learning-rate: 0.02}, privacy: {protect: record, epsilon: 8, delta: 1.0e-5}}"
            .formatted(name));
    try {
      assertThat(
              here.run(
                  0,
                  "simulate --job ~%s.yaml --data ~many.jsonl --sites 2 --out ~%1$s-run"
                      .formatted(name)))
          .doesNotContain("call accuracy");
      JsonNode scores = here.json("evaluate --model ~%s-run --data ~test.jsonl".formatted(name));
      assertThat(scores.path("loss").asDouble()).isLessThan(scores.at("/base/loss").asDouble() - 1);
    } finally {
      System.clearProperty("tributary.python");
    }
  }

  @Test
  @Tag("slow")
  void ollamaAndLlamaServerParseOurCall() throws Exception {
    String llamaCpp = System.getenv("TRIBUTARY_TEST_LLAMA_CPP");
    assumeTrue(llamaCpp != null, "TRIBUTARY_TEST_LLAMA_CPP names no directory with llama-server");
    Path gguf = here.directory().resolve("export/a.gguf");
    here.run(0, "model export --model ~run --format gguf --out " + gguf);
    String request =
        json("{'model':'a','temperature':0,'max_tokens':100,'tools':%s,'messages':[{'role':'user','content':'Go'}]}")
            .formatted(TOOLS);
    try (Ollama ollama = new Ollama(here.directory().resolve("home"))) {
      ollama.create("a", gguf.resolveSibling("Modelfile"));
      requireCall(ollama.host(), request);
    }
    int port;
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
    Process server =
        new ProcessBuilder(
                llamaCpp + "/llama-server", "-m", gguf.toString(), "-t", "1", "--port", "" + port)
            .redirectErrorStream(true)
            .start();
    try (BufferedReader log = server.inputReader(StandardCharsets.UTF_8)) {
      assertThat(log.lines().anyMatch(line -> line.contains("server is listening"))).isTrue();
      requireCall("127.0.0.1:" + port, request);
    } finally {
      server.destroyForcibly().waitFor();
    }
  }

  private static void requireCall(String host, String request) throws Exception {
    String reply =
        HttpClient.newBuilder()
            .proxy(HttpClient.Builder.NO_PROXY)
            .build()
            .send(
                HttpRequest.newBuilder(URI.create("http://" + host + "/v1/chat/completions"))
                    .POST(HttpRequest.BodyPublishers.ofString(request))
                    .build(),
                HttpResponse.BodyHandlers.ofString())
            .body();
    assertThat(reply).contains("tool_calls");
    assertThat(
            ToolCall.json(
                Json.MAPPER
                    .readTree(reply)
                    .at("/choices/0/message/tool_calls")
                    .valueStream()
                    .map(ToolCall::of)
                    .toList()))
        .as(reply)
        .containsExactly(calls().get(0));
  }
}
