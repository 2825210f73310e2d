package io.tributary.lab.finetune;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.cli.Distribution;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.Json;
import io.tributary.lab.bench.PyTorchPeer;
import io.tributary.lab.link.FaultyLink;
import io.tributary.simulation.FederationHome;
import io.tributary.simulation.Launcher;
import io.tributary.simulation.LoopbackPort;
import io.tributary.training.engine.Precision;
import io.tributary.training.examples.ExampleSource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * One whole LoRA job on loopback, with us or with Flower: a server, and a process with one thread
 * for each site.
 */
public final class JobComparison {
  private static final Duration LONGEST = Duration.ofHours(2);
  private static final long LOOK_MILLIS = 50;
  private final List<Path> files;
  private final Material material;
  private final JobSpec job;
  private final Path directory;

  /**
   * One framework's figures.
   *
   * @param seconds from the start of the server to the end of the last process
   * @param peakBytes the sum of all processes' peaks
   * @param loss on the sites' validation sets, after the last round
   */
  public record Side(
      String name, double seconds, long upBytes, long downBytes, long peakBytes, double loss) {}

  /** Fetches the model, so that neither side's time has a download from the hub. */
  public JobComparison(String model, List<Path> files, int rounds, Path directory)
      throws IOException {
    this.files = files;
    this.material = new Material(model, files.get(0).toString(), true);
    this.job = material.job(Workload.TEXTS, files.size(), rounds);
    this.directory = directory;
  }

  /** Runs a coordinator and sites that do not have the base model yet. */
  public Side ours(Precision precision) throws IOException, InterruptedException {
    Map<String, FederationHome.SiteFiles> data = new LinkedHashMap<>();
    for (Path file : files) {
      data.put(
          "site-" + data.size(),
          new FederationHome.SiteFiles(
              "texts.csv", Files.readAllBytes(file), Material.COLUMNS, null));
    }
    int port = LoopbackPort.free();
    String program = Launcher.of(Distribution.path()).command().get(0);
    try (FaultyLink link = FaultyLink.to(port)) {
      FederationHome home =
          FederationHome.createWith(
              Files.createTempDirectory(directory, "job").resolve("ours"),
              job,
              data,
              link.port(),
              Clock.systemUTC());
      for (var site : home.sites()) {
        ObjectNode keys = ConfigReader.readYaml(home.siteConfig(site), ObjectNode.class);
        keys.withObjectProperty("training").put("precision", precision.toString());
        Files.writeString(home.siteConfig(site), keys.toString());
      }
      Path config = home.coordinatorConfig();
      Files.writeString(
          config, Files.readString(config).replace("port: " + link.port(), "port: " + port));
      return run(
          new ProcessBuilder(
              program,
              "coordinator",
              "start",
              "--config",
              config.toString(),
              "--job",
              home.job().toString(),
              "--output",
              "json"),
          home.sites().stream()
              .map(
                  site ->
                      new ProcessBuilder(
                          program,
                          "client",
                          "start",
                          "--config",
                          home.siteConfig(site).toString(),
                          "--until-done"))
              .toList(),
          link,
          "heldOutLossFinal");
    }
  }

  /** Runs Flower's server and clients, which find the base model in the hub's cache. */
  public Side flower(String python) throws IOException, InterruptedException {
    int port = LoopbackPort.free();
    try (FaultyLink link = FaultyLink.to(port)) {
      Path start = directory.resolve("start");
      FirstWeights.export(job, start);
      List<ProcessBuilder> sites = new ArrayList<>();
      for (Path file : files) {
        sites.add(
            script(
                python,
                "site",
                link.port(),
                material.model(),
                file,
                job.local().steps(),
                job.local().batchSize(),
                job.local().learningRate(),
                start,
                writeValidation(file)));
      }
      return run(script(python, "server", port, files.size(), job.rounds()), sites, link, "loss");
    }
  }

  private Path writeValidation(Path site) throws IOException {
    ExampleSource source = new Material(material.model(), site.toString(), true).examples(job);
    return Files.write(
        Files.createTempFile(directory, "validation", ".json"),
        Json.MAPPER.writeValueAsBytes(Example.validation(job, source, Integer.MAX_VALUE)));
  }

  private static ProcessBuilder script(String python, Object... words) {
    return PyTorchPeer.builder(PyTorchPeer.command(python, "flower_job.py", Stream.of(words)), 1);
  }

  private Side run(
      ProcessBuilder server, List<ProcessBuilder> sites, FaultyLink link, String lossKey)
      throws IOException, InterruptedException {
    List<MeasuredProcess> all = new ArrayList<>();
    long began = System.nanoTime();
    try {
      all.add(new MeasuredProcess("the server", server, directory));
      for (ProcessBuilder site : sites) {
        all.add(
            new MeasuredProcess(
                "a site", site.redirectOutput(ProcessBuilder.Redirect.DISCARD), directory));
      }
      long peak = 0;
      for (int ended = 0; ended < all.size(); ) {
        if (System.nanoTime() - began > LONGEST.toNanos()) {
          throw UserErrorException.failed(
              "the job did not end within " + LONGEST.toHours() + " hours: lower --rounds");
        }
        Thread.sleep(LOOK_MILLIS);
        peak = all.stream().mapToLong(MeasuredProcess::peakBytes).sum();
        ended = 0;
        for (MeasuredProcess process : all) {
          ended += process.ended() ? 1 : 0;
        }
      }
      double seconds = (System.nanoTime() - began) / 1e9;
      JsonNode end = all.get(0).answer();
      return new Side(
          end.path("name").asText("Tributary"),
          seconds,
          link.upBytes(),
          link.downBytes(),
          peak,
          end.required(lossKey).asDouble());
    } finally {
      all.forEach(MeasuredProcess::close);
    }
  }
}
