package io.tributary.simulation.run;

import io.tributary.client.data.files.DataFiles;
import io.tributary.client.sources.DataOptions;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.RoundRules;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.usage.Require;
import io.tributary.simulation.custom.ServerFunctions;
import io.tributary.simulation.virtual.Cluster;
import io.tributary.simulation.virtual.SimulationRules;
import io.tributary.training.engine.Precision;
import io.tributary.training.network.NetworkKind;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The sites and the data of a simulation: the options of {@code tributary simulate}. Null leaves
 * the default. Do not change it while it runs.
 *
 * <pre>{@code
 * Scenario scenario = new Scenario().data(Path.of("all.csv")).sites(20);
 * RunOutcome outcome = new ScenarioRun(scenario, job, RunListener.SILENT).run(out, null);
 * }</pre>
 */
public final class Scenario {
  @Nullable Path data;
  DataOptions reading = DataOptions.DETECTED;
  @Nullable List<String> text;
  @Nullable String label;
  @Nullable Path test;
  @Nullable Integer sites;
  @Nullable String siteColumn;
  @Nullable String partition;
  @Nullable String policy;
  double dropout;
  boolean masks;
  boolean compare;
  @Nullable Long seed;
  @Nullable Integer rounds;
  @Nullable Integer cohort;
  @Nullable Integer quorum;
  int threads = 1;
  String precision = Precision.AUTO.toString();
  @Nullable Path initialWeights;
  @Nullable Path network;
  NetworkKind kind = NetworkKind.MULTI_LAYER_NETWORK;
  @Nullable List<String> trainer;
  @Nullable ServerFunctions functions;
  @Nullable String clusterAddress;
  @Nullable BuiltInTexts builtIn;
  @Nullable List<String> spelling;

  /** A table, images or texts: a file or a directory. */
  public Scenario data(@Nullable Path data) {
    this.data = data;
    return this;
  }

  /** How the data is read. */
  public Scenario reading(DataOptions reading) {
    this.reading = reading;
    return this;
  }

  /** The columns of texts. */
  public Scenario text(@Nullable List<String> text) {
    this.text = text;
    return this;
  }

  /** The column of the texts' labels. */
  public Scenario label(@Nullable String label) {
    this.label = label;
    return this;
  }

  /** A table, images or texts that no site has. */
  public Scenario test(@Nullable Path test) {
    this.test = test;
    return this;
  }

  /** The number of sites. */
  public Scenario sites(@Nullable Integer sites) {
    this.sites = sites;
    return this;
  }

  /** The column that names each row's site. */
  public Scenario siteColumn(@Nullable String siteColumn) {
    this.siteColumn = siteColumn;
    return this;
  }

  /** How the data is dealt, such as {@code dirichlet:0.3}. */
  public Scenario partition(@Nullable String partition) {
    this.partition = partition;
    return this;
  }

  /** The sites' policy: {@code default}, {@code none}, or a file with the key {@code policy}. */
  public Scenario policy(@Nullable String policy) {
    this.policy = policy;
    return this;
  }

  /** The probability that a site goes away with its task. */
  public Scenario dropout(double dropout) {
    this.dropout = dropout;
    return this;
  }

  /** Whether the masks of secure aggregation are really computed. */
  public Scenario masks(boolean masks) {
    this.masks = masks;
    return this;
  }

  /**
   * Whether each site alone and the pooled data are trained too, and compared with the federation.
   */
  public Scenario compare(boolean compare) {
    this.compare = compare;
    return this;
  }

  /** Replaces the job's seed. */
  public Scenario seed(@Nullable Long seed) {
    this.seed = seed;
    return this;
  }

  /** Replaces the job's number of rounds. */
  public Scenario rounds(@Nullable Integer rounds) {
    this.rounds = rounds;
    return this;
  }

  public @Nullable Integer rounds() {
    return rounds;
  }

  /** The keys of a job that the stated rounds, cohort and quorum replace, with their values. */
  public Map<String, String> replacedKeys(JobSpec job) {
    Map<String, String> keys = new LinkedHashMap<>();
    if (rounds != null) {
      keys.put("rounds", rounds.toString());
    }
    if (cohort != null || quorum != null) {
      RoundRules fitted =
          SimulationRules.fit(job, siteCounter().getAsInt(), dropout, seed, rounds, cohort, quorum)
              .round();
      keys.put("round.cohort", String.valueOf(fitted.cohort()));
      keys.put("round.quorum", String.valueOf(fitted.quorum()));
    }
    return keys;
  }

  /** Replaces the job's cohort. */
  public Scenario cohort(@Nullable Integer cohort) {
    this.cohort = cohort;
    return this;
  }

  /** Replaces the job's quorum. */
  public Scenario quorum(@Nullable Integer quorum) {
    this.quorum = quorum;
    return this;
  }

  /** The threads that each site trains with. */
  public Scenario threads(int threads) {
    this.threads = threads;
    return this;
  }

  /** The precision that each site fine-tunes with. */
  public Scenario precision(String precision) {
    this.precision = precision;
    return this;
  }

  public int threads() {
    return threads;
  }

  /** The model directory that the job starts from. */
  public Scenario initialWeights(@Nullable Path initialWeights) {
    this.initialWeights = initialWeights;
    return this;
  }

  /** The file of a DL4J or SameDiff network. */
  public Scenario network(@Nullable Path network) {
    this.network = network;
    return this;
  }

  /** The kind of that network. */
  public Scenario kind(NetworkKind kind) {
    this.kind = kind;
    return this;
  }

  /** The command of a trainer in any language. */
  public Scenario trainer(@Nullable List<String> trainer) {
    this.trainer = trainer;
    return this;
  }

  /** The user's own aggregation rule, server step or observer. */
  public Scenario functions(@Nullable ServerFunctions functions) {
    this.functions = functions;
    return this;
  }

  /** The Spark cluster that this process must run on. */
  public Scenario clusterAddress(@Nullable String clusterAddress) {
    this.clusterAddress = clusterAddress;
    return this;
  }

  /** The texts that are dealt if no data is named. */
  public Scenario builtIn(@Nullable BuiltInTexts builtIn) {
    this.builtIn = builtIn;
    return this;
  }

  /** The command line that states all this, as {@link #words} is to give it. */
  public Scenario spelling(@Nullable List<String> spelling) {
    this.spelling = spelling;
    return this;
  }

  /**
   * This scenario as options of {@code tributary simulate}. A study stores them, and names its runs
   * by them.
   */
  public List<String> words() {
    return spelling == null ? ScenarioWords.of(this) : spelling;
  }

  static Optional<Cluster> runningCluster() {
    return ServiceLoader.load(Cluster.class, Cluster.class.getClassLoader()).findFirst();
  }

  /** The launcher hands a command with --cluster to Spark, which starts it beside the provider. */
  public Optional<Cluster> cluster() {
    Optional<Cluster> cluster = runningCluster();
    Require.that(
        clusterAddress == null || cluster.map(Cluster::address).equals(Optional.of(clusterAddress)),
        cluster.isEmpty()
            ? "--cluster needs Spark: start it by bin/tributary or spark-submit, as"
                + " docs/reference/simulation.md says"
            : "spark-submit --master says where the cluster is: leave out --cluster");
    return cluster;
  }

  /**
   * Gives the number of sites of a job on texts. It counts once, because that may read all texts.
   */
  public IntSupplier siteCounter() {
    return new ScenarioData(this, RunListener.SILENT)::siteCount;
  }

  /** The folders of the texts' files, where they are labels or sites for this job; else empty. */
  public String folders(JobSpec stated) {
    if (data == null
        || !(stated.modelConfig() instanceof TextModelConfig)
        || (sites != null && stated.objective() != Objective.CLASSIFICATION)) {
      return "";
    }
    Path root = data;
    return DataFiles.at(data).stream()
        .map(file -> root.relativize(file).getParent())
        .toList()
        .toString();
  }
}
