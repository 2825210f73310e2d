package io.tributary.lab;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.cli.Usage;
import io.tributary.cli.progress.LiveLine;
import io.tributary.common.store.Json;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.lab.bench.PyTorchPeer;
import io.tributary.lab.finetune.Material;
import io.tributary.lab.finetune.PlayData;
import io.tributary.lab.finetune.StepComparison;
import io.tributary.lab.finetune.Workload;
import io.tributary.training.backend.cpu.Processor;
import io.tributary.training.engine.Precision;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench finetune}: steps of real models beside transformers, PEFT and Opacus. */
@Command(
    name = "finetune",
    description =
        "Fine-tune real models by turns with PyTorch, transformers, PEFT and Opacus, on the same examples.",
    footer = {
      "",
      "Example:",
      "  tributary bench finetune --python peers/bin/python --workloads texts --threads 2"
    })
final class BenchFinetuneCommand extends Benchmark {

  @Option(
      names = "--python",
      description =
          "One with lab/peers/requirements.txt. Default: "
              + PyTorchPeer.VARIABLE
              + ", or the system's.")
  private String python;

  @Option(
      names = "--workloads",
      split = ",",
      paramLabel = "NAME",
      description = "Some of ${COMPLETION-CANDIDATES}. Default: all.")
  private List<Workload> workloads = List.of(Workload.values());

  @Option(names = "--threads", split = ",", paramLabel = "N", description = "Default: 1,2.")
  private List<Integer> threads = List.of(1, 2);

  @Option(names = "--turns", description = "Timed turns of each side. Default: ${DEFAULT-VALUE}.")
  private int turns = 4;

  @Option(names = "--float32-only", description = "Leave out the rows of bfloat16.")
  private boolean float32Only;

  @Option(names = "--chat-model", description = "Default: ${DEFAULT-VALUE}.")
  private String chatModel = Material.CHAT_MODEL;

  @Option(names = "--text-model", description = "Default: ${DEFAULT-VALUE}.")
  private String textModel = Material.TEXT_MODEL;

  @Option(
      names = "--chat",
      paramLabel = "FILE",
      description = "JSON Lines with messages. Default: Shakespeare's speeches.")
  private Path chat;

  @Option(
      names = "--plain",
      paramLabel = "FILE",
      description = "Plain text for the chat model. Default: Shakespeare's speeches.")
  private Path plain;

  @Option(
      names = "--texts",
      paramLabel = "FILE",
      description = "CSV with the columns text and label. Default: Shakespeare's speeches.")
  private Path texts;

  private final Set<String> peers = new LinkedHashSet<>();

  @Override
  public Integer call() throws IOException, InterruptedException {
    Usage.requireRange("--turns", turns, 1, 1000);
    threads.forEach(count -> Usage.requireRange("--threads", count, 1, 1024));
    List<String> packages = new ArrayList<>(List.of("torch", "transformers", "peft"));
    if (workloads.contains(Workload.DP_SGD)) {
      packages.add("opacus");
    }
    python = PyTorchPeer.pythonWith(python, packages);
    ObjectNode results = Json.MAPPER.createObjectNode();
    try (ScratchDirectory scratch = ScratchDirectory.create("bench")) {
      Path directory = scratch.path();
      Material talks =
          new Material(
              chatModel,
              (chat == null ? PlayData.conversations(directory) : chat).toString(),
              false);
      Material text =
          new Material(
              chatModel, (plain == null ? PlayData.plainText(directory) : plain).toString(), false);
      Material labelled =
          new Material(
              textModel,
              (texts == null ? PlayData.texts(directory, 1).get(0) : texts).toString(),
              true);
      row(
          "workload",
          "threads",
          "precision",
          "tokens/s",
          "time",
          "peak MB",
          "loss reached",
          "of limit");
      for (Workload workload : workloads) {
        LiveLine.show(workload + ": reads model and data");
        Material material =
            workload.classifies() ? labelled : workload == Workload.PLAIN ? text : talks;
        StepComparison steps = new StepComparison(workload, material, turns, directory);
        ObjectNode own = results.putObject(workload.toString());
        compare(workload, steps, Precision.FLOAT32, own);
        if (!float32Only && workload != Workload.DP_SGD && workload != Workload.GENERATE) {
          compare(workload, steps, Precision.BFLOAT16, own);
        }
      }
    }
    return print(
        results,
        out -> {
          out.println("A pair is ours / the peer's, and time is ours divided by the peer's.");
          out.println(
              "The limit is the rate of the best large matrix product. Our share counts the products that we skip too.");
          out.println("Peer: " + String.join(", ", peers) + ".");
          if (!float32Only && !hasBfloat16()) {
            out.println(
                "This processor has no bfloat16 instructions: that loss comes from the same rounding in software.");
          }
        });
  }

  private static boolean hasBfloat16() {
    return Processor.hasBfloat16();
  }

  private void compare(
      Workload workload, StepComparison steps, Precision precision, ObjectNode results)
      throws IOException {
    ObjectNode own = results.putObject(precision.toString());
    if (precision == Precision.BFLOAT16 && !hasBfloat16()) {
      int count = Collections.max(threads);
      StepComparison.Side ours = steps.alone(count, precision);
      own.putObject(String.valueOf(count)).putObject("ours").put("loss", ours.loss());
      row(
          workload,
          count,
          precision,
          "not measured",
          "-",
          "-",
          String.format(Locale.ROOT, "%.3f / -", ours.loss()),
          "-");
      return;
    }
    for (int count : threads) {
      StepComparison.Result both = steps.beside(python, count, precision);
      StepComparison.Side ours = both.ours();
      StepComparison.Side peer = both.peer();
      own.set(String.valueOf(count), Json.MAPPER.valueToTree(both));
      peers.addAll(List.of(peer.name().split(", ", -1)));
      row(
          workload,
          count,
          precision,
          String.format(Locale.ROOT, "%.1f / %.1f", ours.tokensPerSecond(), peer.tokensPerSecond()),
          String.format(Locale.ROOT, "%.2f", both.timeRatio()),
          String.format(Locale.ROOT, "%.0f / %.0f", ours.peakBytes() / 1e6, peer.peakBytes() / 1e6),
          ours.loss() == null
              ? "-"
              : String.format(Locale.ROOT, "%.3f / %.3f", ours.loss(), peer.loss()),
          String.format(Locale.ROOT, "%.0f %%", 100 * both.shareOfLimit()));
    }
  }

  private void row(Object... cells) {
    if (!json()) {
      out().printf(Locale.ROOT, "%-9s %-7s %-9s %17s %5s %15s %15s %8s%n", cells).flush();
    }
  }
}
