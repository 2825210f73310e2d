package io.tributary.lab;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.cli.progress.LiveLine;
import io.tributary.common.store.Json;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.usage.Require;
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
import java.util.stream.Stream;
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

  @Option(
      names = "--precision",
      split = ",",
      paramLabel = "NAME",
      description = "Those that we measure beside float32. Default: auto,int8,bfloat16.")
  private List<String> precisions = List.of("auto", "int8", "bfloat16");

  @Option(names = "--float32-only", description = "Short for --precision float32.")
  private boolean float32Only;

  @Option(names = "--eager-only", description = "Do not try torch.compile for the peer.")
  private boolean eagerOnly;

  @Option(names = "--image-model", description = "Default: ${DEFAULT-VALUE}.")
  private String imageModel = Material.IMAGE_MODEL;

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

  @Option(
      names = "--images",
      paramLabel = "DIRECTORY",
      description = "A folder of images for each class. Default: drawn stripes.")
  private Path images;

  private final Set<String> notes = new LinkedHashSet<>();
  private final Set<String> peers = new LinkedHashSet<>();

  @Override
  public Integer call() throws IOException, InterruptedException {
    Require.range("--turns", turns, 1, 1000);
    threads.forEach(count -> Require.range("--threads", count, 1, 1024));
    List<Precision> wanted =
        float32Only
            ? List.of(Precision.FLOAT32)
            : Stream.concat(precisions.stream(), Stream.of("float32"))
                .distinct()
                .map(word -> Require.checked(() -> Precision.of("--precision", word)))
                .toList();
    List<String> packages = new ArrayList<>(List.of("torch", "transformers", "peft"));
    if (workloads.contains(Workload.DP_SGD)) {
      packages.add("opacus");
    }
    python = PyTorchPeer.pythonWith(python, packages);
    ObjectNode results = Json.MAPPER.createObjectNode();
    try (ScratchDirectory scratch = ScratchDirectory.create("bench")) {
      Path directory = scratch.path();
      row(
          "workload",
          "threads",
          "precision",
          "tokens/s",
          "time",
          "peak MB",
          "loss reached",
          "of limit");
      for (Workload workload : new LinkedHashSet<>(workloads)) {
        LiveLine.show(workload + ": reads model and data");
        StepComparison steps =
            new StepComparison(workload, material(workload, directory), turns, directory);
        compare(workload, steps, wanted, results.putObject(workload.toString()));
      }
    }
    return print(
        results,
        out -> {
          out.println("A pair is ours / the peer's, and time is ours divided by the peer's.");
          out.println(
              "The limit is the rate of the best large matrix product. Our share counts the products that we skip too.");
          out.println("Peer: " + String.join(", ", peers) + ".");
          out.println(
              "The peer computes in float32, except in a row of bfloat16. Both sides start from the same weights.");
          notes.forEach(out::println);
        });
  }

  private Material material(Workload workload, Path directory) throws IOException {
    Path data =
        switch (workload) {
          case CHAT, GENERATE -> chat == null ? PlayData.conversations(directory) : chat;
          case PLAIN -> plain == null ? PlayData.plainText(directory) : plain;
          case TEXTS, FULL, DP_SGD -> texts == null ? PlayData.texts(directory, 1).get(0) : texts;
          case IMAGES -> images == null ? PlayData.images(directory) : images;
        };
    String classifier = workload == Workload.IMAGES ? imageModel : textModel;
    return new Material(
        workload.classifies() ? classifier : chatModel, data.toString(), workload.classifies());
  }

  private void compare(
      Workload workload, StepComparison steps, List<Precision> wanted, ObjectNode results)
      throws IOException {
    List<Precision> besideFloat32 =
        workload == Workload.GENERATE
            ? List.of(Precision.FLOAT32)
            : wanted.stream().filter(each -> each != Precision.BFLOAT16).toList();
    measure(workload, steps, besideFloat32, Precision.FLOAT32, results);
    if (!wanted.contains(Precision.BFLOAT16)
        || Set.of(Workload.DP_SGD, Workload.IMAGES, Workload.GENERATE).contains(workload)) {
      return;
    }
    if (Processor.hasBfloat16()) {
      measure(workload, steps, List.of(Precision.BFLOAT16), Precision.BFLOAT16, results);
      return;
    }
    int count = Collections.max(threads);
    Double loss = steps.alone(count, Precision.BFLOAT16).loss();
    results
        .putObject(Precision.BFLOAT16.toString())
        .putObject(String.valueOf(count))
        .putObject("ours")
        .put("loss", loss);
    row(
        workload,
        count,
        Precision.BFLOAT16,
        "not measured",
        "-",
        "-",
        String.format(Locale.ROOT, "%.3f / -", loss),
        "-");
    notes.add(
        "This processor has no bfloat16 instructions: that loss comes from the same rounding in software.");
  }

  private void measure(
      Workload workload,
      StepComparison steps,
      List<Precision> ours,
      Precision ofPeer,
      ObjectNode results)
      throws IOException {
    // In generation each block has its own place in the cache, so the blocks cannot share code.
    boolean compiles = !eagerOnly && workload != Workload.GENERATE;
    for (int count : threads) {
      steps
          .beside(python, count, ours, ofPeer, compiles)
          .forEach((precision, both) -> {
            results
                .withObjectProperty(precision.toString())
                .set(String.valueOf(count), Json.MAPPER.valueToTree(both));
            peers.addAll(List.of(both.peer().name().split(", ", -1)));
            notes.add(
                "torch.compile (%s, %s, threads %d): %s."
                    .formatted(workload, ofPeer, count, both.compilation()));
            show(workload, count, precision, both);
          });
    }
  }

  private void show(Workload workload, int count, Precision precision, StepComparison.Result both) {
    StepComparison.Side ours = both.ours();
    StepComparison.Side peer = both.peer();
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

  private void row(Object... cells) {
    if (!json()) {
      out().printf(Locale.ROOT, "%-9s %-7s %-9s %17s %5s %15s %15s %8s%n", cells).flush();
    }
  }
}
