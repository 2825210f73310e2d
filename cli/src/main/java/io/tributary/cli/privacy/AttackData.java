package io.tributary.cli.privacy;

import io.tributary.cli.Distribution;
import io.tributary.cli.demo.Corpora;
import io.tributary.cli.options.TableOptions;
import io.tributary.cli.simulate.Recipe;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelSpec;
import io.tributary.simulation.attack.Corpus;
import io.tributary.simulation.experiment.OwnJobs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The public data sets of {@code privacy attack}: from the user's directory, or fetched. */
final class AttackData {
  private static final Map<String, String> FOLDERS = Map.of("hearts", "heart", "digits", "mnist");

  private final @Nullable Path data;
  private final TableOptions tables;
  private final Path scratch;

  AttackData(@Nullable Path data, TableOptions tables, Path scratch) {
    this.data = data;
    this.tables = tables;
    this.scratch = scratch;
  }

  boolean isGiven(String name) {
    return given(FOLDERS.getOrDefault(name, name)) != null;
  }

  List<? extends Corpus> read(String name) throws IOException, InterruptedException {
    String folder = FOLDERS.getOrDefault(name, name);
    return switch (name) {
      case "hearts" -> {
        Path files = provided("heart", folder);
        Path site = Distribution.path().resolve("examples/hearts/site.yaml");
        yield List.of(
            OwnJobs.rows(
                name, JobSpec.read(site.resolveSibling("job.yaml")), tables.read(files, site)));
      }
      case "digits" ->
          List.of(
              Corpora.digits(
                  Kinds.with(
                      JobSpec.read(Distribution.path().resolve("examples/jobs/digits.yaml")),
                      "model",
                      ModelSpec.builder().preset("logistic-regression").build()),
                  tables.read(
                      provided("mcmahan-2nn", folder).resolve("t10k-images-idx3-ubyte.gz"), null)));
      default -> List.of(Corpora.plays());
    };
  }

  private @Nullable Path given(String folder) {
    return data != null && Files.isDirectory(data.resolve(folder)) ? data.resolve(folder) : null;
  }

  /** The files of a recipe of {@code reproduce}. */
  private Path provided(String recipe, String folder) throws IOException, InterruptedException {
    try {
      ConfigReader.readYaml(
              Distribution.path()
                  .resolve("examples/reproduce")
                  .resolve(recipe)
                  .resolve("table.yaml"),
              Recipe.class)
          .provide(given(folder), scratch.resolve(folder));
    } catch (UserErrorException e) {
      throw new UserErrorException(
          e.kind(),
          e.getMessage()
              + "\nFor this command, put them into DIR/"
              + folder
              + ". `--on plays` needs no download.",
          e);
    }
    return scratch.resolve(folder);
  }
}
