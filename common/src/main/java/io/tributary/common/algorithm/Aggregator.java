package io.tributary.common.algorithm;

import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import io.tributary.common.config.Kinds;
import java.io.IOException;
import java.util.stream.Stream;

/**
 * A rule by which updates become one: {@code init(spec) → accumulate(update) → finish()}, tile by
 * tile, so that memory depends on the tile and never on the number of sites.
 *
 * <p>A rule is one record: its components are its parameters as a job states them, its constructor
 * has their defaults and bounds. A line in the list below registers it; {@link Kinds} does the
 * rest.
 *
 * <p>Three kinds of rules, all with the same bits whatever the order in which updates arrived:
 *
 * <pre>
 * sums        weighted, unweighted and norm-clipped mean: fixed point, one tile at a time
 * ranks       median, trimmed mean: one tile of all updates at once, bounded by {@link #HELD_VALUES}
 * distances   geometric median, Krum, multi-Krum: a pass over all updates before the first tile
 *             finds one number for each; then a sum in canonical order
 * </pre>
 */
@JsonSubTypes({
  @JsonSubTypes.Type(name = "weighted-mean", value = WeightedMean.class),
  @JsonSubTypes.Type(name = "unweighted-mean", value = UnweightedMean.class),
  @JsonSubTypes.Type(name = "median", value = CoordinateMedian.class),
  @JsonSubTypes.Type(name = "trimmed-mean", value = TrimmedMean.class),
  @JsonSubTypes.Type(name = "geometric-median", value = GeometricMedian.class),
  @JsonSubTypes.Type(name = "krum", value = Krum.class),
  @JsonSubTypes.Type(name = "multi-krum", value = MultiKrum.class),
  @JsonSubTypes.Type(name = "norm-clipped-mean", value = NormClippedMean.class),
  @JsonSubTypes.Type(name = Custom.NAME, value = Custom.class)
})
public interface Aggregator {
  /** Most values of a tile: 256 KiB of floats, 512 KiB of sums. */
  int TILE_VALUES = 64 * 1024;

  /**
   * Values of all updates together that are held at once, by the rules that must: 16 MiB of floats.
   */
  int HELD_VALUES = 4 * 1024 * 1024;

  /**
   * Most updates of a rule that compares them with each other: it keeps a number for each pair, 16
   * MiB of them.
   */
  int MOST_COMPARED = 2_048;

  /** Most updates of a round. */
  int MAX_UPDATES = 1_000_000;

  /**
   * What an aggregator must know before the first value.
   *
   * @param format of fixed-point sums
   * @param updates that will come, for rules that must see them before
   * @param tileValues most values of one tile
   */
  record Spec(FixedPoint format, UpdateTiles updates, int tileValues) {}

  /** The rule's name in a job. */
  default String name() {
    return Kinds.name(Aggregator.class, this);
  }

  /** Fewest updates to which the rule applies. */
  default int fewestUpdates() {
    return 1;
  }

  /** Most updates to which the rule applies. */
  default int mostUpdates() {
    return MAX_UPDATES;
  }

  /** The same rule without the bounds that hold one site against the others, if it has any. */
  default Aggregator unbounded() {
    return this;
  }

  /**
   * Most that one site's report counts for in an evaluation: as its update does; a third beside the
   * rules that leave weights out of account.
   */
  default double maxReportShare() {
    return SiteBound.DEFAULT_MAX_SHARE;
  }

  /**
   * Most values of one tile; less than {@link #TILE_VALUES} where the rule holds a tile of every
   * update.
   *
   * @throws AggregationRefusedException when the rule does not apply to so many updates
   */
  default int tileValues(int updates) {
    requireEnough("the number of updates", updates);
    requireNotTooMany("the number of updates", updates);
    return TILE_VALUES;
  }

  /**
   * Checks that the rule applies to so few updates.
   *
   * @param what the number is, for the message
   */
  default void requireEnough(String what, int updates) {
    if (updates < fewestUpdates()) {
      Stream<String> keys = Kinds.parameters(this).keySet().stream();
      throw new AggregationRefusedException(
          "%s is %s but the rule %s needs %s updates: raise round.quorum%s"
              .formatted(
                  what,
                  updates,
                  name(),
                  fewestUpdates(),
                  keys.map(key -> " or lower aggregation." + key).collect(joining())));
    }
  }

  /**
   * Checks that the rule applies to so many updates.
   *
   * @param what the number is, for the message
   */
  default void requireNotTooMany(String what, int updates) {
    if (updates > mostUpdates()) {
      throw new AggregationRefusedException(
          ("%s is %s but the rule %s compares all updates with each other and takes at most %s:"
                  + " lower round.cohort, or use the rule norm-clipped-mean")
              .formatted(what, updates, name(), mostUpdates()));
    }
  }

  /**
   * Most values of one tile where one of every update is held at once: tile × updates stays the
   * same, so more updates make tiles shorter and never memory larger.
   */
  static int tileOfAll(int updates) {
    return Math.min(TILE_VALUES, HELD_VALUES / updates);
  }

  /**
   * Prepares for one fold.
   *
   * @throws AggregationRefusedException when the rule does not apply to these updates
   * @throws IOException when they cannot be read
   */
  TileFold init(Spec spec) throws IOException;

  /** The accumulator of one tile at a time; owned by one folding thread. */
  interface TileFold {
    /** Whether the update has a part in the aggregate: others need not be read. */
    default boolean needs(int update) {
      return true;
    }

    /** Starts a tile of {@code length} values. */
    void begin(int length);

    /**
     * Takes one update's values of this tile; updates come in the order of {@link UpdateTiles}.
     *
     * @param update its place in {@link Spec#updates}
     * @param delta values {@code [0 .. length)}; only lent
     */
    void accumulate(int update, float[] delta);

    /** Writes the aggregate of this tile's deltas to {@code aggregate}. */
    void finish(double[] aggregate);

    /** For how much each update counts; nothing where the rule is no mean. */
    default Counted[] counted() {
      return new Counted[0];
    }
  }
}
