package io.tributary.simulation.experiment;

import static io.tributary.simulation.experiment.Experiments.all;
import static io.tributary.simulation.experiment.Experiments.fileName;
import static io.tributary.simulation.experiment.Experiments.rounded;

import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.page.Sheet;
import io.tributary.common.usage.Require;
import io.tributary.simulation.attack.Corpus;
import io.tributary.simulation.attack.Poisoning;
import io.tributary.simulation.virtual.SimulationOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What malicious clients do to a model: each kind of poisoning under each aggregation rule.
 *
 * @param clippingNorm of the rule norm-clipped-mean
 * @param ownJob a user's job, whose bounds are used; or null
 */
public record PoisoningExperiment(
    Poisoning poisoning,
    int sites,
    List<String> rules,
    double clippingNorm,
    @Nullable JobSpec ownJob) {
  /**
   * What the runs have shown.
   *
   * @param name of the data
   * @param classes whether the summary has accuracies; else it has losses
   * @param summary a row for each rule
   * @param runs a row for each simulation
   * @param anyFailed whether a poisoned job did not reach its end
   */
  public record Result(
      String name,
      JobSpec job,
      boolean classes,
      Sheet.Table summary,
      Sheet.Table runs,
      boolean anyFailed) {}

  private interface Play {
    Poisoning.Outcome play(Poisoning.Kind kind, JobSpec job, String folder) throws IOException;
  }

  /** Refuses rules that need more sites. */
  public void requireEnoughSites() {
    for (String rule : rules) {
      Require.checked(() -> {
        aggregation(rule).rule().requireEnough("--sites", sites);
        return rule;
      });
    }
  }

  /**
   * Poisons a job on records, and goes on from what is in the directory.
   *
   * @param tag ends the names of the simulations: it tells this data from other data of its name
   */
  public Result run(
      Corpus corpus, long seed, int rounds, Path directory, String tag, Progress progress)
      throws IOException, InterruptedException {
    JobSpec plain =
        Require.checked(() -> {
          JobSpec usual = Poisoning.job(corpus, seed, rounds, sites);
          return ownJob == null ? usual : Poisoning.asStated(usual, ownJob);
        });
    return compare(
        corpus.name(),
        plain,
        plain.data().classNames() != null,
        (kind, job, folder) -> poisoning.play(kind, job, corpus, directory.resolve(folder + tag)),
        progress);
  }

  /** Poisons a simulation on running text, in folders of its directory. */
  public Result run(SimulationOptions texts, Progress progress)
      throws IOException, InterruptedException {
    String name = texts.job().name();
    String tag = "-" + texts.data().digest().substring(0, 8);
    return compare(
        name,
        texts.job(),
        false,
        (kind, job, folder) ->
            poisoning.play(
                kind,
                job,
                texts.data().deal(job, texts.partition(), sites, 1),
                name,
                texts.out().resolve(folder + tag)),
        progress);
  }

  private AggregationRules aggregation(String rule) {
    AggregationRules usual = poisoning.rule(rule, sites, clippingNorm);
    return ownJob == null ? usual : Poisoning.asStated(usual, ownJob);
  }

  private Result compare(String name, JobSpec plain, boolean classes, Play play, Progress progress)
      throws IOException, InterruptedException {
    Require.that(
        !plain.protectsRecords(), "attackers add no noise: leave privacy.protect out of the job");
    Require.range("--weight", poisoning.weight(), 0, plain.update().maxWeight());
    List<Poisoning.Kind> kinds =
        Stream.of(Poisoning.Kind.values()).filter(kind -> classes || !kind.changesRows()).toList();
    Map<String, AggregationRules> byName = new LinkedHashMap<>();
    for (String rule : rules) {
      if (aggregation(rule).equals(AggregationRules.DEFAULT)) {
        byName.put(rule + ", no bounds", AggregationRules.UNBOUNDED);
      }
      byName.put(rule, aggregation(rule));
    }
    List<Callable<Poisoning.Outcome>> work = new ArrayList<>();
    byName.forEach((rule, stated) -> {
      JobSpec under = Require.checked(() -> plain.withAggregation(stated));
      for (Poisoning.Kind kind : kinds) {
        String folder = fileName(name + " " + rule + " " + kind + " " + poisoning.attackers());
        work.add(() -> play.play(kind, under, folder));
      }
    });
    return result(name, plain, classes, kinds, byName, all(progress, work));
  }

  private static Result result(
      String name,
      JobSpec plain,
      boolean classes,
      List<Poisoning.Kind> kinds,
      Map<String, AggregationRules> byName,
      List<Poisoning.Outcome> all) {
    Iterator<Poisoning.Outcome> played = all.iterator();
    List<List<Object>> brief = new ArrayList<>();
    List<List<Object>> whole = new ArrayList<>();
    byName.forEach((rule, stated) -> {
      List<Poisoning.Outcome> outcomes = Stream.generate(played::next).limit(kinds.size()).toList();
      Double clean = outcomes.get(0).loss();
      List<Object> row = new ArrayList<>(List.of(rule));
      for (Poisoning.Kind kind : kinds) {
        Poisoning.Outcome outcome = outcomes.get(kinds.indexOf(kind));
        row.add(
            outcome.loss() == null
                ? "job failed"
                : rounded(classes ? outcome.accuracy() : outcome.loss()));
        if (kind == Poisoning.Kind.BACKDOOR) {
          row.add(rounded(outcome.backdoor()));
        }
        whole.add(
            Sheet.row(
                stated.name(),
                Kinds.parameters(stated.rule()).entrySet().stream()
                    .map(each -> each.getKey() + " " + each.getValue())
                    .collect(Collectors.joining(", "))
                    .replace("Infinity", "none"),
                outcome.initialLoss(),
                clean,
                outcome.loss(),
                clean == null || outcome.loss() == null ? null : outcome.loss() / clean - 1,
                kind,
                outcome.accuracy(),
                outcome.backdoor()));
      }
      brief.add(row);
    });
    return new Result(
        name,
        plain,
        classes,
        new Sheet.Table(
            "Poisoning",
            Stream.concat(
                    Stream.of("rule"),
                    kinds.stream()
                        .flatMap(kind ->
                            kind == Poisoning.Kind.BACKDOOR
                                ? Stream.of("backdoor", "its trigger works")
                                : Stream.of(kind.toString())))
                .toList(),
            brief),
        new Sheet.Table(
            "Poisoned runs",
            List.of(
                "rule",
                "parameters",
                "initialLoss",
                "cleanLoss",
                "attackedLoss",
                "rise",
                "attack",
                "accuracy",
                "backdoor"),
            whole),
        all.stream().anyMatch(outcome -> outcome.loss() == null));
  }
}
