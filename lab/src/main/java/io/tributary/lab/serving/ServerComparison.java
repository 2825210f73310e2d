package io.tributary.lab.serving;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.cli.Distribution;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.predict.AskedModel;
import io.tributary.common.config.ThreadsVariable;
import io.tributary.common.model.ModelDirectory;
import io.tributary.lab.finetune.PlayData;
import io.tributary.lab.serving.Clients.Timing;
import io.tributary.simulation.Launcher;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Asks {@code serve}, and llama.cpp's server on our export, by turns. Each turn has new prompts, so
 * no cache remembers them.
 */
public final class ServerComparison implements AutoCloseable {
  public static final int CLIENTS = 8;
  private static final int LONG_PROMPT_CHARACTERS = 2_800;

  /**
   * A server's figures for one kind of work.
   *
   * @param millis for a token, or for a dialogue: over all turns
   * @param right dialogues whose last call is the file's
   */
  public record Figures(double millis, int right) {}

  private interface Work {
    Timing on(Server server) throws IOException, InterruptedException;
  }

  private final List<Server> servers = new ArrayList<>();
  private final Iterator<String> speeches;
  private final Path directory;

  /** Its files go into a directory that the caller deletes. */
  public ServerComparison(Path directory) throws IOException {
    this.directory = directory;
    this.speeches = Files.readAllLines(PlayData.plainText(directory)).iterator();
  }

  /** Starts ours as it is and in int8, and the peer in f16 and Q8_0, and warms them up. */
  public void start(Path model, LlamaCpp peer) throws IOException, InterruptedException {
    LiveLine.show("exporting the model");
    AskedModel asked = AskedModel.at(model);
    Path gguf = directory.resolve("f16.gguf");
    ModelExport.plan(
            asked.description(),
            ModelExport.Format.GGUF,
            WeightType.F16,
            asked.path().resolve(ModelDirectory.TOKENIZER_FILE))
        .write(asked.weights().get(), gguf);
    int threads = ThreadsVariable.orAllCores();
    String program = Launcher.of(Distribution.path()).command().getFirst();
    start("ours", List.of(program, "serve", "--model", model.toString()));
    start("int8", List.of(program, "serve", "--model", model.toString(), "--int8"));
    start("f16", peer.serving(gguf, threads, CLIENTS));
    start("q8", peer.serving(peer.quantize(gguf), threads, CLIENTS));
    byTurns("warming up", List.of(reading(), writing(CLIENTS, 16), writing(1, 64), writing(1, 64)));
  }

  private void start(String name, List<String> command) throws IOException, InterruptedException {
    LiveLine.show("starting the server " + name);
    servers.add(new Server(name, command, directory));
    servers.getLast().awaitHealth();
  }

  /** So many clients write so many tokens each. */
  public Map<String, Figures> write(int clients, int tokens, int turns)
      throws IOException, InterruptedException {
    return byTurns(
        clients + " writing",
        Stream.generate(() -> writing(clients, tokens)).limit(turns).toList());
  }

  private Work writing(int clients, int tokens) {
    List<String> prompts =
        Stream.generate(() -> speeches.next().replaceFirst("(.{24}\\S*).*", "$1"))
            .limit(clients)
            .toList();
    return server -> Clients.write(server, prompts, tokens);
  }

  /** A prompt of about 750 tokens is read. */
  public Map<String, Figures> read(int turns) throws IOException, InterruptedException {
    return byTurns("a long prompt", Stream.generate(this::reading).limit(turns).toList());
  }

  private Work reading() {
    StringBuilder text = new StringBuilder();
    while (text.length() < LONG_PROMPT_CHARACTERS) {
      text.append(speeches.next()).append('\n');
    }
    return server -> Clients.read(server, text.substring(0, LONG_PROMPT_CHARACTERS));
  }

  /** So many clients share the dialogues of each turn. */
  public Map<String, Figures> talk(List<JsonNode> dialogues, int clients, int turns)
      throws IOException, InterruptedException {
    int each = dialogues.size() / turns;
    return byTurns(
        clients + " talking",
        IntStream.range(0, turns)
            .mapToObj(turn -> dialogues.subList(turn * each, (turn + 1) * each))
            .<Work>map(some -> server -> Clients.talk(server, some, clients))
            .toList());
  }

  private Map<String, Figures> byTurns(String what, List<Work> turns)
      throws IOException, InterruptedException {
    Map<String, List<Timing>> timings = new LinkedHashMap<>();
    for (int turn = 0; turn < turns.size(); turn++) {
      for (Server server : servers) {
        LiveLine.show("%s, turn %d of %d: %s".formatted(what, turn + 1, turns.size(), server.name));
        timings
            .computeIfAbsent(server.name, _ -> new ArrayList<>())
            .add(turns.get(turn).on(server));
      }
    }
    Map<String, Figures> figures = new LinkedHashMap<>();
    timings.forEach((name, all) ->
        figures.put(
            name,
            new Figures(
                1e3
                    * all.stream().mapToDouble(Timing::seconds).sum()
                    / all.stream().mapToInt(Timing::units).sum(),
                all.stream().mapToInt(Timing::right).sum())));
    return figures;
  }

  /** The most resident memory of each server so far. */
  public Map<String, Long> peakBytes() {
    Map<String, Long> peaks = new LinkedHashMap<>();
    servers.forEach(server -> peaks.put(server.name, server.peakBytes()));
    return peaks;
  }

  @Override
  public void close() {
    servers.forEach(Server::close);
  }
}
