package io.tributary.cli.sweep;

import io.tributary.cli.Output;
import io.tributary.cli.Verb;
import io.tributary.cli.job.NextSteps;
import io.tributary.cli.job.RunEnding;
import io.tributary.cli.simulate.SimulateCommand;
import io.tributary.cli.simulate.StudyDisplay;
import io.tributary.cli.simulate.StudyOptions;
import io.tributary.cli.simulate.StudyOptions.Setting;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.page.Sheet;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.usage.Require;
import io.tributary.simulation.run.Scenario;
import io.tributary.simulation.study.Score;
import io.tributary.simulation.study.Study;
import io.tributary.simulation.study.Trials;
import io.tributary.training.jobs.JobChanges;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Unmatched;

/** {@code tributary sweep}: one job in every combination of some values, with several seeds. */
@Command(
    name = "sweep",
    description = {
      "Run a grid search by simulation, with several seeds.",
      "It prints each setting's mean and standard deviation, writes a plot, and prints the best setting as a job.",
      "If interrupted, run it again to resume. With more values or seeds it runs only the new ones. See"
          + " docs/reference/simulation.md."
    },
    footer = {
      "",
      "Every other option is one of `tributary simulate`: --data, --sites, --partition, --test,"
          + " --rounds, --cluster and so on.",
      "",
      "Examples:",
      "  tributary sweep --job job.yaml --data all.csv --sites 20 --seeds 5 \\",
      "      --vary local.learning-rate=0.01,0.03,0.1 \\",
      "      --vary aggregation.rule=weighted-mean,median",
      "  tributary sweep --job job.yaml --data all.csv --sites 20 \\",
      "      --vary partition=iid,dirichlet:0.5 \\",
      "      --vary 'server={optimizer: sgd},{optimizer: adam, learning-rate: 0.01}'"
    })
final class SweepCommand extends Verb {
  @Option(names = "--job", required = true, description = "The job's YAML file.")
  private Path job;

  @Option(
      names = "--vary",
      paramLabel = "KEY=A,B,C",
      description =
          "A key of the job with its values, each as YAML; or an option of simulate without its"
              + " dashes, such as partition. May be repeated.")
  private List<String> varied = new ArrayList<>();

  @Option(
      names = "--seeds",
      description =
          "The number of seeds for each setting, from --seed upwards. Default: ${DEFAULT-VALUE}.")
  private int seeds = 3;

  @Option(names = "--seed", description = "The first seed. Default: the job's.")
  private Long seed;

  @Option(
      names = "--by",
      paramLabel = "SCORE",
      description =
          "The metric that ranks settings: ${COMPLETION-CANDIDATES}. Default: rounds if the job has"
              + " a target, else loss.")
  private Score by;

  @Option(
      names = "--trainer",
      paramLabel = "WORD",
      arity = "1..*",
      parameterConsumer = SimulateCommand.AllTheRest.class,
      description = "The command of a trainer, as for simulate. It must be the last option.")
  private List<String> trainer;

  @Mixin private StudyOptions options;
  @Mixin private Output output;
  @Unmatched private List<String> others = new ArrayList<>();

  @Override
  public Integer call() throws IOException, InterruptedException {
    options.requireRoom(job, "--vary", settings(""));
    JobSpec stated = JobFiles.read(job, () -> siteCount(settings("").get(0)));
    List<Setting> settings = settings(stated.name());
    Path folder = options.folder(stated.name());
    Study study = options.plan(job, "--vary", settings, seed, seeds, folder);
    List<Trials> all = options.run(study, out(), err());
    if (all.isEmpty()) {
      return 0;
    }
    Score score = by != null ? by : all.get(0).has(Score.ROUNDS) ? Score.ROUNDS : Score.LOSS;
    List<Trials> ranked =
        all.stream()
            .filter(Trials::completed)
            .sorted(
                Comparator.comparingDouble((Trials each) -> each.badness(score))
                    .thenComparingDouble(each -> each.badness(Score.LOSS)))
            .toList();
    List<Score> shown =
        Stream.of(score, Score.ROUNDS, Score.LOSS, Score.F1, Score.ACCURACY, Score.RMSE)
            .distinct()
            .filter(each -> ranked.stream().anyMatch(trials -> trials.has(each)))
            .toList();
    Require.that(
        ranked.isEmpty() || shown.contains(score),
        "--by is %s but these runs have no such score: take one of %s. The runs are kept"
            .formatted(score, shown));
    Sheet.Table table = table(all, ranked, shown);
    List<Sheet.Section> sections = new ArrayList<>(List.of(table));
    shown.stream()
        .filter(each -> each != Score.ROUNDS)
        .forEach(each -> sections.add(Trials.chart(each, ranked)));
    Map<String, Object> json = study.conclude("Sweep of " + stated.name(), all, sections);
    json.put("settings", all.stream().map(Trials::summary).toList());
    RunEnding ending = new RunEnding();
    Trials.failures(all).forEach(ending::warning);
    List<String> next = new ArrayList<>();
    if (!ranked.isEmpty()) {
      Setting best = settings.get(all.indexOf(ranked.get(0)));
      Path file = folder.resolve("best").resolve("job.yaml"); // beside the runs it would be one
      String yaml =
          "# The best by %s%s: %s\n# tributary simulate --job %s %s\n%s"
              .formatted(
                  score,
                  ranked.get(0).mean(score) == null ? " is unknown, so by loss" : "",
                  best.name(),
                  file,
                  String.join(" ", best.options()),
                  asSimulated(best));
      Files.createDirectories(file.getParent());
      DurableFiles.write(file, yaml.getBytes(StandardCharsets.UTF_8));
      json.put("best", best.name());
      json.put("bestJob", file.toString());
      ending.result(
          "The best setting by %s is %s."
              .formatted(ranked.get(0).mean(score) == null ? Score.LOSS : score, best.name()));
      next.add("What next:");
      next.add(
          Stream.concat(Stream.of("simulate", "--job", file.toString()), best.options().stream())
              .map(NextSteps::word)
              .collect(Collectors.joining(" ", "  " + NextSteps.command() + " ", "")));
    }
    output.print(
        json,
        text -> {
          StudyDisplay.print(text, table, json);
          ending.print(text);
          next.forEach(text::println);
        });
    return ranked.isEmpty() ? UserErrorException.Kind.FAILED.exitCode() : 0;
  }

  private String asSimulated(Setting setting) {
    Scenario scenario = SimulateCommand.of(setting.options()).scenario();
    IntSupplier sites = scenario.siteCounter();
    Map<String, String> keys = new LinkedHashMap<>(setting.set());
    String yaml = JobChanges.ofFile(job, "--vary", keys, sites);
    keys.putAll(
        scenario.replacedKeys(
            JobFiles.fromYaml(yaml, job.toAbsolutePath().getParent(), job.toString(), sites)));
    return JobChanges.ofFile(job, "--vary", keys, sites);
  }

  private static int siteCount(Setting setting) {
    return SimulateCommand.of(setting.options()).scenario().siteCounter().getAsInt();
  }

  private Sheet.Table table(List<Trials> all, List<Trials> ranked, List<Score> shown) {
    List<String> heads = new ArrayList<>(List.of("setting"));
    shown.forEach(score -> heads.addAll(List.of(score.toString(), "spread")));
    heads.addAll(List.of("seeds", "place"));
    List<List<Object>> rows = new ArrayList<>();
    for (Trials trials : all) {
      List<Object> row = new ArrayList<>(List.of(trials.name()));
      shown.forEach(score -> row.addAll(trials.cells(score)));
      row.addAll(List.of(seeds, trials.completed() ? ranked.indexOf(trials) + 1 : "failed"));
      rows.add(row);
    }
    return new Sheet.Table("Mean and standard deviation", heads, rows);
  }

  /** Every combination; the last key changes fastest. */
  private List<Setting> settings(String name) {
    List<String> common = new ArrayList<>(others);
    if (trainer != null) {
      common.add("--trainer");
      common.addAll(trainer);
    }
    Require.that(
        others.stream().noneMatch(word -> word.startsWith("--next-of")),
        "a sweep makes its own folder of jobs: name it by --out, and leave out --next-of");
    List<Setting> settings = List.of(new Setting(varied.isEmpty() ? name : "", Map.of(), common));
    Set<String> keys = new HashSet<>();
    for (String each : varied) {
      String[] parts = each.split("=", 2);
      Require.that(
          parts.length == 2,
          "--vary is " + each + " but must be like local.learning-rate=0.01,0.03,0.1");
      String key = parts[0];
      Require.that(!key.equals("seed"), "--vary seed: say --seeds N, and --seed for the first one");
      Require.that(keys.add(key), "--vary has " + key + " twice: list its values once");
      List<String> values = values(key, parts[1]);
      Study.requireFew((long) settings.size() * values.size());
      boolean isOption = !key.equals("rounds") && SimulateCommand.hasOption("--" + key);
      Require.that(
          !isOption
              || !Set.of("job", "out", "workers", "next-of", "cluster", "trainer").contains(key),
          "--vary " + key + ": that is the same for all runs of a sweep");
      List<Setting> product = new ArrayList<>();
      for (Setting before : settings) {
        for (String value : values) {
          Map<String, String> set = new LinkedHashMap<>(before.set());
          List<String> words = new ArrayList<>(before.options());
          if (isOption) {
            words.add(0, "--" + key + "=" + value);
          } else {
            set.put(key, value);
          }
          product.add(new Setting((before.name() + " " + key + "=" + value).strip(), set, words));
        }
      }
      settings = product;
    }
    for (Map.Entry<String, String> same :
        Map.of("rounds", "rounds", "round.cohort", "cohort", "round.quorum", "quorum").entrySet()) {
      Require.that(
          !keys.contains(same.getKey())
              || others.stream().noneMatch(word -> word.matches("--" + same.getValue() + "(=.*)?")),
          "--%s would undo --vary %s: leave one of them out"
              .formatted(same.getValue(), same.getKey()));
    }
    return settings;
  }

  /** Cuts at the commas that stand outside of brackets. */
  private static List<String> values(String key, String list) {
    List<String> values = new ArrayList<>();
    for (int at = 0, from = 0, depth = 0; at <= list.length(); at++) {
      char c = at < list.length() ? list.charAt(at) : ',';
      depth += c == '{' || c == '[' ? 1 : c == '}' || c == ']' ? -1 : 0;
      if (c == ',' && (depth == 0 || at == list.length())) {
        String value = list.substring(from, at).strip();
        Require.that(
            !value.isEmpty() && !values.contains(value),
            "--vary %s=%s has an empty value, or one twice: list each once".formatted(key, list));
        values.add(value);
        from = at + 1;
      }
    }
    return values;
  }
}
