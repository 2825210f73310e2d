package io.tributary.simulation.virtual;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataProblem.Topic;
import io.tributary.client.task.DataFindings;
import io.tributary.common.config.OneLine;
import io.tributary.common.program.Trait;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Tells what {@code client data} would warn of at each site of a simulation. */
@NullMarked
public final class DataWarnings {

  /**
   * Of warnings that differ only in their place and their numbers: there may be thousands of sites.
   */
  private static final int MAX_ALIKE = 10;

  /** Sites commonly lack classes, and the result names those that all of them lack. */
  private static final int MAX_ALIKE_CLASSES = 3;

  private static final Set<Topic> CLASSES =
      EnumSet.of(Topic.ABSENT_CLASSES, Topic.UNSCORED_CLASSES, Topic.UNTRAINED_CLASSES);

  private DataWarnings() {}

  /** Tells the problems, but only the first of many that are alike. */
  public static void tell(List<DataProblem> problems, Consumer<String> warnings) {
    problems.stream()
        .collect(Collectors.groupingBy(DataWarnings::kind, LinkedHashMap::new, Collectors.toList()))
        .values()
        .forEach(alike -> {
          int shown =
              alike.size() > MAX_ALIKE_CLASSES && CLASSES.contains(alike.getFirst().topic())
                  ? 1
                  : MAX_ALIKE;
          alike.stream()
              .limit(shown)
              .forEach(
                  problem -> warnings.accept(OneLine.of(problem.toString(), Integer.MAX_VALUE)));
          if (alike.size() > shown) {
            warnings.accept("and %d more warnings like the last".formatted(alike.size() - shown));
          }
        });
  }

  /** Lists the warnings of each site's share, without those that are like one already told. */
  static List<DataProblem> ofSites(SimulationOptions options, List<DataProblem> told) {
    Set<String> known = told.stream().map(DataWarnings::kind).collect(Collectors.toSet());
    List<DataProblem> problems = new ArrayList<>();
    // A solved head is the same however the classes are spread, and its result names those that all
    // sites lack.
    boolean pooled = Trait.POOLED_HEAD.holdsFor(options.job());
    for (var site : options.deal().entrySet()) {
      String name = site.getKey().value();
      for (DataProblem each : DataFindings.warnings(options.job(), site.getValue().data().get())) {
        if (!known.contains(kind(each)) && !(pooled && CLASSES.contains(each.topic()))) {
          problems.add(new DataProblem(each.severity(), name, null, each.toString(), each.topic()));
        }
      }
    }
    return problems;
  }

  /** Its topic, or else its words without the numbers. */
  private static String kind(DataProblem problem) {
    return problem.topic() != null
        ? problem.topic().name()
        : problem.message().replaceAll("\\b\\d+\\b", "");
  }
}
