package io.tributary.lab;

import io.tributary.cli.Distribution;
import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.ServerOptimizer;
import io.tributary.common.algorithm.ServerRules;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.usage.Require;
import io.tributary.lab.bench.SwarmTable;
import io.tributary.lab.swarm.SwarmBenchmark;
import io.tributary.lab.swarm.SwarmOptions;
import io.tributary.lab.swarm.SwarmResult;
import io.tributary.simulation.Launcher;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench swarm}. */
@Command(
    name = "swarm",
    description = {
      "Drive many real sites from this process against a real coordinator process, and measure it.",
      "Sites have certificates of their own and speak the real protocol; training takes no time."
    },
    footer = {
      "",
      "The text output defines every figure. Both processes need 256 + 2 open files a client (ulimit -n).",
      "The run fails if a site loses its connection, is refused, or gets no correct receipt. It also fails if the coordinator leaks a buffer or does not end, or if a published model is wrong. That is checked for the first three weighted means, up to five million parameters.",
      "",
      "Examples:",
      "  tributary bench swarm --clients 100 --params 1000000 --rounds 3",
      "  tributary bench swarm --clients 32 --params 22000000 --rounds 3 \\",
      "    --rule median --output json"
    })
final class BenchSwarmCommand extends Benchmark {
  private static final double LONGEST_SECONDS = 600;
  private static final int MILLIS_PER_SECOND = 1_000;

  /** Of its sites a robust rule believes that so many may be hostile, if nothing else is said. */
  private static final int HOSTILE_OF = 5;

  @Option(names = "--clients", description = "Sites. Default: ${DEFAULT-VALUE}.")
  private int clients = 8;

  @Option(names = "--params", description = "Of the model. Default: ${DEFAULT-VALUE}.")
  private long parameters = 1_000_000;

  @Option(names = "--rounds", description = "That are counted. Default: ${DEFAULT-VALUE}.")
  private int rounds = 3;

  @Option(
      names = "--warmup-rounds",
      description =
          "Before them, not counted. Default: 4 GB of updates, but from 1 to 200 rounds: so long"
              + " the JIT still compiles.")
  private Integer warmupRounds;

  @Option(
      names = "--rule",
      description = "aggregation.rule of the job, such as median. Default: ${DEFAULT-VALUE}.")
  private String rule = "weighted-mean";

  @Option(
      names = "--byzantine",
      description =
          "aggregation.byzantine of krum and multi-krum. Default: a fifth of the clients, if there"
              + " are enough.")
  private Integer byzantine;

  @Option(names = "--trim-share", description = "aggregation.trim-share. Default: the job's.")
  private Double trimShare;

  @Option(
      names = "--clipping-norm",
      description = "aggregation.clipping-norm. Default: 1, with norm-clipped-mean.")
  private Double clippingNorm;

  @Option(
      names = "--optimizer",
      description = "server.optimizer of the job, such as adam. Default: ${DEFAULT-VALUE}.")
  private String optimizer = "sgd";

  @Option(
      names = "--directory",
      description =
          "Where the coordinator's state directory is made, and deleted. Default: the temporary directory.")
  private Path directory;

  @Option(
      names = "--limit-seconds",
      description = "For each limit, before and after. Default: ${DEFAULT-VALUE}.")
  private double limitSeconds = 1;

  @Option(
      names = "--coordinator-java-opts",
      description =
          "More options for the coordinator's JVM, such as -Xmx200m. Default: none, it runs as"
              + " shipped.")
  private String javaOptions = "";

  @Override
  public Integer call() throws Exception {
    Require.range("--clients", clients, 1, SwarmOptions.MAX_CLIENTS);
    Require.range("--params", parameters, SwarmOptions.MIN_PARAMETERS, SwarmOptions.MAX_PARAMETERS);
    Require.range("--rounds", rounds, 1, SwarmOptions.MAX_ROUNDS);
    int warmup =
        warmupRounds == null ? SwarmOptions.usualWarmup(clients, parameters) : warmupRounds;
    Require.range("--warmup-rounds", warmup, 0, SwarmOptions.MAX_ROUNDS);
    long millis = millis("--limit-seconds", limitSeconds);
    SwarmOptions options =
        Require.checked(() ->
            new SwarmOptions(clients, parameters, warmup, rounds, aggregation(), server(), millis));
    SwarmResult result;
    try (ScratchDirectory scratch = ScratchDirectory.in(directory, "bench")) {
      result = SwarmBenchmark.run(options, scratch.path(), launcher(), out()::println);
    } catch (IllegalArgumentException e) { // of the job: the rule and so many sites
      throw new UserErrorException(UserErrorException.Kind.USAGE, e.getMessage(), e);
    }
    return print(result, out -> SwarmTable.print(out, result));
  }

  /** Checks a time that was given on the command line. */
  static long millis(String option, double seconds) {
    if (!(seconds >= 1.0 / MILLIS_PER_SECOND && seconds <= LONGEST_SECONDS)) {
      throw new UserErrorException(
          UserErrorException.Kind.USAGE,
          option + " is " + seconds + " but must be 0.001 to " + LONGEST_SECONDS);
    }
    return Math.round(seconds * MILLIS_PER_SECOND);
  }

  private AggregationRules aggregation() {
    requireKnown("--rule", rule, AggregationRules.names());
    Map<String, Object> parameters = new HashMap<>();
    parameters.put("byzantine", Math.max(0, Math.min((clients - 3) / 2, clients / HOSTILE_OF)));
    parameters.put("clipping-norm", 1.0);
    Map<String, Object> stated = new HashMap<>();
    stated.put("byzantine", byzantine);
    stated.put("trim-share", trimShare);
    stated.put("clipping-norm", clippingNorm);
    stated.values().removeIf(Objects::isNull);
    parameters.putAll(stated);
    AggregationRules rules = AggregationRules.of(rule, parameters);
    stated.keySet().removeAll(Kinds.parameters(rules.rule()).keySet());
    if (!stated.isEmpty()) {
      throw new IllegalArgumentException("the rule " + rule + " does not use " + stated);
    }
    return rules;
  }

  private ServerRules server() {
    requireKnown("--optimizer", optimizer, ServerRules.names());
    return ServerRules.of(Kinds.make(ServerOptimizer.class, optimizer, Map.of()));
  }

  /** The coordinator as it is shipped; this process's own options are not its own. */
  private Launcher launcher() {
    return new Launcher(
        List.of(
            "env",
            "TRIBUTARY_JAVA_OPTS=" + javaOptions,
            Distribution.path().resolve("bin").resolve("tributary").toString()));
  }
}
