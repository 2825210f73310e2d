package io.tributary.spark;

import io.tributary.simulation.virtual.Cluster;
import java.io.IOException;
import java.io.Serializable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkFiles;
import org.apache.spark.api.java.JavaFutureAction;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.storage.StorageLevel;
import org.apache.spark.util.LongAccumulator;

/**
 * Sites are dealt to ordinary partitions. Their updates stay on the executors, and meet in a tree
 * of whole-number sums: no retry, speculation or size of the cluster can change a bit.
 */
public final class SparkCluster implements Cluster {
  /** More even out unequal sites; each costs one sum as long as the model. */
  private static final int PARTITIONS_A_SLOT = 2;

  private static final long LOOK_MILLIS = 500;

  private final List<JavaRDD<Done>> kept = new ArrayList<>();
  private JavaSparkContext spark;
  private Broadcast<byte[]> recipe;
  private Broadcast<float[]> model;
  private float[] weights;
  private int round;

  private record Done(int site, byte[] report, byte[] update) implements Serializable {}

  @Override
  public String address() {
    return System.getProperty("spark.master");
  }

  @Override
  public int slots() {
    return spark.defaultParallelism();
  }

  @Override
  public void open(byte[] bytes) throws IOException {
    recipe =
        ask(
            () -> {
              SparkConf conf = new SparkConf();
              Map.of(
                      "spark.log.level",
                      "WARN",
                      "spark.ui.enabled",
                      "false",
                      "spark.executorEnv.OMP_NUM_THREADS",
                      "1",
                      "spark.executorEnv.GOMP_SPINCOUNT",
                      "1000")
                  .forEach(conf::setIfMissing);
              if (address().equals("local") || address().startsWith("local[")) {
                conf.setIfMissing("spark.driver.host", "127.0.0.1")
                    .remove("spark.jars"); // this process has it
              }
              spark = new JavaSparkContext(conf);
              return spark.broadcast(bytes);
            });
  }

  @Override
  public void share(Path file) throws IOException {
    ask(
        () -> {
          spark.addFile(file.toUri().toString());
          return null;
        });
  }

  @Override
  public void begin(int nextRound, float[] nextWeights) throws IOException {
    round = nextRound;
    model =
        ask(
            () -> {
              kept.forEach(updates -> updates.unpersist(false));
              kept.clear();
              if (Arrays.equals(weights, nextWeights)) {
                return model; // it was evaluated, and is trained on now
              }
              if (model != null) {
                model.unpersist(false);
              }
              return spark.broadcast(nextWeights);
            });
    weights = nextWeights;
  }

  @Override
  public List<byte[]> work(List<Integer> sites, boolean train, IntConsumer progress)
      throws IOException {
    return ask(
        () -> {
          int count = Math.min(sites.size(), PARTITIONS_A_SLOT * slots());
          List<List<Integer>> hands =
              IntStream.range(0, count)
                  .mapToObj(
                      first ->
                          IntStream.iterate(first, i -> i < sites.size(), i -> i + count)
                              .mapToObj(sites::get)
                              .toList())
                  .toList();
          JavaRDD<Done> done =
              worked(
                  spark.parallelize(hands, count).flatMap(List::iterator),
                  recipe,
                  model,
                  round,
                  train);
          if (train) {
            kept.add(done.persist(StorageLevel.MEMORY_AND_DISK()));
          }
          LongAccumulator counted = spark.sc().longAccumulator();
          JavaFutureAction<List<byte[]>> reports =
              done.map(
                      site -> {
                        counted.add(1);
                        return site.report();
                      })
                  .collectAsync();
          while (true) {
            try {
              List<byte[]> all = reports.get(LOOK_MILLIS, TimeUnit.MILLISECONDS);
              progress.accept(sites.size());
              return all;
            } catch (TimeoutException stillAtWork) {
              progress.accept((int) Math.min(sites.size(), counted.sum()));
            }
          }
        });
  }

  private static JavaRDD<Done> worked(
      JavaRDD<Integer> sites,
      Broadcast<byte[]> recipe,
      Broadcast<float[]> model,
      int round,
      boolean train) {
    return sites.map(
        site -> {
          Node node = node(recipe);
          float[] weights = model.value();
          byte[][] done =
              Inside.under(
                  node.getClass().getClassLoader(), () -> node.work(site, round, train, weights));
          return new Done(site, done[0], done[1]);
        });
  }

  @Override
  public long[] sum(Map<Integer, byte[]> orders) throws IOException {
    return ask(() -> summed(kept.stream().reduce(JavaRDD::union).orElseThrow(), recipe, orders));
  }

  private static long[] summed(
      JavaRDD<Done> updates, Broadcast<byte[]> recipe, Map<Integer, byte[]> orders) {
    return updates
        .<long[]>mapPartitions(
            sites -> {
              long[] sum = null;
              while (sites.hasNext()) {
                Done site = sites.next();
                if (orders.containsKey(site.site())) {
                  sum = node(recipe).add(sum, site.update(), orders.get(site.site()));
                }
              }
              return Stream.ofNullable(sum).iterator();
            })
        .treeReduce(
            (sum, other) -> {
              Arrays.setAll(sum, i -> sum[i] + other[i]);
              return sum;
            });
  }

  private static Node node(Broadcast<byte[]> recipe) throws Exception {
    return Inside.node(recipe::value, SparkFiles.getRootDirectory());
  }

  private <T> T ask(Callable<T> work) throws IOException {
    try {
      return Inside.under(SparkCluster.class.getClassLoader(), work);
    } catch (Exception e) { // Scala declares none
      Throwable first = e;
      while (first.getCause() != null) {
        first = first.getCause();
      }
      String why = String.valueOf(first.getMessage()).lines().findFirst().orElse("");
      if (why.contains("stopped SparkContext") || why.contains("SparkContext was shut down")) {
        why = "it has stopped, because no master answers or this process was interrupted";
      }
      throw new IOException("Spark at " + address() + " failed: " + why, e);
    }
  }

  @Override
  public void close() {
    if (spark != null) {
      spark.close();
    }
  }
}
