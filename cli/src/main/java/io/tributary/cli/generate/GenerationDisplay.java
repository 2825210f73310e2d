package io.tributary.cli.generate;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.cli.progress.Activity;
import io.tributary.cli.progress.LiveLine;
import io.tributary.common.store.Json;
import io.tributary.training.chat.Message;
import io.tributary.training.chat.ToolCall;
import io.tributary.training.decode.GeneratedText;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/**
 * What {@code tributary generate} prints: one text as it grows, several when they are finished, or
 * JSON. Always UTF-8, whatever the terminal's own encoding: that is what the model was trained on.
 */
final class GenerationDisplay {
  private final PrintStream out;
  private final List<String> prompts;
  private final boolean json;
  private final boolean continues;
  private final boolean streaming;
  private final LongAdder pieces = new LongAdder();

  /** A display of one call's texts, each behind its prompt if it {@code continues} that. */
  GenerationDisplay(PrintStream out, List<String> prompts, boolean json, boolean continues) {
    this.continues = continues;
    this.out = out;
    this.prompts = List.copyOf(prompts);
    this.json = json;
    this.streaming = !json && prompts.size() == 1;
    if (!streaming) {
      LiveLine.show(() -> Activity.working(pieces + " pieces of text written"));
    }
  }

  /** Hears of each piece of text: prints the only prompt's, and counts those of several. */
  void grown(String piece) {
    if (streaming) {
      begin();
      print(piece);
    }
    pieces.increment();
  }

  private void begin() {
    if (pieces.sum() == 0) {
      LiveLine.finish();
      print(continues ? prompts.get(0) : "");
    }
  }

  /**
   * Prints what is not printed yet; of several prompts each with its text, a blank line between.
   *
   * @param replies each text without its calls, and these; none without tools
   */
  void finish(List<GeneratedText> written, long cacheBytes, List<Message> replies)
      throws IOException {
    if (streaming) {
      begin();
      print("\n");
    } else if (json) {
      json(written, cacheBytes, replies);
    } else {
      for (int p = 0; p < prompts.size(); p++) {
        print(
            (p == 0 ? "" : "\n")
                + (continues ? prompts.get(p) : "")
                + written.get(p).text()
                + "\n");
      }
    }
  }

  /** Prints one object on one line. */
  private void json(List<GeneratedText> written, long cacheBytes, List<Message> replies)
      throws IOException {
    ObjectNode json = Json.MAPPER.createObjectNode();
    json.put("cacheBytes", cacheBytes);
    ArrayNode texts = json.putArray("texts");
    for (int p = 0; p < prompts.size(); p++) {
      GeneratedText text = written.get(p);
      ObjectNode one =
          texts
              .addObject()
              .put("prompt", prompts.get(p))
              .put("text", text.text())
              .put("tokens", text.tokens().size())
              .put("ending", text.ending().toString());
      if (!replies.isEmpty()) {
        Message reply = replies.get(p);
        one.put("text", reply.content()).putArray("toolCalls").addAll(ToolCall.json(reply.calls()));
      }
    }
    print(Json.MAPPER.writeValueAsString(json) + "\n");
  }

  private void print(String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    out.write(bytes, 0, bytes.length);
    out.flush();
  }
}
