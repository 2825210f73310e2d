package io.tributary.cli.serve;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.store.Json;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RecentItemsTest {
  private final RecentItems recent = new RecentItems();

  private static JsonNode item(int id) {
    return Json.MAPPER.createObjectNode().put("id", "msg_" + id).put("text", "a".repeat(1_000_000));
  }

  private List<JsonNode> resolved(Integer... ids) {
    return recent.resolved(
        Stream.of(ids)
            .map(id -> new Fields(Json.MAPPER.createObjectNode().put("id", "msg_" + id), "input"))
            .toList());
  }

  @Test
  void theItemThatWasUsedLongestAgoIsForgotten() {
    for (int id = 0; id < 17; id++) {
      recent.add(item(id));
      assertThat(resolved(0)).containsExactly(item(0));
    }
    assertThatThrownBy(() -> resolved(1)).hasMessageContaining("names no recent item");
    assertThat(resolved(2)).containsExactly(item(2));
  }

  @Test
  void referencesCannotMakeMoreTextThanABodyMayHold() {
    recent.add(item(0));
    assertThatThrownBy(() -> resolved(0, 0)).hasMessageContaining("more text than a body");
  }
}
