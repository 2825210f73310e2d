package io.tributary.cli.demo;

import static io.tributary.common.config.UserErrorException.usage;

import io.tributary.cli.progress.Counted;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.agent.SharedMemory;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.terms.PrivateTerms;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.Word;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.Scores;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TableConfig;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.simulation.virtual.RoundLine;
import io.tributary.simulation.virtual.SimulationListener;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/**
 * What noise costs in a demo: simulations at several epsilons and without noise, all on the same
 * held-out rows. Only a demo can score them, since of a private job only a noisy loss leaves a
 * site.
 *
 * @param score its name
 */
public record PriceOfPrivacy(String score, List<Row> rows) {
  private static final int SEEDS = 3;
  private static final double DELTA = 1e-5;

  /** One epsilon, or with null no noise; the seconds are those of one simulation. */
  public record Row(Double epsilon, List<Double> bySeed, double mean, double seconds) {}

  /**
   * Simulates, and prints a line for each epsilon.
   *
   * @param plain the job without noise
   * @param noisy the same with the training that suits noise
   */
  static PriceOfPrivacy measure(
      Demo<?> demo,
      double asked,
      JobSpec plain,
      JobSpec noisy,
      SortedMap<SiteName, SiteTable> sites,
      String score,
      ToDoubleFunction<Scores> of,
      Path directory)
      throws IOException {
    List<Double> epsilons =
        new ArrayList<>(new TreeSet<>(List.of(1.0, 3.0, 8.0, asked)).descendingSet());
    epsilons.add(0, null);
    demo.say(
        "%n%s on the validation records of all %d sites, higher is better. Simulated; delta %s; the"
            + " noise is new in every run.",
        score, sites.size(), PrivateTerms.shown(DELTA));
    demo.say("%-9s %7s %7s   %-19s %s", "epsilon", "mean", "lost", "three seeds", "seconds a run");
    Counted shown = new Counted();
    LiveLine.show(shown);
    List<Row> rows = new ArrayList<>();
    for (Double epsilon : epsilons) {
      List<Double> scores = new ArrayList<>();
      long began = System.nanoTime();
      for (int i = 0; i < SEEDS; i++) {
        JobSpec open = Kinds.with(plain, "seed", plain.seed() + i);
        JobSpec job =
            epsilon == null
                ? open
                : Kinds.with(Kinds.with(noisy, "seed", open.seed()), "privacy", rules(epsilon));
        int before = rows.size() * SEEDS + i;
        SimulationListener audience =
            new SimulationListener() {
              @Override
              public void round(RoundLine line) {
                shown.at(
                    "simulating: percent",
                    (100L * before + 100L * line.round() / job.rounds())
                        / ((long) SEEDS * epsilons.size()),
                    100);
              }
            };
        scores.add(
            of.applyAsDouble(
                simulated(
                    job,
                    sites,
                    directory.resolve(
                        "epsilon-" + (epsilon == null ? "none" : epsilon) + "-seed-" + job.seed()),
                    audience)));
      }
      Row row =
          new Row(
              epsilon,
              scores,
              scores.stream().mapToDouble(each -> each).average().orElseThrow(),
              (System.nanoTime() - began) / 1e9 / SEEDS);
      rows.add(row);
      demo.say(
          "%-9s %7.3f %7.3f   %-19s %.1f",
          epsilon == null ? "no noise" : Word.of(epsilon),
          row.mean(),
          rows.get(0).mean() - row.mean(),
          scores.stream().map(Demo::number).collect(Collectors.joining(" ")),
          row.seconds());
    }
    LiveLine.finish();
    demo.say("A smaller epsilon protects each record better: docs/reference/privacy.md.");
    return new PriceOfPrivacy(score, rows);
  }

  static PrivacyRules rules(double epsilon) {
    try {
      return new PrivacyRules(PrivacyRules.Protect.RECORD, epsilon, DELTA);
    } catch (IllegalArgumentException e) {
      throw usage(e.getMessage().replace("privacy.", "--"), e);
    }
  }

  private static Scores simulated(
      JobSpec job, SortedMap<SiteName, SiteTable> sites, Path out, SimulationListener audience)
      throws IOException {
    JobSpec scoring = Kinds.with(job, "privacy", null);
    SortedMap<SiteName, SiteTable> split = new TreeMap<>(sites);
    split.replaceAll((name, data) ->
        data.holdingOut(
            data.tableRecords((TableConfig) job.modelConfig())
                .records()
                .split(SharedMemory.splitSecret(name), job)));
    split.values().forEach(data -> data.examples(scoring, known -> {}));
    var unusedResult = Demo.simulate(job, split, out, audience);
    ModelDirectory model =
        CoordinatorHome.job(out.resolve("coordinator"), job.name()).modelDirectory();
    LocalEvaluation evaluation =
        new ModelTrainer(null, split.values().toArray(SiteData[]::new))
            .evaluate(
                new EvaluationTask(scoring, 0, model.weights(model.description())),
                new Counted().task(""));
    return evaluation.answers().scores(job.data(), evaluation.exampleCount());
  }
}
