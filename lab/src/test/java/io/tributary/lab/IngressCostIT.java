package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.ResourceLeakDetector;
import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.ServerOptimizer;
import io.tributary.common.algorithm.ServerRules;
import io.tributary.common.config.Kinds;
import io.tributary.common.wire.Route;
import io.tributary.lab.swarm.SwarmBenchmark;
import io.tributary.lab.swarm.SwarmOptions;
import io.tributary.lab.swarm.SwarmResult;
import io.tributary.simulation.Launcher;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * What nginx adds to a round, and to the memory of a coordinator's process. The sites do not train,
 * and share the machine with both, so the printed ratio is the worst that a job can have. From the
 * added time follows how long a round must be to reach the aimed ratio.
 */
@Tag("slow")
@Tag("measures")
@Timeout(900)
class IngressCostIT {
  /** Of the smaller update: 20 MB, a usual size of LoRA adapters. */
  private static final long PARAMETERS = Long.getLong("tributary.parameters", 5_000_000);

  private static final int SITES = 4;
  private static final double AIMED_RATIO = 1.15;

  @TempDir Path directory;

  @Test
  void largeUpdatesGetTheirReceiptsDirectlyAndThroughNginx() throws Exception {
    ResourceLeakDetector.Level level = ResourceLeakDetector.getLevel();
    ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
    try (Nginx nginx = new Nginx(directory.resolve("nginx"))) {
      nginx.start(nginx.server());
      compare(nginx, PARAMETERS, 6, 7);
      compare(nginx, 4 * PARAMETERS, 1, 1);
    } finally {
      ResourceLeakDetector.setLevel(level);
    }
  }

  private void compare(Nginx nginx, long parameters, int warmup, int rounds) throws Exception {
    SwarmOptions options =
        new SwarmOptions(
            SITES,
            parameters,
            warmup,
            rounds,
            AggregationRules.of("weighted-mean", Map.of()),
            ServerRules.of(Kinds.make(ServerOptimizer.class, "sgd", Map.of())),
            1);
    Route route = Route.to("https://127.0.0.1:" + nginx.port + "/tributary").trusting(nginx.ca());
    SwarmResult direct = run(options, null);
    SwarmResult through = run(options, new SwarmBenchmark.Ingress(route, nginx.coordinatorPort));
    double added = through.roundSecondsMedian() - direct.roundSecondsMedian();
    double ratio = through.roundSecondsMedian() / direct.roundSecondsMedian();
    System.out.printf(
        Locale.ROOT,
        "BENCHMARK %d sites, updates of %.1f MB:"
            + " a round takes %.3f s directly and %.3f s through nginx,"
            + " ratio %.2f (%.2f for a direct round of %.1f s, with training);"
            + " peak memory %d MB and %d MB%n",
        SITES,
        direct.updateBytes() / 1e6,
        direct.roundSecondsMedian(),
        through.roundSecondsMedian(),
        ratio,
        AIMED_RATIO,
        Math.max(0, added) / (AIMED_RATIO - 1),
        direct.coordinatorPeakResidentBytes() / 1_000_000,
        through.coordinatorPeakResidentBytes() / 1_000_000);
    assertThat(List.of(direct.receipts(), through.receipts()))
        .containsOnly(SITES * (warmup + rounds));
  }

  private SwarmResult run(SwarmOptions options, SwarmBenchmark.Ingress ingress) throws Exception {
    String program = System.getProperty("tributary.dist") + "/bin/tributary";
    return SwarmBenchmark.run(
        options,
        Files.createTempDirectory(directory, "swarm"),
        new Launcher(List.of(program)),
        stage -> {},
        ingress);
  }
}
