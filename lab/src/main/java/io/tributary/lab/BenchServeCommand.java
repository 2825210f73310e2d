package io.tributary.lab;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.cli.model.ModelPath;
import io.tributary.common.store.Json;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.usage.Require;
import io.tributary.lab.finetune.Material;
import io.tributary.lab.serving.LlamaCpp;
import io.tributary.lab.serving.ServerComparison;
import io.tributary.lab.serving.ServerComparison.Figures;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench serve}: the model server beside llama.cpp's. */
@Command(
    name = "serve",
    description = {
      "Ask `serve` and llama.cpp's server by turns, on all cores or TRIBUTARY_THREADS.",
      "Ours runs as it is and with --int8, and the peer on our export in f16 and Q8_0. One client and eight write tokens, a long prompt is read, and whole dialogues are held."
    },
    footer = {
      "",
      "Examples:",
      "  tributary bench serve --llama-cpp llama.cpp/build/bin",
      "  tributary bench serve --llama-cpp llama.cpp/build/bin --model run --dialogues test.jsonl"
    })
@NullMarked
final class BenchServeCommand extends Benchmark {
  /** The dialogues of one client, which has a turn for each. Eight clients have one each. */
  private static final int ALONE = 4;

  @Option(
      names = "--llama-cpp",
      paramLabel = "DIR",
      required = true,
      defaultValue = "${env:TRIBUTARY_PEER_LLAMA_CPP}",
      description =
          "With llama-server and llama-quantize, built for this processor. Default: TRIBUTARY_PEER_LLAMA_CPP.")
  private Path llamaCpp = Path.of("");

  @Option(
      names = "--model",
      converter = ModelPath.class,
      paramLabel = "DIR",
      description = "A trained chat model, or one of Hugging Face. Default: ${DEFAULT-VALUE}.")
  private Path model = Path.of(Material.CHAT_MODEL);

  @Option(
      names = "--dialogues",
      paramLabel = "FILE",
      description =
          "JSON Lines with messages and tools, as OpenAI writes them, of which twelve are drawn. Default: none are timed.")
  private @Nullable Path dialogues;

  @Option(
      names = "--turns",
      description = "Timed turns of each side, but for dialogues. Default: ${DEFAULT-VALUE}.")
  private int turns = 3;

  private record Result(Map<String, Map<String, Figures>> work, Map<String, Long> peakBytes) {}

  @Override
  public Integer call() throws IOException, InterruptedException {
    Require.range("--turns", turns, 1, 10);
    List<JsonNode> talks = dialogues == null ? List.of() : shuffled(dialogues);
    LlamaCpp peer = new LlamaCpp(llamaCpp);
    peer.requireNative();
    try (ScratchDirectory scratch = ScratchDirectory.create("bench");
        ServerComparison servers = new ServerComparison(scratch.path())) {
      scratch.endFirst(servers::close);
      servers.start(model, peer);
      int many = ServerComparison.CLIENTS;
      Map<String, Map<String, Figures>> work = new LinkedHashMap<>();
      work.put("oneWrites", servers.write(1, 64, turns));
      work.put("eightWrite", servers.write(many, 32, turns));
      work.put("longPrompt", servers.read(turns));
      if (!talks.isEmpty()) {
        work.put("oneTalks", servers.talk(talks.subList(0, ALONE), 1, ALONE));
        work.put("eightTalk", servers.talk(talks.subList(ALONE, talks.size()), many, 1));
      }
      Result result = new Result(work, servers.peakBytes());
      return print(result, out -> table(result, out));
    }
  }

  /** A file may be sorted by its tools, whose definitions the caches would then hold. */
  private static List<JsonNode> shuffled(Path file) throws IOException {
    Require.that(Files.isRegularFile(file), "--dialogues is " + file + ", which is no file");
    List<JsonNode> all =
        Json.MAPPER.readerFor(JsonNode.class).<JsonNode>readValues(file.toFile()).readAll();
    all.removeIf(row -> !row.path("messages").isArray());
    int needed = ALONE + ServerComparison.CLIENTS;
    Require.that(
        all.size() >= needed,
        "%s has %d rows with messages but needs %d".formatted(file, all.size(), needed));
    Collections.shuffle(all, new Random(0));
    return all.subList(0, needed);
  }

  private static void table(Result result, PrintWriter out) {
    Map<String, String> titles =
        Map.of(
            "oneWrites", "one client, ms a token",
            "eightWrite", "eight clients, ms a token",
            "longPrompt", "a long prompt, ms a token",
            "oneTalks", "one client, ms a dialogue",
            "eightTalk", "eight clients, ms a dialogue");
    out.printf(
        "%-30s %8s %8s %8s %8s %9s %9s %10s%n",
        "", "ours", "int8", "f16", "Q8_0", "ours/f16", "ours/Q8_0", "int8/Q8_0");
    result.work.forEach((work, sides) ->
        row(
            out,
            titles.getOrDefault(work, work),
            sides.values().stream().mapToDouble(Figures::millis).toArray()));
    row(
        out,
        "peak memory, MB",
        result.peakBytes.values().stream().mapToDouble(bytes -> bytes / 1e6).toArray());
  }

  private static void row(PrintWriter out, String title, double[] sides) {
    out.printf(
        Locale.ROOT,
        "%-30s %8.1f %8.1f %8.1f %8.1f %9.2f %9.2f %10.2f%n",
        title,
        sides[0],
        sides[1],
        sides[2],
        sides[3],
        sides[0] / sides[2],
        sides[0] / sides[3],
        sides[1] / sides[3]);
  }
}
