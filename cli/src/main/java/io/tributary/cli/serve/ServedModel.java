package io.tributary.cli.serve;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.http.Exchange;
import io.tributary.common.page.Metrics;
import java.io.IOException;
import java.util.List;

/** A model's part of the routes. Any thread may call it. */
interface ServedModel extends AutoCloseable {

  /** The routes of OpenAI's API that write text. */
  enum Api {
    CHAT_COMPLETIONS,
    COMPLETIONS,
    RESPONSES
  }

  /** What a route does with the body of a request. */
  interface Work {
    void run(JsonNode body) throws IOException;
  }

  /** Tells the user where programs send their requests. */
  String usage(String url);

  /** Whether the page offers a second text. */
  default boolean mayReadPairs() {
    return false;
  }

  /** A model that writes no text refuses at once. */
  Work completion(Api api, String name, Exchange exchange);

  /** Adds its own metrics. */
  default void measure(Metrics into) {}

  /** Answers rows, each with the fields that {@code tributary predict} adds. */
  List<ObjectNode> predict(List<JsonNode> rows, Exchange exchange);

  @Override
  void close();
}
