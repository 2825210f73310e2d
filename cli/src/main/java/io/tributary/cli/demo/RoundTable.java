package io.tributary.cli.demo;

import io.tributary.cli.progress.Screen;
import io.tributary.common.job.JobSpec;
import io.tributary.common.measures.Measure;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.results.Round;
import io.tributary.coordinator.results.RoundsTable;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.IntPredicate;

/** The demo's table: a line a finished round. */
final class RoundTable {
  private static final double LN_2 = StrictMath.log(2);

  private final PrintWriter out;
  private final String unit;
  private final JobSpec job;
  private final IntPredicate tooWide;
  private final RoundsTable table;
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
    table =
        new RoundsTable(job)
            .add(
                "updates",
                "  %7s",
                round ->
                    round.record().sites().isEmpty()
                        ? "-"
                        : round.updates() + "/" + round.record().sites().size())
            .loss("  %7s", 3);
    if (unit.equals("byte")) { // models of bytes are usually compared in bits
      table.add("in bits", "%9s", RoundTable::bits);
    }
    table.megabytes("  %7s").seconds("  %7s", 1).scores();
  }

  void header() {
    line("The loss is per %s, on the sites' validation data. Lower is better.", unit);
    line("%s  dropped", table.head());
  }

  /** Prints the records that have come since the last call, by round and attempt. */
  void show(List<RoundRecord> history) {
    for (RoundRecord record : history) {
      boolean later = record.round() == lastRound && record.attempt() > lastAttempt;
      if (record.round() > lastRound || later) {
        row(new Round(job, record));
        lastRound = record.round();
        lastAttempt = record.attempt();
      }
    }
  }

  /** Prints a sentence between the lines of the table. */
  void note(String text) {
    line("       %s", text);
  }

  private void row(Round round) {
    String numbers = table.row(round) + "  ";
    String dropped = dropped(round.record());
    if (!dropped.isEmpty() && tooWide.test(numbers.length() + dropped.length())) {
      line("%s", numbers);
      note(dropped);
    } else {
      line("%s%s", numbers, dropped);
    }
  }

  private static String bits(Round round) {
    return RoundsTable.number(
        round.all().get(Measure.LOSS).map(nats -> nats.value() / LN_2).orElse(null), 3);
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

  @SuppressWarnings("AnnotateFormatMethod")
  private void line(String format, Object... values) {
    out.println(String.format(Locale.ROOT, format, values).stripTrailing());
  }
}
