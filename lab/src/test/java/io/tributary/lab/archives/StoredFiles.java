package io.tributary.lab.archives;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.cli.Main;
import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.common.store.Json;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** An unpacked archive, and today's build at work in it. */
record StoredFiles(Path directory) {
  boolean has(String file) {
    return Files.exists(directory.resolve(file));
  }

  List<String> sites() {
    return Stream.of("north", "south", "west").filter(site -> has(site + ".yaml")).toList();
  }

  void change(String file, String from, String to) throws IOException {
    String text = Files.readString(directory.resolve(file));
    assertThat(text).containsPattern(from);
    Files.writeString(directory.resolve(file), text.replaceAll(from, to));
  }

  /** Reads lines of a question, a tab and the release's answer. */
  Map<String, JsonNode> answers(String file) throws IOException {
    Map<String, JsonNode> answers = new LinkedHashMap<>();
    for (String line : Files.readAllLines(directory.resolve(file))) {
      String[] parts = line.split("\t", 2);
      answers.put(inTodaysWords(parts[0]), Json.MAPPER.readTree(parts[1]));
    }
    return answers;
  }

  private static String inTodaysWords(String question) {
    return question
        .replace(" --run ", " ")
        .replaceFirst("^model show (?!-)", "model show --model ")
        .replaceFirst("^model diff (\\w\\S*) ", "model diff --model $1 --model ");
  }

  List<JsonNode> rounds(String run) throws IOException {
    try (var lines =
        Json.MAPPER
            .readerFor(JsonNode.class)
            .<JsonNode>readValues(directory.resolve(run).resolve("rounds.jsonl").toFile())) {
      return lines.readAll();
    }
  }

  /** Runs a command as if in the directory. Returns its output, or its error if it must fail. */
  String run(int exitCode, String command) {
    String[] words = command.split(" ", -1);
    for (int i = 1; i < words.length; i++) {
      if (words[i - 1].equals("--out") || (words[i - 1].startsWith("--") && has(words[i]))) {
        words[i] = directory.resolve(words[i]).toString();
      }
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    PrintStream standard = System.out; // which generate writes to
    StringWriter err = new StringWriter();
    try (PrintWriter printed = new PrintWriter(out, true, UTF_8)) {
      System.setOut(new PrintStream(out, true, UTF_8));
      assertThat(
              Main.commandLine(words).setOut(printed).setErr(new PrintWriter(err)).execute(words))
          .as(() -> command + ": " + err + out.toString(UTF_8))
          .isEqualTo(exitCode);
    } finally {
      System.setOut(standard);
    }
    return exitCode == 0 ? out.toString(UTF_8) : err.toString();
  }

  /** Returns a command's JSON output, or the rows that {@code predict} prints. */
  JsonNode ask(String command) throws IOException {
    return command.startsWith("predict")
        ? Json.MAPPER.valueToTree(run(0, command).lines().map(row -> row.split(",", -1)).toList())
        : Json.MAPPER.readTree(run(0, command + " --output json").lines().reduce("", (a, b) -> b));
  }

  CoordinatorServer serve() {
    return CoordinatorServer.start(CoordinatorConfig.read(directory.resolve("coordinator.yaml")));
  }

  ClientAgent site(String name, int port) throws IOException {
    change(name + ".yaml", "port: \\d+", "port: " + port);
    return ClientAgent.open(
        SiteConfig.read(directory.resolve(name + ".yaml")), AgentOptions.standard());
  }
}
