package io.tributary.lab;

import io.tributary.common.job.JobSpec;
import io.tributary.simulation.FederationHome;
import io.tributary.simulation.LoopbackPort;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Four sites that share the invented patients. */
final class FourHospitals {
  static final List<String> SITES = List.of("east", "north", "south", "west");

  private FourHospitals() {}

  static FederationHome create(Path place, int rounds, int steps) throws IOException {
    Path example = Path.of("../examples/patients");
    JobSpec job =
        JobSpec.fromYaml(
            Files.readString(example.resolve("job.yaml"))
                .replace("rounds: 15", "rounds: " + rounds)
                .replace("cohort: 2", "cohort: 4, quorum: 3, rejoin-grace-millis: 1000")
                .replaceFirst(
                    "local.*",
                    "local: {optimizer: sgd, learning-rate: 0.00004, batch-size: 64, steps:"
                        + " "
                        + steps
                        + "}"));
    List<String> rows = Files.readAllLines(example.resolve("north.csv"));
    Map<String, FederationHome.SiteFiles> files = new TreeMap<>();
    for (int i = 0; i < 4; i++) {
      files.put(
          SITES.get(i),
          new FederationHome.SiteFiles(
              "a.csv",
              (rows.get(0) + "\n" + String.join("\n", rows.subList(1 + 75 * i, 76 + 75 * i)))
                  .getBytes(StandardCharsets.UTF_8),
              Map.of("format", "csv"),
              null));
    }
    FederationHome home =
        FederationHome.createWith(place, job, files, LoopbackPort.free(), Clock.systemUTC());
    Files.writeString(
        home.coordinatorConfig(),
        Files.readString(home.coordinatorConfig())
            .replace("port: 0", "port: " + LoopbackPort.free()));
    return home;
  }
}
