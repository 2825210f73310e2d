package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.tables.Table;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.coordinator.store.CoordinatorHome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Driver and node without Spark between them: {@code SparkIT} of {@code simulation/spark} has the
 * real one.
 */
class ClusterTest {
  @TempDir Path directory;

  /** Keeps nothing, as if every executor were lost before every sum. */
  private final class Forgetful implements Cluster {
    private Node node;
    private int round;
    private float[] weights;
    private int failingRound;
    private byte otherBits;

    @Override
    public String address() {
      return "here";
    }

    @Override
    public int slots() {
      return 1;
    }

    @Override
    public void open(byte[] recipe) throws IOException {
      node = new ClusterNode(recipe, Files.createTempDirectory(directory, "node"), directory);
    }

    @Override
    public void share(Path file) throws IOException {
      Files.copy(file, directory.resolve(file.getFileName()));
    }

    @Override
    public void begin(int next, float[] model) {
      round = next;
      weights = model;
    }

    private byte[][] done(int site, boolean train) {
      try {
        return node.work(site, round, train, weights);
      } catch (IOException | InterruptedException e) {
        throw new AssertionError(e);
      }
    }

    @Override
    public List<byte[]> work(List<Integer> sites, boolean train, IntConsumer progress) {
      return sites.stream().map(site -> done(site, train)[0]).toList();
    }

    @Override
    public long[] sum(Map<Integer, byte[]> orders) throws IOException {
      if (round == failingRound) {
        throw new IOException("the cluster is gone");
      }
      long[] sum = null;
      for (var order : orders.entrySet()) {
        byte[] update = done(order.getKey(), true)[1];
        update[0] ^= otherBits;
        try {
          sum = node.add(sum, update, order.getValue());
        } catch (IllegalStateException e) {
          throw new IOException(e.getMessage(), e);
        }
      }
      return sum;
    }

    @Override
    public void close() {}
  }

  private SimulationResult run(String more, String out, Cluster cluster) throws IOException {
    JobSpec job =
        JobSpec.fromYaml(
            Files.readString(Path.of("../examples/patients/job.yaml"))
                    .replace("rounds: 15", "rounds: 3")
                    .replace("cohort: 2", "cohort: 4, quorum: 3, over-selection: 1.25")
                + more);
    Table table =
        Table.read(DataSource.of("../examples/patients/north.csv"), DataLimits.standard());
    return Simulation.run(
        new SimulationOptions(
            job,
            new TableRows(table, null, null, null),
            "north",
            6,
            Partition.parse("dirichlet:2"),
            0.2,
            1,
            1,
            directory.resolve(out),
            Liars.NONE,
            false,
            null,
            null,
            false,
            "auto",
            null,
            SiteTerms.NONE),
        SimulationListener.SILENT,
        Optional.ofNullable(cluster));
  }

  @Test
  @Tag("slow")
  void everyMeanGivesTheModelOfOneMachine() throws IOException {
    Set<String> digests = new HashSet<>();
    for (String more :
        List.of(
            "aggregation: {max-norm-ratio: 1}",
            "aggregation: {rule: norm-clipped-mean, clipping-norm: 0.1}\n"
                + "update: {encoding: float16}",
            "aggregation: {rule: unweighted-mean}\nprivacy: {masked: true}")) {
      SimulationResult here = run(more, "here" + digests.size(), null);
      SimulationResult there = run(more, "there" + digests.size(), new Forgetful());
      assertThat(there.isCompleted()).as(there.reason()).isTrue();
      assertThat(there.modelDigest()).isEqualTo(here.modelDigest());
      assertThat(there.finalLoss()).isEqualTo(here.finalLoss());
      assertThat(digests.add(here.modelDigest())).isTrue();
    }
  }

  @Test
  void aJobThatDivergesRecoversAsOnOneMachine() throws IOException {
    String wild = "server: {learning-rate: 40}";

    SimulationResult there = run(wild, "there", new Forgetful());

    assertThat(there.modelDigest()).isEqualTo(run(wild, "here", null).modelDigest());
    assertThat(CoordinatorHome.job(directory.resolve("there/coordinator"), there.job()).rounds())
        .content()
        .contains("takenBack");
  }

  @Test
  @Tag("slow")
  void aNewDriverFoldsTheTicketsOfTheLastButNeverOtherBits() throws IOException {
    Forgetful cluster = new Forgetful();
    cluster.failingRound = 2;
    assertThatThrownBy(() -> run("", "out", cluster))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("the cluster is gone");
    cluster.failingRound = 0;
    cluster.otherBits = 1;
    assertThatThrownBy(() -> run("", "out", cluster)).hasMessageContaining("gave other bits");
    assertThatThrownBy(() -> run("", "out", null)).hasMessageContaining("--cluster is absent");
    assertThat(run("", "out", new Forgetful()).modelDigest())
        .isEqualTo(run("", "calm", null).modelDigest());
  }

  /** So many dropouts end a masked solve, and the rounds then train the head. */
  @ParameterizedTest
  @CsvSource({"0.05, '', was fitted", "0.88, 'privacy: {masked: true}', not fitted"})
  @Tag("slow")
  void aJobThatSolvesItsHeadGivesTheModelOfOneMachine(double dropout, String keys, String outcome)
      throws IOException {
    JobSpec job =
        Jobs.withAttempts(
            UnequalReviews.job(
                directory, "", "keep: last, round: {rejoin-grace-millis: 1000}, " + keys),
            1000);
    assertThat(
            UnequalReviews.simulate(
                    job, dropout, directory.resolve("there"), Optional.of(new Forgetful()))
                .modelDigest())
        .isEqualTo(
            UnequalReviews.simulate(job, dropout, directory.resolve("here"), Optional.empty())
                .modelDigest());
    assertThat(
            Files.readAllLines(
                    CoordinatorHome.job(directory.resolve("there/coordinator"), "job").rounds())
                .get(1))
        .contains(outcome);
  }

  @Test
  void whatNeedsSingleUpdatesIsRefusedBeforeAnythingIsWritten() {
    assertThatThrownBy(() -> run("aggregation: {rule: median}", "out", new Forgetful()))
        .hasMessageContaining("median needs single updates");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  @Tag("slow")
  void aNoisyHeadAndItsAdaptersAreComputedOnTheNodes() throws IOException {
    JobSpec job =
        UnequalReviews.job(
            directory,
            "tuning: {kind: lora}",
            "privacy: {protect: record, epsilon: 8, delta: 1.0e-5}, round: {rejoin-grace-millis: 1000}");
    assertThat(
            UnequalReviews.simulate(
                    Jobs.withAttempts(job, 1000),
                    0.1,
                    directory.resolve("there"),
                    Optional.of(new Forgetful()))
                .remark())
        .contains("the accuracy is");
  }
}
