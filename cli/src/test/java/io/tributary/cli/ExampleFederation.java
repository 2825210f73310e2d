package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.common.job.JobSpec;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.coordinator.job.JobSummary;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * A folder of examples/ at work in this process, over TLS, and the commands that people give there.
 */
abstract class ExampleFederation {
  @TempDir Path directory;
  final Deque<AutoCloseable> open = new ArrayDeque<>();
  final Map<String, BlockingQueue<Path>> finished = new HashMap<>();
  CoordinatorServer coordinator;

  @AfterEach
  void closeAll() throws Exception {
    while (!open.isEmpty()) {
      open.pop().close();
    }
  }

  /** Runs a command; {@code ~} stands for the test's directory. */
  String run(int exitCode, String command) {
    StringWriter out = new StringWriter();
    String[] words = command.replace("~", directory + "/").split(" ", -1);
    assertThat(
            Main.commandLine(words)
                .setOut(new PrintWriter(out))
                .setErr(new PrintWriter(out))
                .execute(words))
        .as(out::toString)
        .isEqualTo(exitCode);
    return out.toString();
  }

  JsonNode json(String command) throws IOException {
    return new ObjectMapper()
        .readTree(run(0, command + " --output json").lines().reduce("", (a, b) -> b));
  }

  void copy(String example) throws IOException {
    try (Stream<Path> files = Files.walk(Path.of("../examples", example))) {
      for (Path file :
          files
              .filter(each ->
                  Files.isRegularFile(each)
                      && (each.getNameCount() == 4 || each.toString().endsWith(".png")))
              .toList()) {
        Path copy = directory.resolve(file.subpath(3, file.getNameCount()));
        Files.createDirectories(copy.getParent());
        if (file.toString().endsWith(".yaml")) { // a test states the policy that it is about
          Files.writeString(copy, Files.readString(file).replaceAll("(?m)^policy:.*\n", ""));
        } else {
          Files.copy(file, copy);
        }
      }
    }
  }

  void change(String file, String from, String to) throws IOException {
    String text = Files.readString(directory.resolve(file));
    assertThat(text).containsPattern(from);
    Files.writeString(directory.resolve(file), text.replaceAll(from, to));
  }

  void federate(String example) throws IOException {
    copy(example);
    run(0, "certs init --dir ~pki");
    run(0, "certs issue --dir ~pki --site north");
    run(0, "certs issue --dir ~pki --site south");
    change("coordinator.yaml", "744.", "0");
    serve();
  }

  void serve() {
    coordinator =
        CoordinatorServer.start(CoordinatorConfig.read(directory.resolve("coordinator.yaml")));
    open.push(coordinator);
  }

  void start(String... sites) throws IOException {
    for (String site : sites) {
      change(site + ".yaml", "port: \\d+", "port: " + coordinator.port());
      ClientAgent agent =
          ClientAgent.open(
              SiteConfig.read(directory.resolve(site + ".yaml")), AgentOptions.standard());
      open.push(agent);
      finished.put(site, new LinkedBlockingQueue<>());
      agent.whenFinished(finished.get(site)::add);
      agent.start();
    }
  }

  JobSummary train() throws Exception {
    JobSummary summary = coordinator.run(JobSpec.read(directory.resolve("job.yaml"))).get();
    assertThat(summary.outcome()).as(summary.reason()).isEqualTo("completed");
    return summary;
  }

  void await(String command, String words) throws InterruptedException {
    while (!run(0, command).contains(words)) {
      TimeUnit.MILLISECONDS.sleep(20); // polling, as a person does
    }
  }
}
