package io.tributary.cli.simulate;

import io.tributary.client.data.DataFiles;
import io.tributary.client.data.TextDataset;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.job.JobSpec;
import io.tributary.examples.shakespeare.RoleSites;
import io.tributary.examples.shakespeare.SpokenPlays;
import io.tributary.simulation.virtual.Liars;
import io.tributary.simulation.virtual.Partition;
import io.tributary.simulation.virtual.SimulatedData;
import io.tributary.simulation.virtual.SimulationOptions;
import io.tributary.simulation.virtual.SimulationRules;
import io.tributary.simulation.virtual.SourceText;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * What a command line asks of a simulation; null where it leaves the choice.
 *
 * @param job the job's file
 * @param data a file or directory of texts; null for the plays
 * @param threads that each virtual site trains with
 */
public record SimulationRequest(
    Path job,
    Path data,
    int sites,
    String partition,
    double dropout,
    Long seed,
    Integer rounds,
    Integer cohort,
    Integer quorum,
    Integer workers,
    int threads) {
  /**
   * Reads the files and checks everything together.
   *
   * @param out where the simulation lives
   */
  public SimulationOptions resolve(Path out) throws IOException {
    return resolve(out, null);
  }

  /** The same with rows or whole texts, which were read already, in place of running text. */
  public SimulationOptions resolve(Path out, SimulatedData rows) throws IOException {
    Partition dealt;
    try {
      dealt = Partition.parse(partition);
    } catch (IllegalArgumentException e) {
      throw new UserErrorException(Kind.USAGE, e.getMessage(), e);
    }
    JobSpec fitted =
        SimulationRules.fit(
            JobFiles.read(job, () -> sites), sites, dropout, seed, rounds, cohort, quorum);
    Data read =
        rows == null
            ? read(data, dealt, sites)
            : new Data(rows, data == null ? "the trainer's own" : fileName(data));
    return new SimulationOptions(
        fitted,
        read.data(),
        read.name(),
        sites,
        dealt,
        dropout,
        workers == null ? Workers.standard(fitted, threads) : workers,
        threads,
        out,
        Liars.NONE,
        false,
        null,
        null,
        false);
  }

  /** The texts that are dealt to the sites, and what people call them. */
  private record Data(SimulatedData data, String name) {}

  /**
   * Reads the texts: each file of {@code path}, or each speaking role of the plays; with {@code
   * by-file}, the plays are dealt to sites as the demo deals them.
   *
   * @param path a file, a directory, or null for the plays
   */
  private static Data read(Path path, Partition partition, int sites) throws IOException {
    if (path != null) {
      return files(path);
    }
    List<SourceText> texts = new ArrayList<>();
    if (partition instanceof Partition.ByFile) {
      if (sites < RoleSites.MIN_SITES || sites > RoleSites.MAX_SITES) {
        throw new UserErrorException(
            Kind.USAGE,
            "--sites is %s but the plays by speaking role make %s to %s sites: choose --partition iid or dirichlet:A for more"
                .formatted(sites, RoleSites.MIN_SITES, RoleSites.MAX_SITES));
      }
      RoleSites.split(SpokenPlays.read(), sites)
          .forEach((site, text) -> texts.add(SourceText.of(site, text)));
    } else {
      SpokenPlays.read()
          .forEach(role -> texts.add(SourceText.of(role.play() + "/" + role.name(), role.text())));
    }
    return new Data(new SimulatedData.Texts(texts), "plays");
  }

  private static Data files(Path path) throws IOException {
    List<SourceText> texts = new ArrayList<>();
    for (Path file : DataFiles.at(path)) {
      if (Files.size(file) > 0) {
        String name = file.equals(path) ? fileName(file) : path.relativize(file).toString();
        texts.add(new SourceText(name, TextDataset.read(file).bytes()));
      }
    }
    return new Data(new SimulatedData.Texts(texts), fileName(path.toAbsolutePath().normalize()));
  }

  private static String fileName(Path path) {
    Path name = path.getFileName();
    return name == null ? path.toString() : name.toString();
  }
}
