package io.tributary.cli.demo;

import io.tributary.cli.progress.Screen;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Scores;
import io.tributary.coordinator.internal.views.ShownLoss;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.job.ShownRound;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.IntPredicate;

/** The demo's table: a line a finished round. */
final class RoundTable {
  private static final double LN_2 = StrictMath.log(2);
  private static final double MEGA = 1e6;

  private final PrintWriter out;
  private final String unit;
  private final JobSpec job;
  private final IntPredicate tooWide;
  private int lastRound = -1;
  private int lastAttempt;

  /**
   * A table.
   *
   * @param unit what a loss is per
   */
  RoundTable(PrintWriter out, String unit, JobSpec job) {
    this(out, unit, job, Screen::isNarrowerThan);
  }

  RoundTable(PrintWriter out, String unit, JobSpec job, IntPredicate tooWide) {
    this.tooWide = tooWide;
    this.job = job;
    this.unit = unit;
    this.out = out;
  }

  void header() {
    line("The loss is per %s, on the sites' validation data. Lower is better.", unit);
    line(
        "%5s  %7s  %7s%s  %7s  %7s  %7s%s  %s",
        "round",
        "updates",
        "loss",
        bits("in bits"),
        "MB up",
        "MB down",
        "seconds",
        ShownLoss.isNoisy(job) ? "" : Scores.heads(job.objective()),
        "dropped");
  }

  /** Prints the records that have come since the last call, by round and attempt. */
  void show(List<RoundRecord> history) {
    for (RoundRecord record : history) {
      boolean later = record.round() == lastRound && record.attempt() > lastAttempt;
      if (record.round() > lastRound || later) {
        record(record);
        lastRound = record.round();
        lastAttempt = record.attempt();
      }
    }
  }

  /** Prints a sentence between the lines of the table. */
  void note(String text) {
    line("       %s", text);
  }

  private void record(RoundRecord record) {
    long folded = record.sites().stream().filter(site -> site.state().equals("folded")).count();
    Double nats = ShownLoss.of(job, record);
    String numbers =
        String.format(
            Locale.ROOT,
            "%5s  %7s  %7s%s  %7.1f  %7.1f  %7.1f%s  ",
            ShownRound.of(job, record.round(), record.outcome()),
            record.sites().isEmpty() ? "-" : folded + "/" + record.sites().size(),
            nats == null ? "-" : String.format(Locale.ROOT, "%.3f", nats),
            bits(nats == null ? "-" : String.format(Locale.ROOT, "%.3f", nats / LN_2)),
            record.bytesUp() / MEGA,
            record.bytesDown() / MEGA,
            record.seconds(),
            Scores.cells(nats == null ? null : record.heldOut().scores()));
    String dropped = dropped(record);
    if (!dropped.isEmpty() && tooWide.test(numbers.length() + dropped.length())) {
      line("%s", numbers);
      note(dropped);
    } else {
      line("%s%s", numbers, dropped);
    }
  }

  /** Models of bytes are usually compared in bits. */
  private String bits(String cell) {
    return unit.equals("byte") ? "%9s".formatted(cell) : "";
  }

  private static String dropped(RoundRecord record) {
    List<String> reasons = new ArrayList<>();
    if (record.outcome().equals("aborted")) {
      reasons.add("attempt " + record.attempt() + " aborted: " + record.reason());
    }
    for (RoundRecord.Site site : record.sites()) {
      if (site.reason() != null) {
        reasons.add(site.site() + ": " + site.reason());
      }
    }
    return String.join("; ", reasons);
  }

  private void line(String format, Object... values) {
    out.println(String.format(Locale.ROOT, format, values).stripTrailing());
  }
}
