package io.tributary.cli.serve;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.tributary.client.predict.ChatStream;
import io.tributary.client.predict.TokenProbability;
import io.tributary.common.http.Exchange;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;

/** Writes the answers to one request as OpenAI's API does: whole, or as server-sent events. */
abstract class AnswerWriter {
  private @Nullable OutputStream events;

  abstract ObjectNode whole(List<ChatStream> answers);

  /** Gives the pieces to {@link #send} as they come. */
  abstract void stream(List<ChatStream> answers);

  /** Sends a failure as the last event. */
  abstract void fail(ApiException failure);

  final void write(List<ChatStream> answers, boolean streams, Exchange exchange)
      throws IOException {
    if (!streams) {
      sendWhole(whole(answers).toString(), exchange);
      return;
    }
    try (OutputStream opened =
        exchange.stream(Map.of("Content-Type", "text/event-stream; charset=utf-8"))) {
      events = opened;
      try {
        stream(answers);
      } catch (CancellationException | UncheckedIOException left) {
        throw left;
      } catch (RuntimeException e) {
        ApiException failure = ApiException.of(e);
        fail(failure);
        throw failure;
      }
    }
  }

  /** Sends it as fast as it is read, so that slow readers cannot use up the network's buffers. */
  static void sendWhole(String json, Exchange exchange) throws IOException {
    byte[] bytes = json.getBytes(StandardCharsets.UTF_8);
    try (OutputStream body =
        exchange.stream(
            Map.of("Content-Type", "application/json", "Content-Length", "" + bytes.length))) {
      body.write(bytes);
    }
  }

  /** Sends an event, whose name may be empty. It does nothing unless the client asked to stream. */
  final void send(String name, Object data) {
    if (events != null) {
      String event = (name.isEmpty() ? "" : "event: " + name + "\n") + "data: " + data + "\n\n";
      try {
        events.write(event.getBytes(StandardCharsets.UTF_8));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  static String newId(String prefix) {
    return prefix + UUID.randomUUID().toString().replace("-", "");
  }

  static ObjectNode object() {
    return Json.MAPPER.createObjectNode();
  }

  static ArrayNode logprobs(List<TokenProbability> tokens) {
    ArrayNode all = Json.MAPPER.createArrayNode();
    for (TokenProbability token : tokens) {
      ObjectNode one = logprob(token);
      one.putArray("top_logprobs")
          .addAll(token.alternatives().stream().map(AnswerWriter::logprob).toList());
      all.addRawValue(new RawValue(one.toString())); // far smaller than its tree
    }
    return all;
  }

  private static ObjectNode logprob(TokenProbability token) {
    ObjectNode one = object().put("token", name(token)).put("logprob", token.logProbability());
    ArrayNode bytes = one.putArray("bytes");
    for (ByteBuffer rest = token.bytes(); rest.hasRemaining(); ) {
      bytes.add(Byte.toUnsignedInt(rest.get()));
    }
    return one;
  }

  /**
   * A token that holds a part of a character is named by its bytes, so that no two share a name.
   */
  static String name(TokenProbability token) {
    if (StandardCharsets.UTF_8.encode(token.text()).equals(token.bytes())) {
      return token.text();
    }
    byte[] bytes = new byte[token.bytes().remaining()];
    token.bytes().get(bytes);
    return "bytes:" + HexFormat.of().withPrefix("\\x").formatHex(bytes);
  }
}
