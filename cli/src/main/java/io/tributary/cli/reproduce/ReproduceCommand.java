package io.tributary.cli.reproduce;

import io.tributary.cli.Distribution;
import io.tributary.cli.Output;
import io.tributary.cli.Verb;
import io.tributary.cli.simulate.Recipe;
import io.tributary.cli.simulate.SimulateCommand;
import io.tributary.cli.simulate.StudyDisplay;
import io.tributary.cli.simulate.StudyOptions;
import io.tributary.cli.simulate.StudyOptions.Setting;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.page.Sheet;
import io.tributary.common.usage.Require;
import io.tributary.simulation.study.Score;
import io.tributary.simulation.study.Study;
import io.tributary.simulation.study.Trials;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tributary reproduce}: a published table beside ours. */
@Command(
    name = "reproduce",
    description = {
      "Reproduce a published table by simulation.",
      "It prints the paper's figures beside ours. The"
          + " exit code is 1 if one of ours misses the wanted range.",
      "If interrupted, run it again to resume. See docs/reference/reproduced.md."
    },
    footer = {
      "",
      "Examples:",
      "  tributary reproduce heart",
      "  tributary reproduce mcmahan-cnn --data mnist --only iid"
    })
final class ReproduceCommand extends Verb {
  private static final String TABLE = "table.yaml";

  @Parameters(
      paramLabel = "NAME",
      description =
          "heart, mcmahan-2nn, mcmahan-cnn, mcmahan-shakespeare or niid-mnist; or the path of your"
              + " copy of such a folder of examples/reproduce.")
  private String name;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "A directory with the data set's files. Default: fetched by curl.")
  private Path data;

  @Option(names = "--only", paramLabel = "ROW", split = ",", description = "Run only these rows.")
  private List<String> only = new ArrayList<>();

  @Option(
      names = "--seeds",
      description = "The number of seeds for each row. Default: the recipe's.")
  private Integer seeds;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description =
          "Change a key of the job in all rows, such as rounds=2. The table is then marked as changed.")
  private Map<String, String> set = new LinkedHashMap<>();

  @Mixin private StudyOptions options;
  @Mixin private Output output;

  @Override
  public Integer call() throws IOException, InterruptedException {
    Path directory = directory();
    Recipe recipe = ConfigReader.readYaml(directory.resolve(TABLE), Recipe.class);
    List<String> names =
        recipe.rows().stream().map(row -> row.name().toLowerCase(Locale.ROOT)).toList();
    only.replaceAll(row -> row.toLowerCase(Locale.ROOT));
    Require.that(
        names.containsAll(only),
        "--only is " + String.join(",", only) + " but the rows are " + String.join(", ", names));
    Require.that(!set.containsKey("seed"), "--set seed: the seeds count up from the recipe's job");
    List<Recipe.Row> rows =
        recipe.rows().stream()
            .filter(row -> only.isEmpty() || only.contains(row.name().toLowerCase(Locale.ROOT)))
            .toList();
    String title = String.valueOf(directory.toAbsolutePath().normalize().getFileName());
    Path folder = options.folder(title);
    List<Setting> settings = new ArrayList<>();
    for (Recipe.Row row : rows) {
      Map<String, String> changes = row.changes();
      changes.putAll(set);
      List<String> words = recipe.options(row, directory, folder.resolve("data"));
      var unusedChecked =
          SimulateCommand.of(
              List.of(),
              directory.resolve(TABLE),
              words,
              "Take it out. If you trust it, give it on the command line of `tributary sweep`");
      settings.add(new Setting(row.name(), changes, words));
    }
    recipe.provide(data, folder.resolve("data"));
    int count = seeds == null ? recipe.seeds() : seeds;
    Study study =
        options.plan(directory.resolve("job.yaml"), "--set", settings, null, count, folder);
    List<Trials> all = options.run(study, out(), err());
    if (all.isEmpty()) {
      return 0;
    }
    List<List<Object>> lines = new ArrayList<>();
    List<Map<String, Object>> summaries = new ArrayList<>();
    List<Trials> judged = new ArrayList<>();
    int missed = 0;
    for (int i = 0; i < rows.size(); i++) {
      Recipe.Row row = rows.get(i);
      Trials trials = all.get(i);
      Score score = recipe.score(row);
      Map<String, Object> summary = trials.summary();
      summaries.add(summary);
      List<Object> line =
          new ArrayList<>(List.of(row.name(), row.paper() == null ? "-" : row.paper()));
      line.addAll(trials.cells(score));
      line.add(count);
      lines.add(line);
      if (row.paper() == null) {
        line.addAll(List.of("", ""));
        continue;
      }
      boolean met = row.isMetBy(score, trials.mean(score));
      missed += met ? 0 : 1;
      judged.add(trials);
      summary.putAll(Map.of("paper", row.paper(), "met", met));
      line.add(row.wanted(score));
      line.add(
          met ? Sheet.Cell.of("met", Sheet.Look.GOOD) : Sheet.Cell.of("MISSED", Sheet.Look.BAD));
    }
    String heading = recipe.paper() + (set.isEmpty() ? "" : " NOT THE RECIPE: changed by " + set);
    Sheet.Table table =
        new Sheet.Table(
            "Paper and ours",
            List.of("row", "paper", "ours", "spread", "seeds", "wanted", "verdict"),
            lines);
    Map<String, Object> json =
        study.conclude(
            title,
            all,
            List.of(
                new Sheet.Facts("Source", Sheet.facts("paper", heading)),
                table,
                Trials.chart(
                    recipe.score() == Score.ROUNDS ? Score.ACCURACY : recipe.score(), judged)));
    json.putAll(Map.of("rows", summaries, "changed", set, "missed", missed));
    output.print(
        json,
        text -> {
          text.println(heading + "\n");
          StudyDisplay.print(text, table, json);
          Trials.failures(all).forEach(text::println);
        });
    return missed == 0 ? 0 : UserErrorException.Kind.FAILED.exitCode();
  }

  private Path directory() throws IOException {
    if (Files.isRegularFile(Path.of(name, TABLE))) {
      return Path.of(name);
    }
    try (Stream<Path> listed = Files.list(Distribution.path().resolve("examples/reproduce"))) {
      List<Path> known = listed.sorted().toList();
      return known.stream()
          .filter(recipe -> recipe.getFileName().toString().equals(name))
          .findFirst()
          .orElseThrow(() ->
              UserErrorException.usage(
                  "%s is none of %s, and no folder with a %s"
                      .formatted(name, known.stream().map(Path::getFileName).toList(), TABLE)));
    }
  }
}
