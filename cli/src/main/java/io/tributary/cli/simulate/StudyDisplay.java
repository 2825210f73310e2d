package io.tributary.cli.simulate;

import io.tributary.cli.progress.Activity;
import io.tributary.cli.progress.TimeLeft;
import io.tributary.common.page.Sheet;
import io.tributary.common.time.Durations;
import io.tributary.simulation.study.Study;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;

/** Shows how far a study is, and its table. */
public final class StudyDisplay implements Supplier<Activity> {

  /** Progress is counted in so many parts of a round. */
  private static final int PARTS = 10_000;

  private final Study study;
  private final TimeLeft timeLeft = new TimeLeft(System::nanoTime);

  StudyDisplay(Study study) {
    this.study = study;
  }

  @Override
  public Activity get() {
    Study.Progress now = study.progress();
    if (now.ended() == now.runs()) {
      return Activity.working("reading the results");
    }
    if (now.done() == 0 && now.tasks() > 0 && now.tasks() <= now.sites()) {
      return Activity.working(
          "evaluating the initial model: %d of %d sites done%s"
              .formatted(
                  now.tasks(), now.sites(), timeLeft.after("sites", now.tasks(), now.sites())));
    }
    String time =
        timeLeft.after(
            this, (long) (now.done() * PARTS), (long) ((now.done() + now.left()) * PARTS));
    return Activity.working(
        String.format(
            Locale.ROOT,
            "%d of %d runs done%s%s; %s%.0f rounds to go",
            now.ended(),
            now.runs(),
            now.elsewhere() == 0 ? "" : ", " + now.elsewhere() + " running in other processes",
            time,
            now.early() ? "at most " : "",
            Math.ceil(now.left())));
  }

  /** Prints a table and its conclusion for people. */
  public static void print(PrintWriter out, Sheet.Table table, Map<String, Object> facts) {
    List<List<String>> lines = new ArrayList<>(List.of(table.heads()));
    table
        .rows()
        .forEach(row -> lines.add(row.stream().map(cell -> Sheet.Cell.of(cell).text()).toList()));
    StringBuilder format = new StringBuilder();
    for (int i = 0; i < table.heads().size(); i++) {
      int column = i;
      int width = lines.stream().mapToInt(line -> line.get(column).length()).max().orElseThrow();
      format.append(i == 0 ? "%-" : "  %").append(width).append('s');
    }
    out.println(table.title());
    lines.forEach(
        line -> out.println(String.format(format.toString(), line.toArray()).stripTrailing()));
    out.printf(
        Locale.ROOT,
        "%n%s runs in %s; %s of them were kept from an earlier call.%nDigest %s%nThe plot and every run: %s%n",
        facts.get("runs"),
        Durations.ofSeconds(60 * (Double) facts.get("minutes")),
        facts.get("found"),
        facts.get("digest"),
        facts.get("report"));
  }
}
