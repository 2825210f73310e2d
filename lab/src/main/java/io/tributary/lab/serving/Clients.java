package io.tributary.lab.serving;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** What the clients of a server ask, and how long they wait for it. */
final class Clients {
  /**
   * One timed turn.
   *
   * @param units tokens or dialogues
   * @param right the dialogues whose last call is the file's
   */
  record Timing(double seconds, int units, int right) {}

  /** A server's answer to a request in JSON. */
  interface Api {
    JsonNode post(String path, Object body) throws IOException, InterruptedException;
  }

  private Clients() {}

  /**
   * Each client draws so many tokens, and asks again if a text ends early. Greedy text would repeat
   * itself, which makes drafts look better than they are.
   */
  static Timing write(Api server, List<String> prompts, int tokens) throws InterruptedException {
    long began = System.nanoTime();
    int written =
        together(
            prompts.size(),
            prompts,
            prompt -> {
              int done = 0;
              for (int seed = 0; done < tokens; seed++) {
                JsonNode usage = complete(server, prompt, tokens - done, seed);
                done += Math.max(1, usage.required("completion_tokens").asInt());
              }
              return done;
            });
    return new Timing(secondsSince(began), written, 0);
  }

  static Timing read(Api server, String prompt) throws IOException, InterruptedException {
    long began = System.nanoTime();
    int tokens = complete(server, prompt, 1, 0).required("prompt_tokens").asInt();
    return new Timing(secondsSince(began), tokens, 0);
  }

  private static JsonNode complete(Api server, String prompt, int tokens, int seed)
      throws IOException, InterruptedException {
    Map<String, Object> request =
        Map.of(
            "prompt",
            prompt,
            "max_tokens",
            tokens,
            "seed",
            seed,
            "temperature",
            0.8,
            "top_k",
            40,
            "top_p",
            0.95,
            "min_p",
            0);
    return server.post("/v1/completions", request).required("usage");
  }

  /** Asks greedily for each answer of each dialogue, behind the file's earlier messages. */
  static Timing talk(Api server, List<JsonNode> dialogues, int clients)
      throws InterruptedException {
    long began = System.nanoTime();
    int right = together(clients, dialogues, dialogue -> talk(server, dialogue) ? 1 : 0);
    return new Timing(secondsSince(began), dialogues.size(), right);
  }

  private static boolean talk(Api server, JsonNode dialogue)
      throws IOException, InterruptedException {
    ObjectNode request =
        Json.MAPPER.createObjectNode().put("temperature", 0).put("max_tokens", 100);
    request.set("tools", dialogue.path("tools").isArray() ? dialogue.get("tools") : null);
    var earlier = request.putArray("messages");
    boolean right = false;
    for (JsonNode message : dialogue.path("messages")) {
      if (message.path("role").asText().equals("assistant")) {
        JsonNode answer = server.post("/v1/chat/completions", request).at("/choices/0/message");
        right = message.has("tool_calls") && calls(answer).equals(calls(message));
      }
      earlier.add(message);
    }
    return right;
  }

  /** Names and arguments, without the spelling of their JSON. */
  private static List<JsonNode> calls(JsonNode message) {
    List<JsonNode> calls = new ArrayList<>();
    for (JsonNode call : message.path("tool_calls")) {
      JsonNode arguments = call.at("/function/arguments");
      calls.add(call.at("/function/name"));
      try {
        calls.add(arguments.isTextual() ? Json.MAPPER.readTree(arguments.asText()) : arguments);
      } catch (IOException cutOff) {
        calls.add(arguments);
      }
    }
    return calls;
  }

  private interface Client<T> {
    int ask(T work) throws IOException, InterruptedException;
  }

  /** Returns the sum of the results. */
  private static <T> int together(int clients, List<T> all, Client<T> client)
      throws InterruptedException {
    List<Callable<Integer>> tasks =
        all.stream().<Callable<Integer>>map(work -> () -> client.ask(work)).toList();
    try (ExecutorService threads = Executors.newFixedThreadPool(clients)) {
      int sum = 0;
      for (Future<Integer> result : threads.invokeAll(tasks)) {
        sum += result.get();
      }
      return sum;
    } catch (ExecutionException e) {
      throw e.getCause() instanceof UserErrorException refusal
          ? refusal
          : UserErrorException.failed("a server has failed: " + e.getCause(), e);
    }
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }
}
