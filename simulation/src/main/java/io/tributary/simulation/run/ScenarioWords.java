package io.tributary.simulation.run;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Writes a scenario as options of {@code tributary simulate}. */
final class ScenarioWords {
  private final List<String> words = new ArrayList<>();

  private ScenarioWords() {}

  static List<String> of(Scenario scenario) {
    ScenarioWords all = new ScenarioWords();
    all.add("data", scenario.data);
    all.add("label", scenario.label);
    all.add("test", scenario.test);
    all.add("sites", scenario.sites);
    all.add("site-column", scenario.siteColumn);
    all.add("partition", scenario.partition);
    all.add("policy", scenario.policy);
    all.add("dropout", scenario.dropout);
    all.add("masks", scenario.masks);
    all.add("compare", scenario.compare ? true : null);
    all.add("seed", scenario.seed);
    all.add("rounds", scenario.rounds);
    all.add("cohort", scenario.cohort);
    all.add("quorum", scenario.quorum);
    all.add("threads", scenario.threads);
    all.add("initial-weights", scenario.initialWeights);
    all.add("network", scenario.network);
    all.add("kind", scenario.network == null ? null : scenario.kind);
    all.add("config", scenario.reading.config());
    all.add("resize", scenario.reading.resize());
    new TreeMap<>(scenario.reading.layout()).forEach(all::addLayout);
    if (scenario.text != null) {
      scenario.text.forEach(column -> all.add("text", column));
    }
    if (scenario.trainer != null) { // takes all that follows
      all.words.add("--trainer");
      all.words.addAll(scenario.trainer);
    }
    return List.copyOf(all.words);
  }

  private void addLayout(String key, Object value) {
    if (key.equals("decimal-comma")) {
      words.add(value.equals(true) ? "--decimal-comma" : "--decimal-point");
    } else if (value instanceof List<?> values) {
      add(key, values.stream().map(String::valueOf).collect(Collectors.joining(",")));
    } else {
      add(key, value);
    }
  }

  private void add(String option, @Nullable Object value) {
    if (value != null) {
      words.add("--" + option + "=" + value);
    }
  }
}
