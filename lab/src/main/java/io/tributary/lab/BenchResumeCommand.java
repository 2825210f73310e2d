package io.tributary.lab;

import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.usage.Require;
import io.tributary.lab.bench.ResumeBenchmark;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench resume}. */
@Command(
    name = "resume",
    description = "Cut one large upload at random places and count the bytes that go over twice.",
    footer = {"", "Example:", "  tributary bench resume --parameters 22500000 --cuts 10"})
final class BenchResumeCommand extends Benchmark {
  @Option(names = "--parameters", description = "Of the model. Default: ${DEFAULT-VALUE}.")
  private long parameters = 22_500_000;

  @Option(names = "--cuts", description = "Of the link. Default: ${DEFAULT-VALUE}.")
  private int cuts = 10;

  @Option(names = "--seed", description = "Of the places. Default: ${DEFAULT-VALUE}.")
  private long seed = 1;

  @Override
  public Integer call() throws Exception {
    Require.range("--parameters", parameters, 1, 100_000_000);
    Require.range("--cuts", cuts, 0, 1000);
    ResumeBenchmark.Result result;
    try (ScratchDirectory directory = ScratchDirectory.create("bench")) {
      result = ResumeBenchmark.run(directory.path(), parameters, cuts, seed);
    }
    return print(
        result,
        out ->
            out.printf(
                Locale.ROOT,
                "upload of %.1f MB, link cut %d times: received %.1f MB, %.2f %% of it again;"
                    + " %.1f MB passed the link (%.2f %% again, torn chunks included); %.1f s%n",
                result.updateBytes() / 1e6,
                result.cuts(),
                result.receivedBytes() / 1e6,
                result.receivedAgainShare() * 100,
                result.passedBytes() / 1e6,
                result.passedAgainShare() * 100,
                result.seconds()));
  }
}
