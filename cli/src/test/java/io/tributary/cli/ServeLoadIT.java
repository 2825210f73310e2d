package io.tributary.cli;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** 127 clients go to a limit of the real command at once, and one more asks a short question. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
@Timeout(300)
class ServeLoadIT {
  private static final String LIMITS = "-Xmx512m -XX:+ExitOnOutOfMemoryError";
  private static final int MAX_RESIDENT_MB = 1_000;
  private static final String CHAT = "/v1/chat/completions";
  private static final String RESPONSES = "/v1/responses";
  private static final HttpClient HTTP =
      HttpClient.newBuilder()
          .proxy(HttpClient.Builder.NO_PROXY)
          .version(HttpClient.Version.HTTP_1_1)
          .build();

  private static Process server;
  private static String url;

  /** Each client has a body of its own, so that no cache helps. JSON has single quotes. */
  record Load(String name, int status, IntFunction<String> body) {
    @Override
    public String toString() {
      return name;
    }
  }

  @BeforeAll
  static void serve(@TempDir Path directory) throws IOException {
    Path model = TinyChatModel.write(directory.resolve("llama"), TinyChatModel.TEMPLATE);
    Path config = model.resolve("config.json");
    Files.writeString(
        config,
        Files.readString(config).replaceFirst("(max_position_embeddings\"\\s*:\\s*)128", "$11024"));
    ProcessBuilder command =
        new ProcessBuilder(
            System.getProperty("tributary.dist") + "/bin/tributary",
            "serve",
            "--model",
            model.toString(),
            "--port",
            "0");
    command.environment().put("TRIBUTARY_JAVA_OPTS", LIMITS);
    command.environment().put("TRIBUTARY_CACHE", directory.resolve("cache").toString());
    server = command.redirectError(ProcessBuilder.Redirect.INHERIT).start();
    url =
        server
            .inputReader(StandardCharsets.UTF_8)
            .lines()
            .filter(line -> line.endsWith("/v1"))
            .findFirst()
            .orElseThrow()
            .replaceFirst(".* (.*)/v1", "$1");
  }

  @AfterAll
  static void stop() throws InterruptedException {
    server.destroyForcibly().waitFor();
  }

  /** Odd clients ask by the Responses API, which has other keys for the same options. */
  private static String asking(int client, String text, String ofChat, String ofResponses) {
    return client % 2 == 0
        ? "{'messages':[{'role':'user','content':'%s'}],'max_tokens':16%s}".formatted(text, ofChat)
        : "{'input':'%s','max_output_tokens':16%s}".formatted(text, ofResponses);
  }

  private static String list(int count, IntFunction<String> item) {
    return IntStream.range(0, count).mapToObj(item).collect(joining(","));
  }

  private static Load prompt(String name, int status, String text) {
    return new Load(name, status, client -> asking(client, client + text, "", ""));
  }

  private static Load schema(String name, int status, IntFunction<String> schema) {
    return new Load(
        name,
        status,
        client -> {
          String named = "'name':'a','strict':true,'schema':" + schema.apply(client);
          return asking(
              client,
              "Hi",
              ",'response_format':{'type':'json_schema','json_schema':{" + named + "}}",
              ",'text':{'format':{'type':'json_schema'," + named + "}}");
        });
  }

  static Stream<Load> loads() {
    String objects = ",'metadata':{'a':[" + list(340_000, _ -> "{}") + "]}";
    String choices =
        list(40, k -> "{'anyOf':[{'required':['a%d']},{'required':['b%d']}]}".formatted(k, k));
    String many = ",'n':16,'temperature':1,'logprobs':true,'top_logprobs':20";
    return Stream.of(
        prompt("prompts that fill the context", 200, "ab ".repeat(330)),
        prompt("prompts of a megabyte", 400, "一" + "a b ".repeat(250_000)),
        prompt("bodies beyond the limit", 413, "a b ".repeat(300_000)),
        new Load("bodies of empty objects", 200, client -> asking(client, "Hi", objects, "")),
        new Load("many answers with scores", 200, client -> asking(0, "Hi " + client, many, "")),
        schema(
            "long lists",
            200,
            client -> "{'enum':[" + list(10_000, k -> "'" + client + "-" + k + "'") + "]}"),
        schema(
            "choices that multiply",
            400,
            client -> "{'minProperties':" + client + ",'allOf':[" + choices + "]}"),
        schema(
            "patterns that explode",
            400,
            client -> "{'type':'string','pattern':'^(a|b)*a(a|b){" + (24 + client) + "}$'}"));
  }

  private static CompletableFuture<HttpResponse<String>> send(String body) {
    return HTTP.sendAsync(
        HttpRequest.newBuilder(URI.create(url + (body.startsWith("{'input'") ? RESPONSES : CHAT)))
            .POST(
                HttpRequest.BodyPublishers.ofByteArray(
                    body.replace('\'', '"').getBytes(StandardCharsets.UTF_8)))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  @ParameterizedTest
  @MethodSource("loads")
  void everyClientGetsItsAnswerInBoundedMemory(Load load) throws IOException {
    List<CompletableFuture<HttpResponse<String>>> answers =
        IntStream.range(0, 127).mapToObj(load.body).map(ServeLoadIT::send).toList();
    assertThat(send(asking(0, "Hi", "", "")).join().statusCode()).isEqualTo(200);
    for (CompletableFuture<HttpResponse<String>> answer : answers) {
      assertThat(answer.join().statusCode()).as(answer.join()::body).isEqualTo(load.status);
    }
    String status = Files.readString(Path.of("/proc/" + server.pid() + "/status"));
    assertThat(Long.parseLong(status.replaceFirst("(?s).*VmHWM:\\s*(\\d+).*", "$1")) >> 10)
        .isLessThan(MAX_RESIDENT_MB);
  }
}
