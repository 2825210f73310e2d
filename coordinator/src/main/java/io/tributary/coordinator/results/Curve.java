package io.tributary.coordinator.results;

import io.tributary.common.measures.Measure;
import io.tributary.common.page.Sheet;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** One score by round. It grows with each round, so that a long job is plotted once. */
public final class Curve {
  private final Measure measure;
  private final List<Sheet.Point> points = new ArrayList<>();
  private List<Map.Entry<String, Long>> scorersBefore = List.of();

  public Curve(Measure measure) {
    this.measure = measure;
  }

  /** Returns the points at all sites together. */
  public static List<Sheet.Point> of(List<Round> rounds, Measure measure) {
    Curve curve = new Curve(measure);
    rounds.forEach(curve::add);
    return curve.points();
  }

  /** Returns the points of each site, or none if there are more sites than this. */
  public static SortedMap<String, List<Sheet.Point>> bySite(
      List<Round> rounds, Measure measure, int maxSites) {
    SortedMap<String, List<Sheet.Point>> sites = new TreeMap<>();
    for (int i = 0; i < rounds.size() && sites.size() <= maxSites; i++) {
      Round round = rounds.get(i);
      int every = round.job().evaluate() == null ? 1 : round.job().evaluate().every();
      if (round.isSolve() && round.all().loss() != null) {
        sites.clear();
      }
      round
          .bySite()
          .forEach((site, scored) -> {
            Double value = scored.value(measure);
            if (value != null) {
              List<Sheet.Point> own = sites.computeIfAbsent(site, any -> new ArrayList<>());
              boolean joined = !own.isEmpty() && round.number() - own.getLast().round() <= every;
              own.add(new Sheet.Point(round.number(), value, joined));
            }
          });
    }
    return sites.size() > maxSites ? new TreeMap<>() : sites;
  }

  /** A solved head takes the place of the initial model, whose round it has. */
  public void add(Round round) {
    Double value = round.all().value(measure);
    if (value == null) {
      return;
    } else if (round.isSolve()) {
      points.clear();
    }
    List<Map.Entry<String, Long>> scorers =
        measure == Measure.TRAINING_LOSS ? List.of() : round.scorers();
    points.add(new Sheet.Point(round.number(), value, scorers.equals(scorersBefore)));
    scorersBefore = scorers;
  }

  public List<Sheet.Point> points() {
    return List.copyOf(points);
  }
}
