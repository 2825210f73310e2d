package io.tributary.simulation.virtual;

import static io.tributary.common.config.UserErrorException.usage;

import io.tributary.client.data.tables.TableExamples;
import io.tributary.common.random.CounterRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The partitions of McMahan et al. and of NIID-Bench, of rows or of paragraphs. Deals once. */
final class Skews<T> {
  private static final int MOST_DRAWS = 100;

  private final List<List<T>> classes;
  private final List<T> sorted;
  private final int sites;
  private final int least; // of a site whose size is drawn
  private final CounterRandom random;
  private final List<List<T>> shares;

  Skews(List<List<T>> classes, int sites, long seed) {
    this.classes = classes.stream().filter(units -> !units.isEmpty()).toList();
    this.sorted = classes.stream().flatMap(List::stream).toList();
    this.sites = sites;
    this.least = Math.min(TableExamples.LEAST_ROWS, sorted.size() / sites);
    this.random = new CounterRandom(seed, "tributary.simulate.skew");
    this.shares = Stream.<List<T>>generate(ArrayList::new).limit(sites).toList();
  }

  /** Each site's share; empty for a partition whose sites draw equal parts, one after another. */
  Optional<List<List<T>>> deal(Partition partition) {
    if (partition instanceof Partition.Shards shards) {
      shards(shards.each());
    } else if (partition instanceof Partition.Labels labels) {
      labels(labels.each());
    } else if (partition instanceof Partition.Quantity quantity) {
      cut(shuffled(sorted), proportions(quantity.alpha()), least);
    } else if (partition instanceof Partition.LabelDirichlet skew) {
      spread(skew.alpha());
    } else {
      return Optional.empty();
    }
    return Optional.of(shares);
  }

  private void shards(int each) {
    long count = (long) sites * each;
    if (count > sorted.size()) {
      throw usage(
          "shards:%d at %d sites needs %d shards but there are only %d rows or paragraphs: lower K or --sites"
              .formatted(each, sites, count, sorted.size()));
    }
    int[] order = random.permutation((int) count);
    for (int i = 0; i < count; i++) {
      shares.get(i / each).addAll(part(sorted, order[i], order.length));
    }
  }

  /** Classes go round once, so that each has a site; a site draws the rest of its own. */
  private void labels(int each) {
    int count = classes.size();
    if (each > count || (long) each * sites < count) {
      throw usage(
          "--partition is labels:%d, but with %d classes and %d sites K must be %d to %2$d"
              .formatted(each, count, sites, (count + sites - 1) / sites));
    }
    List<List<Integer>> owners =
        Stream.<List<Integer>>generate(ArrayList::new).limit(count).toList();
    for (int site = 0; site < sites; site++) {
      for (int own :
          IntStream.concat(
                  IntStream.iterate(site % count, c -> c < count, c -> c + sites),
                  IntStream.of(random.permutation(count)))
              .distinct()
              .limit(each)
              .toArray()) {
        owners.get(own).add(site);
      }
    }
    for (int c = 0; c < count; c++) {
      List<T> units = shuffled(classes.get(c));
      for (int i = 0; i < owners.get(c).size(); i++) {
        shares.get(owners.get(c).get(i)).addAll(part(units, i, owners.get(c).size()));
      }
    }
  }

  /**
   * As NIID-Bench's program: a site that has its equal part gets no more classes, and all is drawn
   * again if one is too small.
   */
  private void spread(double alpha) {
    for (int draw = 0; draw < MOST_DRAWS; draw++) {
      shares.forEach(List::clear);
      for (List<T> units : classes) {
        double[] open =
            shares.stream()
                .mapToDouble(own -> (long) own.size() * sites < sorted.size() ? 1 : 0)
                .toArray();
        cut(shuffled(units), DirichletPartitioner.proportions(alpha, open, random), 0);
      }
      if (shares.stream().allMatch(own -> own.size() >= least)) {
        return;
      }
    }
    throw usage(
        "label-dirichlet:%s left one of %d sites with fewer than %d rows or paragraphs in each of %d draws: raise A, lower --sites, or take dirichlet:A, whose sites are equal in size"
            .formatted(alpha, sites, least, MOST_DRAWS));
  }

  private double[] proportions(double alpha) {
    double[] ones = new double[sites];
    Arrays.fill(ones, 1);
    return DirichletPartitioner.proportions(alpha, ones, random);
  }

  /** Gives each site so many units, and of the rest its proportion. */
  private void cut(List<T> units, double[] proportions, int first) {
    int rest = units.size() - first * sites;
    double sum = 0;
    for (int site = 0, from = 0; site < sites; site++) {
      sum += proportions[site];
      int to = first * (site + 1) + (int) Math.round(sum * rest);
      shares.get(site).addAll(units.subList(from, to));
      from = to;
    }
  }

  private List<T> shuffled(List<T> units) {
    return IntStream.of(random.permutation(units.size())).mapToObj(units::get).toList();
  }

  private List<T> part(List<T> units, long index, int parts) {
    return units.subList(
        (int) (units.size() * index / parts), (int) (units.size() * (index + 1) / parts));
  }
}
