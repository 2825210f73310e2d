package io.tributary.lab;

import static io.tributary.lab.Keyboard.DOWN;
import static io.tributary.lab.Keyboard.ENTER;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.tributary.common.page.PageFiles;
import io.tributary.common.store.Json;
import io.tributary.simulation.LoopbackPort;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The page of {@code tributary serve}, in a real browser and by keyboard alone. */
@Tag("slow")
@Timeout(300)
class ServePageIT {
  @TempDir Path directory;

  @Test
  void aRegressionAnswersOnlyForThePatientWhoWasEntered() throws Exception {
    Files.writeString(
        directory.resolve("job.yaml"),
        """
        name: risk
        analysis: {method: logistic, outcome: {name: disease, values: [healthy, ill]}, covariates: [age, {name: smoker, values: [no, yes]}]}
        round: {cohort: 2}
        """);
    String data = Path.of("../examples/patients/all.csv").toAbsolutePath().toString();
    assertThat(
            start("simulate", "--job=job.yaml", "--data=" + data, "--sites=2", "--out=out")
                .waitFor())
        .isZero();
    int port = LoopbackPort.free();
    Process server = serve(port);
    try (Browser browser = new Browser()) {
      Keyboard keys = new Keyboard(browser);
      browser.open("http://127.0.0.1:" + port);
      browser.await(
          "age \\(required\\)\\s+Usually \\d\\d.* to \\d\\d[\\s\\S]*smoker \\(required\\)");
      keys.at("Predict", ENTER);
      browser.await("Fill this in[\\s\\S]*Choose one");
      keys.at("age", "560");
      keys.at("smoker", DOWN);
      keys.at("Predict", ENTER);
      browser.await("Prediction: ill\\s+age is far outside of its usual range[\\s\\S]*over 99.9 %");
      browser.picture("serve-row-phone", "light", 375, 800);
      keys.at("age", "56");
      assertThat(text(browser)).doesNotContain("Prediction", "far outside");
      assertThat(browser.log("browser")).isEmpty();

      server.destroyForcibly().waitFor();
      keys.press(ENTER);
      browser.await("The server does not answer");
      server = serve(port);
      browser.await("is back now");
      keys.press(ENTER);
      browser.await("Prediction");
      assertThat(text(browser)).doesNotContain("far outside", "back now");
    } finally {
      server.destroyForcibly();
    }
  }

  /** The test writes the model's events, so that it can look at the page between any two. */
  @Test
  void aChatStreamsThinksCallsAndStops() throws Exception {
    BlockingQueue<HttpExchange> requests = new LinkedBlockingQueue<>();
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", ServePageIT::sendFile);
    server.createContext("/v1/chat/completions", requests::add);
    server.start();
    try (Browser browser = new Browser()) {
      Keyboard keys = new Keyboard(browser);
      browser.open("http://127.0.0.1:" + server.getAddress().getPort());
      browser.await("Enter sends");
      keys.at("Message", ENTER + "<b>Rain?</b>" + ENTER);
      HttpExchange first = requests.take();
      assertThat(messages(first).findValuesAsText("content")).containsExactly("<b>Rain?</b>");
      browser.await("<b>Rain\\?</b>\\s+Writing");
      send(first, "{'reasoning_content': 'I should look.'}");
      browser.await("Thinking\\s+I should look");
      send(
          first,
          "{'tool_calls': [{'index': 0, 'id': 'c1', 'type': 'function', 'function': {'name': 'weather', 'arguments': '{}'}}]}");
      write(first, "[DONE]");
      browser.await("Calls weather\\(\\{\\}\\)[\\s\\S]*Result of weather");

      keys.at("Result of weather", "wet" + ENTER);
      HttpExchange second = requests.take();
      JsonNode sent = messages(second);
      assertThat(sent.findValuesAsText("role")).containsExactly("user", "assistant", "tool");
      assertThat(sent.at("/2/tool_call_id")).isEqualTo(sent.at("/1/tool_calls/0/id"));
      send(second, "{'content': 'It rains'}");
      browser.await("It rains\\s+Writing");
      keys.press("And then?" + ENTER);
      keys.at("Stop", ENTER);
      browser.await("It rains\\s+Stopped");
      browser.picture("serve-chat", "light", 1240, 770);
      browser.picture("serve-chat-phone", "dark", 375, 800);

      keys.at("Message", ENTER);
      HttpExchange third = requests.take();
      assertThat(messages(third).findValuesAsText("content")).endsWith("It rains", "And then?");
      write(third, "{'error': {'message': 'the conversation is too long'}}");
      browser.await("the conversation is too long");
      assertThat(browser.value("document.querySelector('#message').value").asText())
          .isEqualTo("And then?");
      assertThat(requests).isEmpty();
      assertThat(browser.log("browser")).isEmpty();
    } finally {
      server.stop(0);
    }
  }

  private static void sendFile(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().getPath();
    String name = path.equals("/") ? "serve.html" : path.substring(1);
    try (exchange;
        InputStream file = PageFiles.class.getResourceAsStream(name)) {
      exchange
          .getResponseHeaders()
          .set("Content-Type", "text/" + name.replaceAll(".*\\.", "").replace("js", "javascript"));
      exchange.sendResponseHeaders(200, 0);
      exchange
          .getResponseBody()
          .write(
              name.equals("form")
                  ? json("{'name': 'model', 'trial': {'kind': 'chat'}}")
                  : file.readAllBytes());
    }
  }

  /** Reads a request, and begins its answer. */
  private static JsonNode messages(HttpExchange exchange) throws IOException {
    JsonNode request = Json.MAPPER.readTree(exchange.getRequestBody());
    assertThat(request.path("stream").asBoolean()).isTrue();
    exchange.sendResponseHeaders(200, 0);
    return request.path("messages");
  }

  private static void send(HttpExchange exchange, String delta) throws IOException {
    write(exchange, "{'choices': [{'delta': " + delta + "}]}");
  }

  private static void write(HttpExchange exchange, String data) throws IOException {
    exchange.getResponseBody().write(json("data: " + data + "\n\n"));
    exchange.getResponseBody().flush();
  }

  private static byte[] json(String text) {
    return text.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
  }

  private static String text(Browser browser) throws Exception {
    return browser.value("document.body.innerText").asText();
  }

  private Process serve(int port) throws IOException {
    Process server = start("serve", "--model=out", "--port=" + port);
    assertThat(server.inputReader().lines().anyMatch(line -> line.contains("Try it at"))).isTrue();
    return server;
  }

  private Process start(String... words) throws IOException {
    ProcessBuilder command =
        new ProcessBuilder(
            Path.of(System.getProperty("tributary.dist"), "bin/tributary")
                .toAbsolutePath()
                .toString());
    command.command().addAll(List.of(words));
    return command.directory(directory.toFile()).redirectErrorStream(true).start();
  }
}
