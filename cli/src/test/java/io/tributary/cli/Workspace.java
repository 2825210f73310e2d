package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A directory with a user's files, and commands in which {@code ~} stands for it. */
record Workspace(Path directory) {
  Path write(String name, String content) throws IOException {
    Files.createDirectories(directory.resolve(name).getParent());
    return Files.writeString(directory.resolve(name), content);
  }

  /** Rows of a text and its label, good and bad in turn, each in this format. */
  static String reviews(String topic, int count, String format) {
    return IntStream.range(0, count)
        .mapToObj(i ->
            String.format(
                format,
                "the " + topic + " number " + i + " was " + (i % 2 == 0 ? "fine" : "poor"),
                i % 2 == 0 ? "good" : "bad"))
        .collect(Collectors.joining("\n", "", "\n"));
  }

  Path writeReviews(String name, String topic) throws IOException {
    return write(name, "text,label\n" + reviews(topic, 40, "%s,%s"));
  }

  /** All that the command prints. */
  String run(int exitCode, String command) {
    String[] words =
        Stream.of(command.split(" ", -1))
            .map(word -> word.replace("~", directory + "/"))
            .toArray(String[]::new);
    StringWriter said = new StringWriter();
    int ended =
        Main.commandLine(words)
            .setOut(new PrintWriter(said))
            .setErr(new PrintWriter(said))
            .execute(words);
    assertThat(ended).as(said::toString).isEqualTo(exitCode);
    return said.toString();
  }

  JsonNode json(String command) throws IOException {
    String said = "\n" + run(0, command + " --output json");
    return Json.MAPPER.readTree(said.substring(said.lastIndexOf("\n{")));
  }
}
