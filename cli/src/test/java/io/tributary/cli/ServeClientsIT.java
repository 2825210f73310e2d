package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Unchanged clients ask the real command. Its tiny model calls f(7), and then says "Done.". */
@Tag("slow")
@Tag("heavy")
@Timeout(900)
class ServeClientsIT {
  private static final String KEY = "0123456789abcdef";
  private static final Path DIST = Path.of(System.getProperty("tributary.dist"));

  /** As the clients write one and the same tool. */
  private static final List<String> TOOLS =
      Stream.of(
              "{'type':'object','properties':{'x':{'type':'integer'}},'required':['x']}",
              "{'$schema':'https://json-schema.org/draft/2020-12/schema','type':'object','properties':{'x':{'type':'integer','format':'int32'}},'required':['x'],'additionalProperties':false}",
              "{'type':'object','properties':{'x':{'type':'integer'}},'required':['x'],'additionalProperties':false}")
          .flatMap(schema ->
              Stream.of(
                  "[{'type':'function','function':{'name':'f','description':'d','parameters':"
                      + schema
                      + "}}]",
                  "[{'function':{'name':'f','description':'d','parameters':"
                      + schema
                      + ",'strict':false},'type':'function'}]"))
          .map(json -> json.replace('\'', '"'))
          .toList();

  private static Workspace here;

  private static String row(String tools, String end) {
    return "{'tools':%s,'messages':[{'role':'user','content':'Go'},{'role':'assistant','tool_calls':[{'function':{'name':'f','arguments':{'x':7}}}]},{'role':'tool','content':'42'}%s]}\n"
        .formatted(tools, end)
        .replace('\'', '"');
  }

  @BeforeAll
  @Timeout(600)
  static void train(@TempDir Path directory) throws IOException {
    here = new Workspace(directory);
    Path config =
        TinyChatModel.write(directory.resolve("llama"), TinyChatModel.TEMPLATE)
            .resolve("config.json");
    Files.writeString(
        config,
        Files.readString(config).replaceFirst("(max_position_embeddings\"\\s*:\\s*)128", "$11024"));
    here.write(
        "a.jsonl",
        TOOLS.stream()
            .map(tools -> row(tools, ",{'role':'assistant','content':'Done.'}"))
            .collect(Collectors.joining())
            .repeat(8));
    here.write(
        "job.yaml",
        "{name: a, rounds: 2, model: {from: llama, tuning: {kind: full}}, local: {steps: 300, batch-size: 2, learning-rate: 0.01, final-learning-rate: 0.002}}");
    here.run(0, "simulate --job ~job.yaml --data ~a.jsonl --sites 1 --out ~run");
    here.write("test.jsonl", row(TOOLS.get(0), ""));
    assertThat(here.run(0, "predict --model ~run --data ~test.jsonl")).contains(",Done.,");
  }

  private static final class Server implements AutoCloseable {
    final Process process;
    final BufferedReader output;
    final String url;

    Server(String... options) throws IOException {
      List<String> words =
          new ArrayList<>(
              List.of(
                  DIST.resolve("bin/tributary").toString(),
                  "serve",
                  "--model",
                  "run",
                  "--port",
                  "0"));
      words.addAll(List.of(options));
      process = builder(words).start();
      output = process.inputReader(StandardCharsets.UTF_8);
      url =
          output
              .lines()
              .filter(line -> line.endsWith("/v1"))
              .findFirst()
              .orElseThrow()
              .replaceFirst(".* ", "");
    }

    @Override
    public void close() {
      process.destroyForcibly();
    }
  }

  private static ProcessBuilder builder(List<String> words) {
    ProcessBuilder builder =
        new ProcessBuilder(words).directory(here.directory().toFile()).redirectErrorStream(true);
    builder
        .environment()
        .putAll(
            Map.of(
                "TRIBUTARY_API_KEY",
                KEY,
                "TRIBUTARY_LOG_LEVEL",
                "DEBUG",
                "no_proxy",
                "127.0.0.1,localhost"));
    return builder;
  }

  private static String run(int exitCode, String... words) throws Exception {
    Process process = builder(List.of(words)).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
    return output;
  }

  @Test
  void theOpenAiPackageRunsAnExchangeOverTlsAndEachOfItsOptionsIsAccountedFor() throws Exception {
    String python = System.getenv("TRIBUTARY_TEST_TRANSFORMERS");
    assumeTrue(python != null, "TRIBUTARY_TEST_TRANSFORMERS names no Python with openai");
    run(
        0,
        "sh",
        "-c",
        "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=a -addext subjectAltName=IP:127.0.0.1 -keyout key.pem -out a.pem");
    try (Server server = new Server("--certificate", "a.pem", "--key", "key.pem")) {
      assertThat(server.url).startsWith("https://");
      assertThat(
              run(
                  0,
                  "env",
                  "SSL_CERT_FILE=a.pem",
                  python,
                  Path.of("src/test/python/openai_client.py").toAbsolutePath().toString(),
                  server.url,
                  KEY,
                  TOOLS.get(0)))
          .contains("whole: 7 Done.\n", "streamed: 7 Done.\n");
    }
  }

  @Test
  void langChain4jAndSpringAiRunAnExchangeAndSoDoesTheExampleWithoutAServer() throws Exception {
    Path sources = Path.of("src/test/resources/clients").toAbsolutePath();
    Files.copy(sources.resolve("pom.xml"), here.directory().resolve("pom.xml"));
    run(
        0,
        "mvn",
        "-B",
        "-q",
        "org.apache.maven.plugins:maven-dependency-plugin:3.9.0:build-classpath",
        "-Dmdep.outputFile=path");
    String path;
    try (Stream<Path> jars =
        Files.walk(DIST.resolve("lib"))) { // those of tributary-predict suffice
      path =
          jars.filter(jar ->
                  jar.getFileName()
                      .toString()
                      .matches("(?!.*(nd4j|deeplearning|openblas|netty|logback)).*\\.jar"))
              .map(Path::toString)
              .collect(
                  Collectors.joining(
                      ":", "classes:", ":" + Files.readString(here.directory().resolve("path"))));
    }
    run(
        0,
        "javac",
        "-parameters",
        "-proc:none",
        "-d",
        "classes",
        "-cp",
        path,
        sources.resolve("Clients.java").toString(),
        DIST.resolve("examples/langchain4j/TributaryChatModel.java").toString());
    try (Server server = new Server()) {
      assertThat(run(0, "java", "-cp", path, "Clients", server.url, KEY, "run"))
          .contains(
              "LangChain4j: 7 Done.\n",
              "example: 7 Done.\n",
              "Spring AI: 7 Done.\n",
              "Spring AI streamed: 14 Done.\n");
    }
  }

  @Test
  void sigtermLetsARunningAnswerEndAndNoPromptIsLogged() throws Exception {
    try (Server server = new Server();
        Socket client =
            new Socket(InetAddress.getLoopbackAddress(), URI.create(server.url).getPort())) {
      // The server has taken this request once it reads the body, whose end is still missing.
      byte[] body =
          ("{\"prompt\": \"Confidential\", \"max_tokens\": 50, \"stream\": true}"
                  + " ".repeat(40_000))
              .getBytes(StandardCharsets.UTF_8);
      OutputStream request = client.getOutputStream();
      request.write(
          "POST /v1/completions HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\nContent-Length: %d\r\n\r\n"
              .formatted(KEY, body.length)
              .getBytes(StandardCharsets.UTF_8));
      request.write(body, 0, body.length - 1);
      while (!get(server, "/metrics").contains("active_requests 1.0")) {
        Thread.onSpinWait();
      }
      server.process.toHandle().destroy();
      while (!get(server, "/health").contains("the server is stopping")) {
        Thread.onSpinWait();
      }
      request.write(' ');
      assertThat(client.getInputStream().readAllBytes()).asString().contains("data: [DONE]");
      assertThat(server.output.lines())
          .anyMatch(line -> line.startsWith("Stopping"))
          .noneMatch(line -> line.contains("Confidential"));
    }
  }

  private static String get(Server server, String path) throws Exception {
    return HttpClient.newBuilder()
        .proxy(HttpClient.Builder.NO_PROXY)
        .build()
        .send(
            HttpRequest.newBuilder(URI.create(server.url).resolve(path))
                .header("Authorization", "Bearer " + KEY)
                .build(),
            HttpResponse.BodyHandlers.ofString())
        .body();
  }

  @Test
  void anotherAddressNeedsTlsUnlessItIsDeclined() throws Exception {
    assertThat(
            run(
                2,
                DIST.resolve("bin/tributary").toString(),
                "serve",
                "--model",
                "run",
                "--host",
                "0.0.0.0"))
        .contains("--no-tls");
  }
}
