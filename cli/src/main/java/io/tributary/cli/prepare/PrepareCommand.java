package io.tributary.cli.prepare;

import io.tributary.cli.Main;
import io.tributary.cli.Verb;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.examples.library.TwoSites;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;

/**
 * {@code tributary prepare}: does a little of everything once, while the JVM notes which classes
 * that takes. The launcher has it write them to the archive that other processes start from.
 */
@Command(
    name = "prepare",
    description = {
      "Write a Java class archive (CDS), so that commands start faster.",
      "The build has done it. Do it again for another Java, or after the directory was copied."
    },
    footer = {"", "Example:", "  tributary prepare"})
final class PrepareCommand extends Verb {
  @Override
  public Integer call() throws IOException {
    try (ScratchDirectory scratch = ScratchDirectory.create("prepare")) {
      var unusedLine = TwoSites.train(scratch.path());
      Path certificates = scratch.path().resolve("certs");
      CoordinatorConfig local =
          CoordinatorConfig.local(certificates, scratch.path().resolve("coordinator"));
      Path config = scratch.path().resolve("coordinator.yaml");
      Files.writeString(config, ConfigReader.toYaml(local));
      Path job =
          Files.writeString(
              scratch.path().resolve("job.yaml"),
              """
              {name: line, rounds: 1, model: {preset: linear-regression}, local: {learning-rate: 0.1, steps: 1}, round: {cohort: 1},
               data: {features: [{name: x, range: [0, 99]}], label: {name: y, range: [0, 99]}}}
              """);
      Path table =
          Files.writeString(
              scratch.path().resolve("line.csv"),
              IntStream.range(0, 100)
                  .mapToObj(i -> i + "," + i)
                  .collect(Collectors.joining("\n", "x,y\n", "")));
      try (CoordinatorServer coordinator = CoordinatorServer.start(local)) {
        int failed =
            run("job", "list", "--config", config.toString())
                + run("job", "show", "line", "--config", config.toString())
                + run("log", "verify", "--config", config.toString(), "--output", "json")
                + run(
                    "simulate",
                    "--job=" + job,
                    "--data=" + table,
                    "--sites=1",
                    "--output=json",
                    "--out=" + scratch.path().resolve("out"))
                + run("job", "--help");
        return failed == 0 && coordinator.port() > 0 ? 0 : 1;
      }
    }
  }

  private static int run(String... words) {
    return Main.commandLine(words).setOut(new PrintWriter(Writer.nullWriter())).execute(words);
  }
}
