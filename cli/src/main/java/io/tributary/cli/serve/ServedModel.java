package io.tributary.cli.serve;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.http.Exchange;
import java.util.List;

/** A model's part of the routes. Any thread may call it. */
interface ServedModel extends AutoCloseable {

  /** Answers rows, each with the fields that {@code tributary predict} adds. */
  List<ObjectNode> predict(List<JsonNode> rows, Exchange exchange);

  @Override
  void close();
}
