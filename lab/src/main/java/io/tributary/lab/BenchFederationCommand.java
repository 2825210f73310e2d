package io.tributary.lab;

import io.tributary.cli.progress.LiveLine;
import io.tributary.common.config.Kinds;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.usage.Require;
import io.tributary.lab.bench.PyTorchPeer;
import io.tributary.lab.finetune.JobComparison;
import io.tributary.lab.finetune.Material;
import io.tributary.lab.finetune.PlayData;
import io.tributary.training.engine.Precision;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench federation}: a whole fine-tuning job beside Flower's. */
@Command(
    name = "federation",
    description =
        "The default job for a text classifier or a language model, then LoRA in Flower with PEFT: time, bytes, memory and test accuracy.",
    footer = {
      "",
      "Example:",
      "  tributary bench federation --python peers/bin/python --sites north.csv,south.csv --test test.csv"
    })
final class BenchFederationCommand extends Benchmark {
  @Option(
      names = "--python",
      description =
          "One with lab/peers/requirements.txt. Default: "
              + PyTorchPeer.VARIABLE
              + ", or the system's.")
  private String python;

  @Option(
      names = "--model",
      description =
          "Default: " + Material.TEXT_MODEL + ", or for prompts " + Material.CHAT_MODEL + ".")
  private String model;

  @Option(
      names = "--sites",
      split = ",",
      paramLabel = "FILE",
      description =
          "CSV files with the header text,label and a record to a line, or .jsonl files with prompt and completion, or with messages. Default: two with Shakespeare's speeches, labelled by their play.")
  private List<Path> sites;

  @Option(
      names = "--test",
      paramLabel = "FILE",
      description =
          "Another such file, on which both models are scored. Default: further speeches, or none with --sites.")
  private Path test;

  @Option(names = "--rounds", description = "Default: the job's own.")
  private Integer rounds;

  @Option(
      names = "--precision",
      description =
          "The one that we measure, for a classifier beside float32. Default: ${DEFAULT-VALUE}.")
  private String precision = "auto";

  @Option(
      names = "--out",
      paramLabel = "DIR",
      description =
          "A new directory that keeps our coordinator's and sites' files, with the model.")
  private Path out;

  private record Result(
      JobComparison.Side ours, JobComparison.@Nullable Side float32, JobComparison.Side peer) {}

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (rounds != null) {
      Require.range("--rounds", rounds, 1, 100);
    }
    Require.that(test == null || sites != null, "--test needs --sites: name the files to train on");
    Require.that(
        out == null || !Files.exists(out), "--out " + out + " exists: name a new directory");
    boolean prompts = sites != null && Material.holdsPrompts(sites.get(0));
    if (model == null) {
      model = prompts ? Material.CHAT_MODEL : Material.TEXT_MODEL;
    }
    Precision wanted = Require.checked(() -> Precision.of("--precision", precision));
    String found = PyTorchPeer.pythonWith(python, List.of("torch", "transformers", "peft", "flwr"));
    try (ScratchDirectory scratch = ScratchDirectory.create("bench")) {
      scratch.endFirst(
          () -> ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly));
      if (sites == null) {
        List<Path> thirds = PlayData.texts(scratch.path(), 3);
        sites = thirds.subList(0, 2);
        test = thirds.get(2);
      }
      JobComparison job = new JobComparison(model, sites, test, rounds, scratch.path());
      int jobs = prompts ? 2 : 3;
      LiveLine.show("job 1 of " + jobs + ": Tributary");
      JobComparison.Side ours = job.ours(wanted, out);
      LiveLine.show("job 2 of " + jobs + ": Flower");
      JobComparison.Side peer = job.flower(found);
      JobComparison.Side exact = prompts ? null : inFloat32(job);
      return print(
          new Result(ours, exact, peer),
          lines -> {
            for (JobComparison.Side side :
                Stream.of(ours, exact, peer).filter(Objects::nonNull).toList()) {
              lines.printf(
                  Locale.ROOT,
                  "%-14s %6.1f s, %.1f MB up, %.1f MB down, %.0f MB in all processes, validation loss %.3f%s%n",
                  side.name(),
                  side.seconds(),
                  side.upBytes() / 1e6,
                  side.downBytes() / 1e6,
                  side.peakBytes() / 1e6,
                  side.loss(),
                  side.accuracy() == null
                      ? ""
                      : String.format(Locale.ROOT, ", test accuracy %.3f", side.accuracy()));
            }
            lines.printf(
                Locale.ROOT,
                "Ours / Flower's: time %.2f%s, memory %.2f. Only our bytes down include the base model.%n",
                ours.seconds() / peer.seconds(),
                exact == null
                    ? ""
                    : String.format(
                        Locale.ROOT,
                        " (%.2f in float32, as Flower computes)",
                        exact.seconds() / peer.seconds()),
                (double) ours.peakBytes() / (double) peer.peakBytes());
          });
    }
  }

  private static JobComparison.Side inFloat32(JobComparison job)
      throws IOException, InterruptedException {
    LiveLine.show("job 3 of 3: Tributary in float32");
    return Kinds.with(job.ours(Precision.FLOAT32, null), "name", "... in float32");
  }
}
