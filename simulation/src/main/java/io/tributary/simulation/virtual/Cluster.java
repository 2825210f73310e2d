package io.tributary.simulation.virtual;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;

/**
 * Machines that train, evaluate and add for a simulation. The module {@code simulation/spark}
 * provides one by service loader. This file is all that Spark's class loader and ours share, so it
 * names only types of the JDK.
 */
public interface Cluster extends AutoCloseable {
  /** Where the cluster is, as its launcher was told. */
  String address();

  /** How many tasks it runs at a time now. */
  int slots();

  /** Connects, and gives every {@link Node} the recipe. */
  void open(byte[] recipe) throws IOException;

  /**
   * Sends a large file to every node once, under its name: after {@link #open}, before any work.
   */
  default void share(Path file) throws IOException {
    throw new IOException("the cluster at " + address() + " cannot send a base model to its nodes");
  }

  /** The round and model of all work from now on. Updates that were kept before are dropped. */
  void begin(int round, float[] weights) throws IOException;

  /**
   * Has sites train or evaluate, and keeps their updates; returns each site's report.
   *
   * @param sites the costliest first
   * @param progress hears now and then how many of them are done
   */
  List<byte[]> work(List<Integer> sites, boolean train, IntConsumer progress) throws IOException;

  /**
   * Adds the kept updates of these sites, each by its order. One that was lost is trained again.
   */
  long[] sum(Map<Integer, byte[]> orders) throws IOException;

  @Override
  void close();

  /** One process of the cluster; safe for several threads. */
  interface Node {
    /** Returns a site's report and its update, which is empty if there is none. */
    byte[][] work(int site, int round, boolean train, float[] weights)
        throws IOException, InterruptedException;

    /** Adds an update to a sum in place; null stands for zeros. */
    long[] add(long[] sum, byte[] update, byte[] order);

    /** Frees its engines, and with them a base model, when its run is over. */
    default void release() {}
  }
}
