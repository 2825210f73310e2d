package io.tributary.cli.serve;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.http.Exchange;
import io.tributary.training.chat.ToolCall;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * The items of recent answers, in memory. Vercel's AI SDK sends only the id of an earlier answer.
 * Ids are random, so only the client that got an item can name it.
 */
final class RecentItems {
  private static final int MAX_CHARACTERS = 16 << 20;

  private final SequencedMap<String, String> items = new LinkedHashMap<>(16, 0.75f, true);
  private int characters;

  synchronized void add(JsonNode item) {
    String json = item.toString();
    items.put(item.get("id").asText(), json);
    characters += json.length();
    while (characters > MAX_CHARACTERS) {
      characters -= items.pollFirstEntry().getValue().length();
    }
  }

  private synchronized @Nullable String find(String id) {
    return items.get(id);
  }

  /** Replaces each reference with its item. */
  List<JsonNode> resolved(List<Fields> input) {
    List<JsonNode> resolved = new ArrayList<>();
    int added = 0;
    for (Fields item : input) {
      String usual = item.any("role").isPresent() ? "message" : "item_reference";
      if (!item.text("type").orElse(usual).equals("item_reference")) {
        resolved.add(item.json());
        continue;
      }
      String json = find(item.required("id", Fields::text));
      if (json == null) {
        throw ApiException.invalid(
            item.path("id"), "names no recent item: set store to false, and send the items whole");
      }
      added += json.length();
      if (added > Exchange.MAX_BODY_BYTES) {
        throw ApiException.invalid("input", "refers to more text than a body may hold: shorten it");
      }
      resolved.add(ToolCall.parsed(json));
    }
    return resolved;
  }
}
