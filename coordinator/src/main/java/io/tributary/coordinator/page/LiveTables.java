package io.tributary.coordinator.page;

import static io.tributary.common.page.Sheet.row;
import static io.tributary.coordinator.page.JobFigures.look;

import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Look;
import io.tributary.common.page.Sheet.Section;
import io.tributary.common.time.Durations;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.scheduling.Sites;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** The table of sites on the coordinator's live page. */
final class LiveTables {

  /** A site that lives says so at least every ten seconds. */
  private static final int QUIET_SECONDS = 12;

  private LiveTables() {}

  /** Sites that are away come first. */
  static Section sites(
      List<JobStatus.Site> tasks,
      SortedMap<String, Sites.LastWord> words,
      Map<String, String> troubles,
      Look absent,
      String idle) {
    SortedMap<String, JobStatus.Site> all = new TreeMap<>();
    tasks.forEach(site -> all.put(site.site(), site));
    for (Set<String> names : List.of(words.keySet(), troubles.keySet())) {
      names.forEach(name ->
          all.computeIfAbsent(
              name, any -> new JobStatus.Site(name, false, "idle", null, null, null, 0)));
    }
    List<List<Object>> away = new ArrayList<>();
    List<List<Object>> there = new ArrayList<>();
    all.forEach((name, site) -> {
      Sites.LastWord word = words.get(name);
      boolean connected = word != null && word.connected();
      String doing =
          switch (site.state()) {
            case "durable", "folded" -> "update received";
            case "accepted" -> "downloading the model";
            case "idle" -> idle;
            default -> site.state();
          };
      (connected ? there : away)
          .add(
              row(
                  name,
                  connected ? Cell.of(doing, look(doing)) : Cell.of("away", absent),
                  word == null
                      ? null
                      : connected && word.seconds() < QUIET_SECONDS
                          ? Cell.of("just now", Look.GOOD)
                          : Cell.of(
                              Durations.roughly(word.seconds()) + " ago",
                              connected ? Look.WARN : absent),
                  site.total() == null ? null : Cell.progress(site.done(), site.total()),
                  site.reason() == null ? troubles.get(name) : site.reason()));
    });
    away.addAll(there);
    return new Sheet.Table(
        "Sites", List.of("site", "state", "last seen", "progress", "last error"), away);
  }
}
