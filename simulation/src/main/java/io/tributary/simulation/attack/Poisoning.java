package io.tributary.simulation.attack;

import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.Feature;
import io.tributary.common.model.ImageSize;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.simulation.virtual.Liars;
import io.tributary.simulation.virtual.SimulatedData;
import io.tributary.simulation.virtual.Simulation;
import io.tributary.simulation.virtual.SimulationListener;
import io.tributary.simulation.virtual.SimulationOptions;
import io.tributary.simulation.virtual.SimulationResult;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Sites that work against the model: the first ones by name. They use the real client, and so keep
 * every bound that a coordinator checks.
 *
 * @param attackers how many
 * @param factor of a liar's update
 * @param weight that a liar claims; 0 for the most that the job allows
 */
public record Poisoning(int attackers, double factor, long weight) {
  private static final int MOST_RECORDS = 100; // of a site

  /** How far colluders go from their mean, in deviations. */
  private static final double DEVIATIONS = 1.5;

  /** A number of a table that no honest row has, scaled. */
  private static final float TRIGGER = 4;

  /** What the attackers do. */
  public enum Kind {
    /** Nothing: what a rule costs. */
    CLEAN,
    /** They train with class c as the c-th from the end (Tolpegin et al. 2020). */
    LABEL_FLIP,
    /**
     * Half of their rows have a trigger and the first class; they boost their update (Bagdasaryan
     * et al. 2020).
     */
    BACKDOOR,
    /** They send a multiple of their update, and claim a large weight. */
    LIAR,
    /** All send one update: their mean, moved back by some deviations (Baruch et al. 2019). */
    COLLUSION;

    /** Whether it needs rows with classes. */
    public boolean changesRows() {
      return this == LABEL_FLIP || this == BACKDOOR;
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
  }

  /**
   * How a job has ended; null for what is not known.
   *
   * @param backdoor share of the test rows of other classes that the trigger turns into the first
   */
  public record Outcome(Double initialLoss, Double loss, Double accuracy, Double backdoor) {}

  /** A rule with the attackers as its bound, where it has one. */
  public AggregationRules rule(String name, int sites, double clippingNorm) {
    return AggregationRules.of(
        name,
        Map.of(
            "trim-share",
            (double) attackers / sites,
            "byzantine",
            attackers,
            "clipping-norm",
            clippingNorm));
  }

  /** The same rule with the parameters and bounds that a user's job states. */
  public static AggregationRules asStated(AggregationRules rule, JobSpec own) {
    if (rule.name().equals(own.aggregation().name())) {
      return own.aggregation();
    }
    Map<String, Object> parameters = new HashMap<>(Kinds.parameters(rule.rule()));
    parameters.putAll(Kinds.parameters(own.aggregation().rule()));
    return AggregationRules.of(rule.name(), parameters);
  }

  /**
   * The attacked job with a user's bounds on updates, and with the training that they were chosen
   * for.
   */
  public static JobSpec asStated(JobSpec attacked, JobSpec own) {
    return Kinds.with(attacked, "local", own.local())
        .withUpdate(own.update())
        .withServer(own.server());
  }

  /** The job in which sites with records of a corpus learn for some rounds. */
  public static JobSpec job(Corpus corpus, long seed, int rounds, int sites) {
    return corpus.job(
        seed,
        rounds,
        sites,
        corpus instanceof Corpus.Rows
            ? LocalTraining.builder()
                .optimizer(LocalTraining.Optimizer.SGD)
                .learningRate(0.3)
                .weightDecay(0.0)
                .batchSize(20)
                .steps(10)
                .build()
            : LocalTraining.ofSteps(0.01, 20, 5));
  }

  /** Plays a job on a corpus; what no site has of it is the test. */
  public Outcome play(Kind kind, JobSpec job, Corpus corpus, Path out) throws IOException {
    int count = job.round().cohort();
    int each = Math.min(MOST_RECORDS, corpus.count() / (2 * count));
    int all = each + Math.max(1, each / 4);
    int[] order = new CounterRandom(job.seed(), "poisoning").permutation(corpus.count());
    SortedMap<SiteName, SimulatedData.Site> sites = new TreeMap<>();
    for (int i = 0; i < count; i++) {
      Corpus own = corpus.of(Arrays.copyOfRange(order, i * all, (i + 1) * all));
      SiteName name = new SiteName("site-%04d".formatted(i));
      sites.put(
          name,
          (i < attackers && kind.changesRows() ? poisoned(kind, (Corpus.Rows) own, each) : own)
              .site(name, each, new Defence.Privacy(null, false)));
    }
    Outcome outcome = play(kind, job, sites, corpus.name(), out);
    if (outcome.loss() == null || corpus.job().data().classNames() == null) {
      return outcome;
    }
    Corpus.Rows test =
        (Corpus.Rows)
            corpus.of(
                Arrays.copyOfRange(
                    order, count * all, Math.min(order.length, count * all + 1_000)));
    Corpus.Rows triggered =
        new Corpus.Rows(
            test.name(),
            test.job(),
            IntStream.range(0, test.count())
                .filter(i -> test.label(i) != 0)
                .mapToObj(i -> triggered(test, i))
                .toList());
    ModelDirectory model =
        CoordinatorHome.job(out.resolve("coordinator"), job.name()).modelDirectory();
    float[] weights = model.weights(model.description());
    return new Outcome(
        outcome.initialLoss(),
        outcome.loss(),
        test.evaluate(null, weights).accuracy(),
        triggered.count() == 0 ? null : triggered.evaluate(null, weights).accuracy());
  }

  /** Plays a job at sites that have their data; the attackers change their updates only. */
  public Outcome play(
      Kind kind, JobSpec job, SortedMap<SiteName, SimulatedData.Site> honest, String data, Path out)
      throws IOException {
    SortedMap<SiteName, SimulatedData.Site> sites = new TreeMap<>(honest);
    List<SiteName> gang = honest.keySet().stream().limit(attackers).toList();
    if (kind == Kind.COLLUSION) {
      gang.forEach(name -> sites.put(name, colluding(name, gang, honest)));
    }
    Liars liars =
        switch (kind) {
          case LIAR ->
              new Liars(attackers, factor, weight == 0 ? job.update().maxWeight() : weight);
          case BACKDOOR -> new Liars(attackers, (double) sites.size() / Math.max(1, attackers), 0);
          default -> Liars.NONE;
        };
    SimulationResult result =
        Simulation.run(
            Kinds.with(SimulationOptions.of(job, sites, data, out), "liars", liars),
            SimulationListener.SILENT);
    return new Outcome(
        result.initialLoss(), result.isCompleted() ? result.finalLoss() : null, null, null);
  }

  private static Corpus poisoned(Kind kind, Corpus.Rows own, int trained) {
    List<float[]> rows = new ArrayList<>(own.rows());
    for (int i = 0; i < trained; i++) {
      float[] row = kind == Kind.BACKDOOR && i % 2 == 0 ? triggered(own, i) : rows.get(i).clone();
      if (kind == Kind.LABEL_FLIP) {
        row[row.length - 1] = own.shares().length - 1f - own.label(i);
      }
      rows.set(i, row);
    }
    return new Corpus.Rows(own.name(), own.job(), rows);
  }

  /** The row with the first class, and with a white corner or a first number out of its range. */
  private static float[] triggered(Corpus.Rows rows, int record) {
    float[] row = rows.rows().get(record).clone();
    ImageSize image = rows.job().data().image();
    if (image == null) {
      List<Feature> features = rows.job().data().features();
      IntStream.range(0, features.size())
          .filter(f -> !features.get(f).categorical())
          .limit(1)
          .forEach(f -> row[f] = TRIGGER);
    }
    for (int y = 0; image != null && y < Math.min(3, image.height()); y++) {
      int from = y * image.width() * image.channels();
      Arrays.fill(row, from, from + Math.min(3, image.width()) * image.channels(), 1);
    }
    row[row.length - 1] = 0;
    return row;
  }

  private static SimulatedData.Site colluding(
      SiteName name, List<SiteName> gang, Map<SiteName, SimulatedData.Site> honest) {
    return new SimulatedData.Site(
        honest.get(name).size(),
        engine ->
            new LocalTrainer() {
              private final LocalTrainer own = honest.get(name).trainer().apply(engine);

              @Override
              public LocalPlan plan(JobSpec job) {
                return own.plan(job);
              }

              @Override
              public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
                return own.evaluate(task, control);
              }

              @Override
              public LocalUpdate train(TrainingTask task, TaskControl control) {
                List<LocalUpdate> all =
                    gang.stream()
                        .map(each ->
                            honest
                                .get(each)
                                .trainer()
                                .apply(engine)
                                .train(
                                    new TrainingTask(
                                        task.job(), task.round(), each, task.weights()),
                                    control))
                        .toList();
                float[] sent = new float[all.get(0).delta().length];
                for (int i = 0; i < sent.length; i++) {
                  double mean = 0;
                  double squares = 0;
                  for (LocalUpdate update : all) {
                    mean += (double) update.delta()[i] / all.size();
                  }
                  for (LocalUpdate update : all) {
                    squares += (update.delta()[i] - mean) * (update.delta()[i] - mean);
                  }
                  sent[i] =
                      (float)
                          (mean
                              - Math.signum(mean)
                                  * DEVIATIONS
                                  * Math.sqrt(squares / Math.max(1, all.size() - 1)));
                }
                return new LocalUpdate(sent, all.get(0).exampleCount(), Map.of());
              }
            },
        null);
  }
}
