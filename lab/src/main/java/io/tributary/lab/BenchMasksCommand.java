package io.tributary.lab;

import io.tributary.cli.progress.LiveLine;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.usage.Require;
import io.tributary.lab.bench.MasksBenchmark;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tributary bench masks}. */
@Command(
    name = "masks",
    description =
        "Time and bytes of a round of secure aggregation, beside a plain one and beside pairwise masks.",
    footer = {"", "Example:", "  tributary bench masks --clients 100 --params 1000000"})
final class BenchMasksCommand extends Benchmark {
  @Option(names = "--clients", description = "A tenth of them drop out. Default: ${DEFAULT-VALUE}.")
  private int clients = 100;

  @Option(names = "--params", description = "Of the model. Default: ${DEFAULT-VALUE}.")
  private int parameters = 1_000_000;

  @Option(names = "--rounds", description = "Measured for each line. Default: ${DEFAULT-VALUE}.")
  private int rounds = 5;

  @Override
  public Integer call() throws Exception {
    Require.range("--clients", clients, 4, 128);
    Require.range("--params", parameters, 2_500, 5_000_000);
    Require.range("--rounds", rounds, 1, 30);
    List<MasksBenchmark.Line> lines;
    try (ScratchDirectory directory = ScratchDirectory.create("bench")) {
      lines = new MasksBenchmark(clients, parameters, rounds).run(directory.path());
    }
    LiveLine.finish();
    MasksBenchmark.Line plain = lines.get(0);
    return print(
        Map.of("lines", lines),
        out -> {
          out.println(
              "masks     dropped  round s  x plain  MB a site  x plain  site ms  opening s");
          for (MasksBenchmark.Line line : lines) {
            out.printf(
                Locale.ROOT,
                "%-9s %7d %17s %10.2f %8.2f %8.1f %10.3f%n",
                line.masks(),
                line.dropped(),
                line.roundSeconds() == null
                    ? "-"
                    : String.format(
                        Locale.ROOT,
                        "%8.2f %8.2f",
                        line.roundSeconds(),
                        line.roundSeconds() / plain.roundSeconds()),
                line.siteBytes() / 1e6,
                line.siteBytes() / plain.siteBytes(),
                line.siteSeconds() * 1e3,
                line.openingSeconds());
          }
          out.println(
              "Medians. Real clients over TLS, all in this process; training takes no time."
                  + " Opening: from the round's close to its aggregation's end.");
          out.println(
              "pairwise: only the arithmetic of SecAgg+, without its four exchanges, its shares and"
                  + " any disk.");
        });
  }
}
