package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.predict.ChatPredictor;
import io.tributary.client.predict.ChatReply;
import io.tributary.client.predict.ChatRequest;
import io.tributary.client.predict.ChatStream;
import io.tributary.client.predict.TrainedModel;
import io.tributary.training.chat.ToolCall;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A random chat model behind the server. It seldom ends an answer by itself. */
@Timeout(300)
class ServeTest {
  private static final String CHAT = "/v1/chat/completions";
  private static final String TOOLS =
      "'tools':[{'type':'function','function':{'name':'f','parameters':{'additionalProperties':false}}},{'type':'function','function':{'name':'g','parameters':{'additionalProperties':false,'required':['x'],'properties':{'x':{'enum':['7']}}}}}]";

  /** The grammar allows no end before 100,000 characters. */
  private static final String ENDLESS =
      "'max_tokens':100000,'response_format':{'type':'json_schema','json_schema':{'schema':{'type':'string','minLength':100000}}}";

  private static Workspace here;
  private static Path model;
  private static Served served;

  @BeforeAll
  static void serve(@TempDir Path directory) throws IOException {
    here = new Workspace(directory);
    model = TinyChatModel.write(directory.resolve("llama"), TinyChatModel.TEMPLATE);
    Path config = model.resolve("config.json");
    Files.writeString(
        config,
        Files.readString(config)
            .replaceFirst("(max_position_embeddings\"\\s*:\\s*)128", "$165536"));
    served = new Served(model, null);
  }

  @AfterAll
  static void stop() {
    served.close();
  }

  private static String asking(String question, String more) {
    return "{'messages':[{'role':'system','content':'You work at a clinic.'},{'role':'user','content':'%s'}],%s}"
        .formatted(question, more);
  }

  private static List<JsonNode> events(String path, String body) throws Exception {
    String stream = served.ask(path, body).body();
    assertThat(stream).endsWith("data: [DONE]\n\n");
    return Stream.of(stream.split("\n\n", -1))
        .filter(event -> event.startsWith("data: {"))
        .map(event -> ToolCall.parsed(event.substring(6)))
        .toList();
  }

  private static String joined(List<JsonNode> events, String pointer) {
    return events.stream().map(event -> event.at(pointer).asText("")).collect(Collectors.joining());
  }

  private static List<String> predicted(List<String> questions, int maxTokens) throws IOException {
    String name = UUID.randomUUID().toString();
    here.write(
        name + ".jsonl",
        questions.stream()
            .map(each -> asking(each, "'id':1").replace('\'', '"') + "\n")
            .collect(Collectors.joining()));
    here.run(
        0,
        "predict --model ~llama --data ~%1$s.jsonl --out ~%1$s-out.jsonl --max-tokens %2$d"
            .formatted(name, maxTokens));
    return Files.readAllLines(here.directory().resolve(name + "-out.jsonl")).stream()
        .map(line -> ToolCall.parsed(line).path("prediction").asText())
        .toList();
  }

  @Test
  void wholeAndStreamedAnswersEqualThoseOfPredictAndJava() throws Exception {
    String expected = predicted(List.of("Hello"), 200).get(0);
    String limit = "'max_tokens':200";
    JsonNode whole = served.json(200, CHAT, asking("Hello", limit));
    assertThat(whole.at("/choices/0/message/content").asText()).isNotEmpty().isEqualTo(expected);
    List<JsonNode> events =
        events(
            CHAT,
            asking("Hello", limit + ",'stream':true,'stream_options':{'include_usage':true}"));
    assertThat(joined(events, "/choices/0/delta/content")).isEqualTo(expected);
    assertThat(
            events.get(events.size() - 1).at("/usage/prompt_tokens_details/cached_tokens").asInt())
        .isEqualTo(whole.at("/usage/prompt_tokens").asInt() - 1);
    assertThat(served.json(200, "/predict", asking("Hello", "'id':1")).path("note").asText())
        .endsWith("has not read id");
    assertThat(served.json(200, "/predict", asking("Hello", "'id':1")).path("prediction").asText())
        .isEqualTo(expected);
    try (ChatPredictor chat = TrainedModel.open(model).chatPredictor()) {
      ChatRequest request =
          new ChatRequest().system("You work at a clinic.").user("Hello").maxTokens(200);
      StringBuilder pieces = new StringBuilder();
      assertThat(chat.stream(request).forEach(pieces::append).text())
          .isEqualTo(expected)
          .isEqualTo(pieces.toString());
    }
  }

  @Test
  void aCompletionEndsBeforeItsStopTextAndASeedRepeatsItsDraws() throws Exception {
    String body = "{'prompt':'To be','max_tokens':60,'temperature':2,'seed':3%s}";
    String text =
        served.json(200, "/v1/completions", body.formatted("")).at("/choices/0/text").asText();
    String stop = text.replaceAll("[^A-Za-z]", "").substring(2, 3);
    List<JsonNode> events =
        events("/v1/completions", body.formatted(",'stream':true,'stop':'" + stop + "'"));
    assertThat(joined(events, "/choices/0/text")).isEqualTo(text.substring(0, text.indexOf(stop)));
    assertThat(joined(events, "/choices/0/finish_reason")).isEqualTo("stop");
  }

  @Test
  void aRequiredCallIsMadeAndNoneOfItsMarkupIsStreamedAsText() throws Exception {
    List<JsonNode> events =
        events(
            CHAT,
            asking(
                "Go",
                TOOLS
                    + ",'stream':true,'tool_choice':{'type':'function','function':{'name':'g'}}"));
    assertThat(joined(events, "/choices/0/delta/content")).isEmpty();
    assertThat(joined(events, "/choices/0/delta/tool_calls/0/function/arguments"))
        .isEqualTo("{\"x\": \"7\"}");
    assertThat(joined(events, "/choices/0/finish_reason")).isEqualTo("tool_calls");
    assertThat(
            served
                .json(
                    200,
                    CHAT,
                    asking("Go", TOOLS + ",'tool_choice':'required','parallel_tool_calls':false"))
                .at("/choices/0/message/tool_calls"))
        .hasSize(1);
    assertThat(
            served
                .json(200, CHAT, asking("Go", TOOLS + ",'tool_choice':'none','max_tokens':9"))
                .get("choices"))
        .isEqualTo(served.json(200, CHAT, asking("Go", "'max_tokens':9")).get("choices"));
  }

  @Test
  void resultsAreReadInTheOrderOfTheirCalls() throws Exception {
    String call = "{'id':'%s','type':'function','function':{'name':'f','arguments':'{}'}}";
    String body =
        "{'max_tokens':1,'messages':[{'role':'user','content':'Go'},{'role':'assistant','tool_calls':["
            + call.formatted("a")
            + ","
            + call.formatted("b")
            + "]},%s,%s]}";
    String first = "{'role':'tool','tool_call_id':'a','content':'1'}";
    String second = "{'role':'tool','tool_call_id':'b','content':'2'}";
    served.json(200, CHAT, body.formatted(first, second));
    JsonNode usage = served.json(200, CHAT, body.formatted(second, first)).get("usage");
    assertThat(usage.at("/prompt_tokens_details/cached_tokens").asInt())
        .isEqualTo(usage.get("prompt_tokens").asInt() - 1);
    assertThat(
            served
                .json(400, CHAT, body.formatted(first, second.replace("'b'", "'c'")))
                .at("/error/param")
                .asText())
        .isEqualTo("messages[3].tool_call_id");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "n | 'n':17",
        "top_logprobs | 'top_logprobs':2",
        "logprobs | 'logprobs':true,'top_logprobs':20,'n':3",
        "frequency_penalty | 'frequency_penalty':2.5",
        "min_p | 'min_p':2",
        "reasoning_effort | 'reasoning_effort':'some'",
        "chat_template_kwargs.date | 'chat_template_kwargs':{'date':'today'}",
        "tool_choice.allowed_tools.tools | 'tool_choice':{'type':'allowed_tools','allowed_tools':{'tools':[]}}",
        "logit_bias | 'logit_bias':{'1':2}",
        "web_search_options | 'web_search_options':{}",
        "temperatur | 'temperatur':1",
        "temperature | 'temperature':3",
        "max_tokens | 'max_tokens':1.5",
        "stop | 'stop':['']",
        "stream | 'stream':'yes'",
        "tool_choice | 'tool_choice':'any'",
        "tools[0].type | 'tools':[{'type':'custom'}]",
        "response_format | 'response_format':{'type':'json_schema','json_schema':{'schema':{'$ref':'other.json'}}}"
      })
  void anOptionThatCannotBeFollowedIsRefusedByItsName(String name, String option) throws Exception {
    JsonNode error = served.json(400, CHAT, asking("Hello", option)).get("error");
    assertThat(error.get("param").asText()).isEqualTo(name);
    assertThat(error.get("message").asText()).startsWith(name);
  }

  @Test
  void optionsThatChangeNothingAreTaken() throws Exception {
    served.json(
        200,
        CHAT,
        asking(
            "a\\u0000\\ud800",
            "'max_tokens':1,'n':1,'presence_penalty':0.0,'logit_bias':{},'audio':null,'user':'a','model':'any'"));
  }

  @Test
  void bodiesAndPromptsHaveLimits() throws Exception {
    served.json(413, CHAT, asking("a".repeat(1 << 20), "'n':1"));
    JsonNode tooLong = served.json(400, CHAT, asking("a".repeat(65_536), "'n':1")).get("error");
    assertThat(tooLong.get("code").asText()).isEqualTo("context_length_exceeded");
    assertThat(tooLong.get("message").asText())
        .as("the words that LiteLLM looks for")
        .startsWith("This model's maximum context length is");
    for (String body :
        List.of(
            "",
            "{",
            "[]",
            "{}",
            "{'messages':[]}",
            "{'messages':[1]}",
            "{'messages':[{'role':'user'}]}",
            "{'messages':[{'role':'assistant','content':'a'}]}",
            asking("a", "'tool_choice':'required'"))) {
      served.json(400, CHAT, body);
    }
    served.json(405, CHAT, null);
    served.json(404, "/v1/embeddings", "{}");
  }

  @Test
  void aFullQueueRefusesAtOnceAndClientsThatLeaveFreeIt() throws Exception {
    List<Socket> clients = new ArrayList<>();
    served.awaitActive(0);
    for (int i = 0; i < 128; i++) {
      clients.add(
          served.begin("localhost", CHAT, asking("Go", ENDLESS + ",'stream':" + (i % 2 == 0))));
      served.awaitActive(i + 1);
    }
    served.json(429, CHAT, asking("Go", "'n':1"));
    served.json(200, "/health", null);
    double finished = served.metric("answer_tokens_total");
    for (Socket client : clients) {
      client.close();
    }
    served.awaitActive(0);
    assertThat(served.metric("answer_tokens_total")).isEqualTo(finished);
    served.json(200, CHAT, asking("Go", "'max_tokens':3"));
  }

  @Test
  void otherSitesPagesAndHostNamesAreRefused() throws Exception {
    String body = asking("Go", "'max_tokens':1");
    assertThat(served.ask(CHAT, body, "Origin", "http://other.example").statusCode())
        .isEqualTo(403);
    assertThat(served.ask("/v1/models", null, "Sec-Fetch-Site", "cross-site").statusCode())
        .isEqualTo(403);
    assertThat(served.ask(CHAT, body, "Origin", served.server.url()).statusCode()).isEqualTo(200);
    try (Socket client = served.begin("localhost.other.example", CHAT, body)) {
      assertThat(client.getInputStream().readAllBytes()).asString().startsWith("HTTP/1.1 403");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "200, host.docker.internal:8000, /v1/completions, X: a",
    "200, host.containers.internal, /v1/completions, X: a",
    "403, host.docker.internal:8000, /v1/completions, Origin: http://host.docker.internal:8000",
    "403, host.docker.internal, /form, X: a",
    "403, host.docker.internal.example, /v1/completions, X: a"
  })
  void aContainersNameForItsHostIsOpenToProgramsButNotToPages(
      int status, String host, String path, String header) throws Exception {
    try (Socket client =
        served.begin(host + "\r\n" + header, path, "{'prompt':'a','max_tokens':1}")) {
      assertThat(client.getInputStream().readAllBytes())
          .asString()
          .startsWith("HTTP/1.1 " + status);
    }
  }

  @Test
  void severalChoicesDifferAndAreTheSameWholeStreamedAndInJava() throws Exception {
    String options = "'max_tokens':12,'temperature':1,'seed':5,'n':3";
    JsonNode whole = served.json(200, CHAT, asking("Go", options));
    List<String> texts =
        whole
            .get("choices")
            .valueStream()
            .map(each -> each.at("/message/content").asText())
            .toList();
    assertThat(texts).hasSize(3).doesNotHaveDuplicates();
    List<JsonNode> events = events(CHAT, asking("Go", options + ",'stream':true"));
    ChatRequest request =
        new ChatRequest()
            .system("You work at a clinic.")
            .user("Go")
            .maxTokens(12)
            .temperature(1)
            .seed(5);
    try (ChatPredictor chat = TrainedModel.open(model).chatPredictor()) {
      List<ChatReply> replies = chat.streams(request, 3).stream().map(ChatStream::reply).toList();
      assertThat(replies).extracting(ChatReply::text).isEqualTo(texts);
      assertThat(whole.at("/usage/total_tokens").asInt())
          .isEqualTo(
              replies.getFirst().promptTokens()
                  + replies.stream().mapToInt(ChatReply::answerTokens).sum());
    }
    for (int index : List.of(0, 1, 2)) {
      List<JsonNode> own =
          events.stream().filter(each -> each.at("/choices/0/index").asInt() == index).toList();
      assertThat(joined(own, "/choices/0/delta/content")).isEqualTo(texts.get(index));
    }
  }

  /** With all its alternatives known, the penalized choice can be worked out from the reply. */
  @ParameterizedTest
  @CsvSource({"0, 0", "-2, 0", "0, -0.5", "1.5, 0.5"})
  void eachTokenIsTheLikeliestAfterThePenalties(double presence, double frequency)
      throws Exception {
    String options =
        "'max_tokens':40,'logprobs':true,'top_logprobs':20,'presence_penalty':%s,'frequency_penalty':%s"
            .formatted(presence, frequency);
    JsonNode tokens =
        served.json(200, CHAT, asking("Go", options)).at("/choices/0/logprobs/content");
    assertThat(tokens).hasSizeGreaterThan(10);
    List<JsonNode> written = new ArrayList<>();
    ToDoubleFunction<JsonNode> penalized =
        token -> {
          int count = Collections.frequency(written, token.get("bytes"));
          return token.get("logprob").asDouble()
              - presence * Math.min(1, count)
              - frequency * count;
        };
    for (JsonNode token : tokens) {
      assertThat(token.get("top_logprobs"))
          .hasSize(20)
          .allMatch(
              other -> penalized.applyAsDouble(other) <= penalized.applyAsDouble(token) + 1e-5);
      written.add(token.get("bytes"));
    }
    assertThat(
            events(CHAT, asking("Go", options + ",'stream':true")).stream()
                .flatMap(event -> event.at("/choices/0/logprobs/content").valueStream())
                .map(token -> token.get("bytes")))
        .isEqualTo(written);
  }

  @Test
  void aCompletionHasItsLogprobsInColumnsAndAMinPOfOneDrawsTheLikeliest() throws Exception {
    JsonNode columns =
        served
            .json(
                200,
                "/v1/completions",
                "{'prompt':'To be','max_tokens':20,'logprobs':5,'temperature':2,'min_p':1}")
            .at("/choices/0/logprobs");
    assertThat(columns.get("tokens")).hasSize(20);
    for (int i = 0; i < 20; i++) {
      JsonNode top = columns.get("top_logprobs").get(i);
      double own = columns.get("token_logprobs").get(i).asDouble();
      assertThat(top).hasSize(5).allMatch(other -> other.asDouble() <= own);
      assertThat(top.get(columns.get("tokens").get(i).asText()).asDouble())
          .isEqualTo(own)
          .isNegative();
    }
  }

  @ParameterizedTest
  @CsvSource({"f", "g"})
  void onlyAnAllowedToolIsCalledThoughAllAreInThePrompt(String name) throws Exception {
    String choice =
        ",'parallel_tool_calls':false,'tool_choice':{'type':'allowed_tools','allowed_tools':{'mode':'required','tools':[{'type':'function','function':{'name':'%s'}}]}}";
    JsonNode whole = served.json(200, CHAT, asking("Go", TOOLS + choice.formatted(name)));
    assertThat(whole.at("/choices/0/message/tool_calls/0/function/name").asText()).isEqualTo(name);
    assertThat(whole.at("/usage/prompt_tokens"))
        .isEqualTo(
            served
                .json(200, CHAT, asking("Go", TOOLS + ",'max_tokens':1"))
                .at("/usage/prompt_tokens"));
    served.json(400, CHAT, asking("Go", TOOLS + choice.formatted("h")));
  }

  @Test
  void aKeyGuardsAllButHealthAndThePagesFiles() throws Exception {
    try (Served guarded = new Served(model, "secret")) {
      for (String path : List.of("/v1/models", "/metrics", "/form", "/predict", CHAT)) {
        assertThat(guarded.ask(path, null, "Authorization", "Bearer secre").statusCode())
            .isEqualTo(401);
      }
      assertThat(guarded.ask("/v1/models", null, "Authorization", "Bearer secret").body())
          .contains("llama");
      assertThat(guarded.ask("/", null).body()).contains("serve.js");
      guarded.json(200, "/health", null);
    }
    assertThat(here.run(2, "serve --model ~llama --host 0.0.0.0")).contains("TRIBUTARY_API_KEY");
  }

  @Test
  void aClosedStreamIsCancelledAndAStreamThatNobodyReadsHoldsUpNoOther() {
    ChatRequest endless =
        new ChatRequest()
            .user("Go")
            .maxTokens(100_000)
            .schema("{\"type\": \"string\", \"minLength\": 100000}");
    ChatStream unread;
    try (ChatPredictor chat = TrainedModel.open(model).chatPredictor()) {
      unread = chat.stream(endless);
      ChatStream closed = chat.stream(endless);
      assertThatThrownBy(() -> closed.forEach(piece -> closed.close()))
          .isInstanceOf(CancellationException.class);
      assertThat(chat.reply(endless.maxTokens(5)).ending()).isEqualTo(ChatReply.Ending.LENGTH);
    }
    assertThatThrownBy(unread::reply).isInstanceOf(CancellationException.class);
  }

  @Test
  void aModelOfTablesAnswersRowsWithTheFieldsOfTheCommand() throws Exception {
    here.write(
        "rows.csv",
        IntStream.range(0, 200)
            .mapToObj(i -> i % 50 + "," + (i % 50 > 20 ? "old" : "young") + "\n")
            .collect(Collectors.joining("", "age,group\n", "")));
    here.write(
        "table.yaml",
        "{name: a, rounds: 1, data: {features: [{name: age, kind: number, range: [0, 50]}], label: {name: group, classes: [young, old]}}, model: {preset: logistic-regression}}");
    here.run(0, "simulate --job ~table.yaml --data ~rows.csv --sites 2 --out ~table");
    here.write("new.csv", "age\n23\n");
    List<String[]> printed =
        here.run(0, "predict --model ~table --data ~new.csv")
            .lines()
            .filter(line -> line.matches("(age|23),.*"))
            .map(line -> line.split(",", -1))
            .toList();
    try (Served table = new Served(here.directory().resolve("table"), null)) {
      JsonNode answers = table.json(200, "/predict", "[{'age':23},{'Age':23}]");
      assertThat(answers.get(0).fieldNames())
          .toIterable()
          .containsExactly(Arrays.copyOfRange(printed.get(0), 1, 5));
      assertThat(answers.at("/0/prediction").asText()).isEqualTo(printed.get(1)[1]);
      assertThat(answers.at("/0/probability of old").asDouble())
          .isCloseTo(Double.parseDouble(printed.get(1)[3]), within(1e-4));
      assertThat(answers.at("/1/prediction").isNull()).isTrue();
      assertThat(table.json(400, "/predict", "{'Age':23}").toString())
          .contains("the row has no key");
      table.json(404, CHAT, asking("Go", "'n':1"));
    }
  }

  @Test
  @Tag("slow")
  @Tag("heavy")
  void sixtyFourClientsGetTenThousandRightAnswersInFlatMemory() throws Exception {
    List<String> questions = IntStream.range(0, 200).mapToObj(i -> "Patient " + i * 7919).toList();
    List<String> expected = predicted(questions, 6);
    assertThat(Set.copyOf(expected)).hasSizeGreaterThan(20);
    ExecutorService clients = Executors.newFixedThreadPool(64);
    long[] used = new long[5];
    try {
      for (int part = 0; part < used.length; part++) {
        List<Callable<Boolean>> requests = new ArrayList<>();
        for (int i = 0; i < 2_000; i++) {
          int asked = i % questions.size();
          int manner = i % 11;
          requests.add(() -> {
            String question = questions.get(asked);
            if (manner == 0) {
              try (Socket client =
                  served.begin("localhost", CHAT, asking(question, ENDLESS + ",'stream':true"))) {
                return client.getInputStream().read() == 'H';
              }
            }
            return expected
                .get(asked)
                .equals(
                    manner % 2 == 0
                        ? served
                            .json(200, CHAT, asking(question, "'max_tokens':6"))
                            .at("/choices/0/message/content")
                            .asText()
                        : joined(
                            events(CHAT, asking(question, "'max_tokens':6,'stream':true")),
                            "/choices/0/delta/content"));
          });
        }
        for (Future<Boolean> right : clients.invokeAll(requests)) {
          assertThat(right.get()).isTrue();
        }
        served.awaitActive(0);
        ManagementFactory.getMemoryMXBean().gc();
        used[part] = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
      }
    } finally {
      clients.shutdownNow();
    }
    assertThat(used[4] - used[0]).as("growth of the live heap").isLessThan(16 << 20);
  }
}
